// Finds what has become of a message that was shown without an event.

/** @import { Client, Conversation, MessageItem } from "../index.js" */

/**
 * Its event, or else its item in the outbox. It has neither once it was discarded.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export function whereIs(client, conversation, { event, key, isStreaming }) {
  if (event || isStreaming) return { event };
  const isIt = (/** @type {{ temp_id?: string }} */ { temp_id }) => key === `mine-${temp_id}`;
  const outgoing = client.outgoing(conversation).find((it) => it.type === "dm:send" && isIt(it.data));
  if (outgoing) return { event, outgoing };
  return { event: conversation.log.events.findLast((it) => it.sender_id === client.userId && isIt(it)) ?? null };
}
