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
 * Whether a member has read the event of this `seq`. A newcomer's mark does not cover events from before they joined.
 * @param {import("../protocol.js").Member} member
 * @param {number} seq
 */
export function hasRead(member: import("../protocol.js").Member, seq: number): boolean;
/**
 * Ids of the other members who have read an event, as far as members are known.
 * @param {import("../protocol.js").Event} event
 * @param {Map<string, import("../protocol.js").Member>} members
 * @param {string} me
 */
export function readersOf(event: import("../protocol.js").Event, members: Map<string, import("../protocol.js").Member>, me: string): string[];
