// What the user may do in a conversation. The server decides; this only keeps the page from offering what it would refuse.

import { directConversationId } from "../tertulia-client/index.js";

/**
 * @param {Conversation} conversation
 * @param {"who_writes" | "who_adds" | "who_changes" | "who_mentions_all" | "pin"} right
 */
export function may(conversation, right) {
  if (right === "who_changes" && conversation.settings.locked) return false;
  const setting = right === "pin" ? "who_changes" : right;
  return conversation.isGroup
    ? conversation.mayAs(conversation.settings[setting])
    : conversation.isActive && (setting === "who_writes" || setting === "who_changes");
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
