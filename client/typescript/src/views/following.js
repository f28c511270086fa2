// Where a list of messages goes while the user has not scrolled away from its end, and which of its rows are drawn.

/** @import { Client } from "../index.js" */
/** @import { Row } from "./rows.js" */

/** So many rows are drawn at once. */
export const ROWS_MAX = 300;
/** The drawn rows begin at a multiple of this, and at least so far above the first one in view. */
const ROWS_STEP = 50;

/**
 * The rows to draw, for a list that does not recycle its rows.
 * @param {Row[]} rows
 * @param {number} index of the first row in view
 */
export function rowsAround(rows, index) {
  const start = Math.max(0, Math.min(rows.length - ROWS_MAX, (Math.floor(index / ROWS_STEP) - 1) * ROWS_STEP));
  return rows.slice(start, start + ROWS_MAX);
}

/** The newest event that a row stands for. */
export const eventOfRow = (/** @type {Row} */ row) =>
  eventsOfRow(row.type === "replies" ? row.last : row).at(-1) ?? null;

/** A row's own events, the oldest first. An answer can have several, also while it is being written. */
export function eventsOfRow(/** @type {Row | import("../index.js").MessageItem} */ row) {
  if (row.type === "message" && row.answer) return row.answer.messages;
  return "event" in row && row.event ? [row.event] : [];
}

/** Whether a jump to this message ends at this row. */
export const showsMessage = (/** @type {Row} */ row, /** @type {string} */ messageId) =>
  row.type === "message" && eventsOfRow(row).some(({ id }) => id === messageId);

/** Whether a row has content that the user can read, or is about to. */
const isReadable = (/** @type {Row} */ row) =>
  row.type !== "message" || (row.decryptState !== "key_missing" && row.decryptState !== "failed");

/** The messages whose content these rows show. */
export const eventsShownBy = (/** @type {Row[]} */ rows) =>
  rows.flatMap((row) =>
    row.type === "message" && row.decryptState !== "waiting" && isReadable(row) ? eventsOfRow(row) : [],
  );

/**
 * A user who is watching, and has seen all before, follows however many messages arrive. Otherwise the list stops at the first
 * unread one: when it opens, after the user or the connection was away, and where that message has a timer. It never goes back to
 * one that `wasWatched`.
 */
export class Following {
  #client;
  #isLive = false;
  /** The list has come down to this event. */
  #passedSeq = 0;
  #unreadableCount = 0;

  constructor(/** @type {Client} */ client) {
    this.#client = client;
  }

  /** Notes the rows in view. The read mark may stay behind them, and the list must not return to it. */
  passed(/** @type {Row[]} */ rows) {
    this.#passedSeq = Math.max(this.#passedSeq, ...rows.filter(isReadable).map((row) => eventOfRow(row)?.seq ?? 0));
  }

  /**
   * The first unread row that the user can read and has not passed. When keys arrive, it begins again at the mark.
   * @param {Row[]} rows
   * @param {number} readSeq
   */
  firstUnread(rows, readSeq) {
    const unread = rows.filter(
      (row) => (eventOfRow(row)?.seq ?? 0) > readSeq && !(row.type === "message" && (row.wasWatched || row.mine)),
    );
    const readable = unread.filter(isReadable);
    if (unread.length - readable.length < this.#unreadableCount) this.#passedSeq = 0;
    this.#unreadableCount = unread.length - readable.length;
    return readable.find((row) => (eventOfRow(row)?.seq ?? 0) > this.#passedSeq);
  }

  /**
   * The row to stop at; `undefined` for the end. Call it after each change while the list is at its end.
   * @param {Row | undefined} firstUnread
   * @param {{ isWatched: boolean, hasUnread?: boolean }} state `hasUnread` also counts messages that have no row yet
   */
  stopAt(firstUnread, { isWatched, hasUnread = Boolean(firstUnread) }) {
    const { state, isCaughtUp } = this.#client;
    this.#isLive = isWatched && state === "online" && (this.#isLive || (isCaughtUp && !hasUnread));
    if (!firstUnread || (firstUnread.type === "message" && firstUnread.wasWatched)) return undefined;
    return this.#isLive && !eventOfRow(firstUnread)?.timer ? undefined : firstUnread;
  }
}
