// How far one's own message has come. Pure.

/**
 * `sent`, `delivered` or `read`: in a direct conversation by the other user; in a group by the farthest of the others,
 * for that is what the inbox tells.
 * @param {number} seq
 * @param {{ deliveredSeq: number, readSeq: number }} others
 * @returns {"sent" | "delivered" | "read"}
 */
export function progressOf(seq, { deliveredSeq, readSeq }) {
  if (seq <= readSeq) return "read";
  return seq <= deliveredSeq ? "delivered" : "sent";
}

/**
 * Whether a member has read the event of this `seq`. A newcomer's mark does not cover events from before they joined.
 * @param {import("../protocol.js").Member} member
 * @param {number} seq
 */
export function hasRead(member, seq) {
  return member.joined_seq <= seq && member.read_seq >= seq;
}

/**
 * Ids of the other members who have read an event, as far as members are known.
 * @param {import("../protocol.js").Event} event
 * @param {Map<string, import("../protocol.js").Member>} members
 * @param {string} me
 */
export function readersOf(event, members, me) {
  const others = [...members.values()].filter(({ user_id: id }) => id !== me && id !== event.sender_id);
  return others.filter((it) => hasRead(it, event.seq)).map((it) => it.user_id);
}
