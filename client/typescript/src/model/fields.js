// The open fields of a conversation: what they are until somebody sets them, and how changes add up. Pure.

export { defaultKept, defaultSettings } from "../fields.generated.js";

/** @typedef {import("../protocol.js").Kept} Kept */
/** @typedef {import("../protocol.js").ThreadMark} ThreadMark */
/**
 * A change that waits to be sent.
 * @typedef {object} Keeping
 * @property {import("../protocol.js").KeptChange} change
 * @property {ThreadMark[]} threads_read
 * @property {Record<string, unknown[]>} [base] for each field, the values on the server that it may replace: the one that
 *   the user saw, and one that this device has sent without an answer
 * @property {number} [version] of the server's state when the change was made
 */
/**
 * What only this device has of a draft.
 * @typedef {object} DraftDetails
 * @property {string} [text] of a thread's draft, or of one in a room that the user only watches
 * @property {string} [replyTo] the id of the message that it answers
 * @property {string[]} [mentions] the users that were picked from the suggestions
 * @property {boolean} [fromAudience] the draft does not mean that the user has a row
 */

const THREADS_MAX = 50;

/**
 * @param {Kept} kept
 * @param {Keeping} keeping
 * @returns {Kept}
 */
export function keptAfter(kept, { change, threads_read }) {
  const cleared_seq = Math.max(kept.cleared_seq, change.cleared_seq ?? 0);
  return { ...kept, ...change, cleared_seq, threads_read: highest([...kept.threads_read, ...threads_read]) };
}

/** Two drafts that were written apart, as one text that loses neither. */
export function joinDrafts(/** @type {string} */ first, /** @type {string} */ second) {
  return second.includes(first) ? second : first.includes(second) ? first : `${first}\n${second}`;
}

/**
 * One change that does what both do.
 * @param {Keeping | null} earlier
 * @param {Partial<Keeping>} later
 * @returns {Keeping}
 */
export function combined(earlier, { change = {}, threads_read = [] }) {
  const given = Object.entries(change).filter(([, value]) => value !== undefined && value !== null);
  return {
    ...earlier,
    change: { ...earlier?.change, ...Object.fromEntries(given) },
    threads_read: highest([...(earlier?.threads_read ?? []), ...threads_read]),
  };
}

/** Of each thread the highest mark, and of those the highest. */
function highest(/** @type {ThreadMark[]} */ marks) {
  return marks
    .sort((a, b) => b.read_seq - a.read_seq)
    .filter((mark) => mark === marks.find((it) => it.thread_seq === mark.thread_seq))
    .slice(0, THREADS_MAX);
}
