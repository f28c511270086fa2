// Where a list of messages goes while the user has not scrolled away from its end.

/** @import { Client } from "../index.js" */
/** @import { Row } from "./rows.js" */

/** The newest event that a row stands for. */
export const eventOfRow = (/** @type {Row} */ row) =>
  row.type === "replies" ? row.last.event : "event" in row ? row.event : null;

/**
 * A user who is watching, and has seen all before, follows however many messages arrive. Otherwise the list stops at the first
 * unread one: when it opens, and after the user or the connection was away.
 */
export class Following {
  #client;
  #isLive = false;

  constructor(/** @type {Client} */ client) {
    this.#client = client;
  }

  /**
   * The row to stop at; `undefined` for the end. Call it after each change while the list is at its end.
   * @param {Row | undefined} firstUnread
   * @param {{ isWatched: boolean, hasUnread?: boolean }} state `hasUnread` also counts messages that have no row yet
   */
  stopAt(firstUnread, { isWatched, hasUnread = Boolean(firstUnread) }) {
    const { state, isCaughtUp } = this.#client;
    this.#isLive = isWatched && state === "online" && isCaughtUp && (this.#isLive || !hasUnread);
    return this.#isLive ? undefined : firstUnread;
  }
}
