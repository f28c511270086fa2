/**
 * The rows to draw, for a list that does not recycle its rows.
 * @param {Row[]} rows
 * @param {number} index of the first row in view
 */
export function rowsAround(rows: Row[], index: number): Row[];
/** A row's own events, the oldest first. An answer can have several, also while it is being written. */
export function eventsOfRow(row: Row | import("../index.js").MessageItem): import("../protocol.js").Event[];
/** @import { Client } from "../index.js" */
/** @import { Row } from "./rows.js" */
/** So many rows are drawn at once. */
export const ROWS_MAX: 300;
export function eventOfRow(row: Row): import("../protocol.js").Event | null;
export function showsMessage(row: Row, messageId: string): boolean;
export function eventsShownBy(rows: Row[]): import("../protocol.js").Event[];
/**
 * A user who is watching, and has seen all before, follows however many messages arrive. Otherwise the list stops at the first
 * unread one: when it opens, after the user or the connection was away, and where that message has a timer. It never goes back to
 * one that `wasWatched`.
 */
export class Following {
    constructor(client: Client);
    /** Notes the rows in view. The read mark may stay behind them, and the list must not return to it. */
    passed(rows: Row[]): void;
    /**
     * The first unread row that the user can read and has not passed. When keys arrive, it begins again at the mark.
     * @param {Row[]} rows
     * @param {number} readSeq
     */
    firstUnread(rows: Row[], readSeq: number): Row | undefined;
    /**
     * The row to stop at; `undefined` for the end. Call it after each change while the list is at its end.
     * @param {Row | undefined} firstUnread
     * @param {{ isWatched: boolean, hasUnread?: boolean }} state `hasUnread` also counts messages that have no row yet
     */
    stopAt(firstUnread: Row | undefined, { isWatched, hasUnread }: {
        isWatched: boolean;
        hasUnread?: boolean;
    }): import("../model/timeline.js").DayItem | import("../model/timeline.js").UnreadItem | import("../model/timeline.js").ChangeItem | import("./rows.js").MessageRow | import("./rows.js").LineRow | import("./rows.js").RepliesRow | undefined;
    #private;
}
import type { Row } from "./rows.js";
import type { Client } from "../index.js";
