/**
 * @param {Kept} kept
 * @param {Keeping} keeping
 * @returns {Kept}
 */
export function keptAfter(kept: Kept, { change, threads_read }: Keeping): Kept;
/** Two drafts that were written apart, as one text that loses neither. */
export function joinDrafts(first: string, second: string): string;
/**
 * One change that does what both do.
 * @param {Keeping | null} earlier
 * @param {Partial<Keeping>} later
 * @returns {Keeping}
 */
export function combined(earlier: Keeping | null, { change, threads_read }: Partial<Keeping>): Keeping;
export type Kept = import("../protocol.js").Kept;
export type ThreadMark = import("../protocol.js").ThreadMark;
/**
 * A change that waits to be sent.
 */
export type Keeping = {
    change: import("../protocol.js").KeptChange;
    threads_read: ThreadMark[];
    /**
     * for each field, the values on the server that it may replace: the one that
     * the user saw, and one that this device has sent without an answer
     */
    base?: Record<string, unknown[]> | undefined;
    /**
     * of the server's state when the change was made
     */
    version?: number | undefined;
};
/**
 * What only this device has of a draft.
 */
export type DraftDetails = {
    /**
     * of a thread's draft, or of one in a room that the user only watches
     */
    text?: string | undefined;
    /**
     * the id of the message that it answers
     */
    replyTo?: string | undefined;
    /**
     * the users that were picked from the suggestions
     */
    mentions?: string[] | undefined;
    /**
     * the draft does not mean that the user has a row
     */
    fromAudience?: boolean | undefined;
};
export { defaultKept, defaultSettings } from "../fields.generated.js";
