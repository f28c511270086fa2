/**
 * An event as it is at this time: with its timer set or started, or without its content. The same object where nothing
 * changes.
 *
 * A timer from reading is counted from sending for the user's own message, and for one that comes already read: when that
 * was is not known, and a new device must not give it more time. One that another device has read meanwhile is counted from
 * `unreadAtMs`, when this device last knew the server's read mark.
 * @param {Event} event
 * @param {{ me: string, readNo: number, readSeq?: number, nowMs: number, markedSeq?: number, unreadAtMs?: number }} reader
 *   `readSeq` is for an event outside the window, where `readNo` can include the user's own later messages
 * @returns {Event}
 */
export function timed(event: Event, { me, readNo, readSeq, nowMs, markedSeq, unreadAtMs }: {
    me: string;
    readNo: number;
    readSeq?: number;
    nowMs: number;
    markedSeq?: number;
    unreadAtMs?: number;
}): Event;
/**
 * What stays of a message whose time is over. Its session and index show its sender who could not read it.
 * @param {Event} event
 * @param {number} atMs
 * @returns {Event}
 */
export function disappeared(event: Event, atMs: number): Event;
/** Whether nothing is shown of it any more. The first message of a thread keeps its place. */
export function hasDisappeared(event: Event): boolean;
/** Whether it changed the timer of new messages. */
export function setsTimer({ changed }: Event): boolean;
export type Event = import("../protocol.js").Event;
