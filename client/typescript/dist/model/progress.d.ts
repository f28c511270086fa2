/**
 * `sent`, `delivered` or `read`: in a direct conversation by the other user; in a group by the farthest of the others,
 * for that is what the inbox tells.
 * @param {number} seq
 * @param {{ deliveredSeq: number, readSeq: number }} others
 * @returns {"sent" | "delivered" | "read"}
 */
export function progressOf(seq: number, { deliveredSeq, readSeq }: {
    deliveredSeq: number;
    readSeq: number;
}): "sent" | "delivered" | "read";
/**
 * Ids of the other members who have read an event, as far as members are known.
 * @param {Pick<import("../protocol.js").Event, "seq" | "sender_id">} event
 * @param {Map<string, import("../protocol.js").Member>} members
 * @param {string} me
 */
export function readersOf(event: Pick<import("../protocol.js").Event, "seq" | "sender_id">, members: Map<string, import("../protocol.js").Member>, me: string): string[];
