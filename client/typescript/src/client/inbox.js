// Keeps the rows of the mailbox: asks `sync` for what changed, page by page. `rev` is taken from its pages alone, after
// their rows: what is not received is not skipped.

import { PageSize } from "./page-size.js";
import { patiently, report, sleep } from "./patience.js";

/** @typedef {import("../protocol.js").Row} Row */

/**
 * @typedef {object} InboxParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {(row: Row, blocks?: number) => boolean} row returns whether it fits what is known: else that is of another life
 * @property {Pick<import("./blocks.js").Blocks, "watch">} [blocks]
 * @property {() => boolean} [wantsPreviews]
 * @property {() => Promise<void>} [first] runs before a sync from the beginning
 * @property {() => void} reset forget all rows
 * @property {(rev: number) => void} page after the rows of each
 * @property {() => void} done after the last
 */

const PAGE = 200;
/** Every session of a shard that changed its owner is told so at once. */
const OWNER_CHANGED_MS = 2_000;
const CATCH_UP_MAX_MS = 2_000;
const ROW_RETRIES_MS = [100, 200, 400, 800, 1_600, 3_200, 6_400];

export class Inbox {
  #parts;
  #size;
  #rev = 0;
  #syncing = false;
  #running = Promise.resolve();
  #again = false;
  /** @type {Promise<unknown> | null} */
  #catchingUp = null;
  /** Unread messages over all conversations, as the last page said. */
  unreadTotal = 0;
  /** Whether all rows are here. */
  isComplete = false;

  /** @param {InboxParts} parts */
  constructor(parts) {
    this.#parts = parts;
    this.#size = new PageSize(parts.connection);
  }

  get isSyncing() {
    return this.#syncing;
  }

  /** For `hello`: absent on a first start. */
  get rev() {
    return this.#rev || undefined;
  }

  /** All rows up to this `rev` are here already, from an earlier life. */
  restore(/** @type {number} */ rev) {
    this.#rev = rev;
    this.isComplete = rev > 0;
  }

  welcomed(/** @type {{ rev: number, in_large_group: boolean }} */ { rev, in_large_group: inLargeGroup }) {
    // Messages of large groups do not move `rev`: equal says nothing about them.
    if (this.#rev === rev && this.#rev !== 0 && !inLargeGroup) return;
    this.#catchingUp = this.sync().then(() => (this.#catchingUp = null));
  }

  /** Resolves once the rows that changed while the client was away are here, or are late. */
  async caughtUp() {
    if (this.#catchingUp) await Promise.race([this.#catchingUp, sleep(CATCH_UP_MAX_MS)]);
    this.#catchingUp = null;
  }

  /** Pushes were dropped, or may have been. */
  async resync(/** @type {string} */ reason) {
    if (reason === "owner_changed") await sleep(Math.random() * OWNER_CHANGED_MS);
    await this.sync();
  }

  /** A push can arrive before its row is committed, so one `sync` may not find it. */
  async syncUntil(/** @type {() => boolean} */ isFound) {
    await this.sync();
    const isOver = () => isFound() || !this.#parts.connection.isOnline;
    for (const waitMs of ROW_RETRIES_MS) {
      if (!isOver()) await sleep(waitMs);
      if (isOver()) return;
      await this.sync();
    }
  }

  /** Resolves once the rows are here, or could not be fetched. */
  sync() {
    this.#again = this.#syncing;
    if (!this.#syncing) this.#running = this.#sync();
    return this.#running;
  }

  /** Resolves once no `sync` is under way. */
  async settled() {
    while (this.#syncing) await this.#running;
  }

  async #sync() {
    this.#syncing = true;
    try {
      do {
        this.#again = false;
        await this.#allPages();
      } while (this.#again);
      this.isComplete = true;
      this.#parts.done();
    } catch (error) {
      report("sync", error);
    } finally {
      this.#syncing = false;
    }
    // Asked for while it failed.
    if (this.#again) this.sync();
  }

  async #allPages() {
    if (this.#rev === 0 && !this.isComplete) await this.#parts.first?.();
    for (let more = true; more; ) {
      const query = { rev: this.#rev, limit: this.#size.of(PAGE), ...(this.#parts.wantsPreviews?.() && { previews: true }) };
      const blocks = this.#parts.blocks?.watch();
      const page = await patiently(() => this.#size.request("sync", query));
      const fits = !page.reset && page.conversations.every((/** @type {Row} */ row) => this.#parts.row(row, blocks?.()));
      if (page.reset && query.rev === 0) throw new Error("the server refuses to sync from 0");
      if (!fits) {
        this.#parts.reset();
        this.#rev = 0;
        this.isComplete = false;
        continue;
      }
      this.#rev = page.rev;
      this.unreadTotal = page.unread_total;
      more = page.has_more;
      this.#parts.page(page.rev);
    }
  }
}
