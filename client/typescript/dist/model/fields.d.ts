/**
 * @param {Kept} kept
 * @param {Keeping} keeping
 * @returns {Kept}
 */
export function keptAfter(kept: Kept, { change, threads_read }: Keeping): Kept;
/**
 * One change that does what both do.
 * @param {Keeping | null} earlier
 * @param {Partial<Keeping>} later
 * @returns {Keeping}
 */
export function combined(earlier: Keeping | null, { change, threads_read }: Partial<Keeping>): Keeping;
export type Kept = import("../protocol.js").Kept;
export type ThreadMark = import("../protocol.js").ThreadMark;
export type Keeping = {
    change: import("../protocol.js").KeptChange;
    threads_read: ThreadMark[];
};
export { defaultKept, defaultSettings } from "../fields.generated.js";
