// What the user may do in a conversation. The server decides; this only keeps the page from offering what it would refuse.

import { directConversationId } from "../tertulia-client/index.js";

/**
 * @param {Conversation} conversation
 * @param {"who_writes" | "who_adds" | "who_changes" | "who_mentions_all"} right
 */
export function may(conversation, right) {
  return conversation.isGroup
    ? conversation.mayAs(conversation.settings[right])
    : conversation.isActive && (right === "who_writes" || right === "who_changes");
}

/**
 * @param {Conversation} conversation
 * @param {ChatEvent} message
 */
export function isPinned({ settings }, { id }) {
  return settings.pinned.some((pin) => pin.message_id === id);
}

/**
 * @param {Client} client
 * @param {string} userId
 */
export function mayWriteTo(client, userId) {
  return (
    client.features.opensDirect || client.conversation(directConversationId(client.userId, userId))?.exists === true
  );
}
