// The open fields of a conversation: what they are until somebody sets them, and how changes add up. Pure.

export { defaultKept, defaultSettings } from "../fields.generated.js";

/** @typedef {import("../protocol.js").Kept} Kept */
/** @typedef {import("../protocol.js").ThreadMark} ThreadMark */
/** @typedef {{ change: import("../protocol.js").KeptChange, threads_read: ThreadMark[] }} Keeping */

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

/**
 * One change that does what both do.
 * @param {Keeping | null} earlier
 * @param {Partial<Keeping>} later
 * @returns {Keeping}
 */
export function combined(earlier, { change = {}, threads_read = [] }) {
  const given = Object.entries(change).filter(([, value]) => value !== undefined && value !== null);
  return {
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
