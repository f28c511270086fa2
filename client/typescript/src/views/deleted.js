/**
 * Whether the client knows that a message is cleared or deleted, or has its deletion in the outbox.
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {{ id: string, seq: number }} message
 */
export function isDeleted(client, conversation, { id, seq }) {
  const { log, goneSeq } = conversation;
  return (
    seq <= goneSeq ||
    log.find(id)?.deleted_at_ms !== undefined ||
    log.events.some((it) => it.kind === "delete" && it.message_id === id) ||
    client
      .outgoing(conversation)
      .some(({ type, state, data }) => type === "dm:delete" && state !== "failed" && data.message_id === id)
  );
}
