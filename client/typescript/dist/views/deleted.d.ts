/**
 * Whether the client knows that a message is cleared or deleted, or has its deletion in the outbox.
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {{ id: string, seq: number }} message
 */
export function isDeleted(client: import("../client/client.js").Client, conversation: import("../model/conversation.js").Conversation, { id, seq }: {
    id: string;
    seq: number;
}): boolean;
