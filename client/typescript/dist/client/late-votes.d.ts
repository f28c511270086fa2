/**
 * Rejects with `conflict` if the poll is not the one that the user saw.
 * @param {import("./connection.js").Connection} connection
 * @param {import("./outbox.js").Outgoing} item
 */
export function checkLateVote(connection: import("./connection.js").Connection, { conversationId, createdAtMs, data, poll }: import("./outbox.js").Outgoing): Promise<void>;
