import type { Client, Conversation } from "tertulia-client";

/** Whether the client knows that a message is cleared or deleted, or has its deletion in the outbox. */
export function isDeleted(
  client: Client,
  conversation: Conversation,
  { id, seq }: { id: string; seq: number },
): boolean {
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
