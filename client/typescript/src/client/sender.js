// Sends what is in the outbox: of each conversation one command at a time, the oldest first, so that a retry cannot
// overtake what was written later; and none that the storage has not been given first.

import { asError, failure } from "../errors.js";
import { isDirectId } from "../model/ids.js";
import { forWire } from "../model/placeholders.js";
import { ADDITIONS } from "./groups.js";
import { refusesReceipt } from "../model/receipts.js";
import { patiently, report } from "./patience.js";
import { Timers } from "./timers.js";

/** @typedef {import("./outbox.js").Outgoing} Outgoing */

/** A command says how far the user has seen, unless it begins or ends their membership. */
const WITHOUT_SEEN = ["conversation:create", "conversation:join", "conversation:leave"];

/** Limits that are counted by the minute ask for shorter waits than this. */
const DAILY_LIMIT_WAIT_MS = 300_000;

/**
 * Makes the daily limit of new people a failure. Waiting for it would hold the conversation back for hours, unexplained.
 * @param {Outgoing} item
 * @param {unknown} thrown
 */
export function asFinal({ type, conversationId }, thrown) {
  const { code, message, retryAfterMs = 0 } = asError(thrown);
  const reachesPeople = ADDITIONS.includes(type) || (type === "dm:send" && isDirectId(conversationId));
  if (!reachesPeople || code !== "rate_limited" || retryAfterMs <= DAILY_LIMIT_WAIT_MS) return thrown;
  return Object.assign(failure(code, message), { detail: "people_per_day" });
}

/**
 * @typedef {object} SenderParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {import("./outbox.js").Outbox} outbox
 * @property {(item: Outgoing) => Promise<Outgoing["data"]>| undefined} [prepare] the data to send, if not the item's own
 * @property {(item: Outgoing, data: Outgoing["data"]) => Promise<void>} [check] before each attempt: rejects if it must not be sent
 * @property {(event: import("../protocol.js").Event, item: Outgoing) => void} acked what was committed
 * @property {(item: Outgoing) => void} failed refused for good
 * @property {() => Promise<void>} reload brings the outbox up to date with its storage
 * @property {() => void} changed
 * @property {(conversationId: string) => number | undefined} [newestSeq]
 * @property {(conversationId: string) => number | undefined} [readSeq] how far the user has read
 * @property {(conversationId: string) => boolean} [mayBeSlow] whether it may be in slow mode
 */

export class Sender {
  #parts;
  /** @type {Set<string>} */
  #sending = new Set();
  /** @type {Set<string>} asked for while one was under way */
  #again = new Set();
  /** By conversation: the end of the wait that slow mode has asked for. */
  #delays = new Timers();

  /** @param {SenderParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** What was written before the connection went goes out before anything newer. */
  async flushAll() {
    const { outbox, reload } = this.#parts;
    await reload();
    for (const id of new Set(outbox.items.map((item) => item.conversationId))) this.#flush(id);
  }

  /**
   * Ends the wait for slow mode. If it is still too early, the server says so again.
   * @param {string} [conversationId] all if left out
   */
  release(conversationId) {
    const { outbox } = this.#parts;
    for (const item of conversationId ? outbox.of(conversationId) : outbox.items) delete item.delayedUntilMs;
    if (!conversationId) return this.#delays.clearAll();
    this.#delays.clear(conversationId);
    if (outbox.next(conversationId)) this.flush(conversationId);
  }

  /** Another window may have left something older. */
  async flush(/** @type {string} */ conversationId) {
    const { connection, reload } = this.#parts;
    if (connection.isOnline) await this.#flush(conversationId, reload);
  }

  /**
   * @param {string} conversationId
   * @param {() => Promise<void>} [reload]
   */
  async #flush(conversationId, reload) {
    const { connection, outbox, changed } = this.#parts;
    if (!connection.isOnline) return;
    if (this.#sending.has(conversationId)) return void this.#again.add(conversationId);
    this.#sending.add(conversationId);
    try {
      await reload?.();
      for (let item; (item = outbox.next(conversationId)); ) await this.#send(item);
    } catch (error) {
      // The connection went: `welcome` flushes again.
      report("send", error);
    } finally {
      this.#sending.delete(conversationId);
      changed();
      if (this.#again.delete(conversationId)) this.flush(conversationId);
    }
  }

  /**
   * Resolves with the ack, or with `null` if the item was discarded or must wait for slow mode.
   * @param {Outgoing} item
   * @param {Outgoing["data"]} data
   */
  async #request(item, data) {
    const { check, connection, outbox, mayBeSlow } = this.#parts;
    const { conversationId: id, type } = item;
    if (outbox.items.includes(item)) await check?.(item, data);
    if (!outbox.items.includes(item)) return null;
    const seen = !WITHOUT_SEEN.includes(type) && { seen_seq: this.#parts.readSeq?.(id) ?? 0 };
    try {
      return await connection.request(type, { ...forWire(data), ...seen });
    } catch (error) {
      const { code, retryAfterMs } = asError(error);
      if (type !== "dm:send" || code !== "rate_limited" || !retryAfterMs || !mayBeSlow?.(id)) throw asFinal(item, error);
      item.delayedUntilMs = Date.now() + retryAfterMs;
      this.#delays.set(id, retryAfterMs, () => this.release(id));
      return null;
    }
  }

  /**
   * @param {Outgoing} item
   * @returns {Promise<void>}
   */
  async #send(item, mayUploadAgain = true) {
    const { outbox, prepare, acked, failed, changed, reload } = this.#parts;
    await outbox.kept(item);
    let wasPlain = false;
    try {
      let attempts = 0;
      const data = await patiently(async () => {
        // Another window may have edited or withdrawn it while it waited.
        if (attempts++ > 0) await reload();
        return (outbox.items.includes(item) && prepare?.(item)) || item.data;
      });
      // Discarded, or seen in the log, while it was waited for.
      if (!outbox.items.includes(item)) return;
      if (data.encrypts) throw failure("failed", "no encryption");
      if (item.uploads && data === item.data) throw failure("failed", "files need the option `files`");
      wasPlain = data.ciphertext !== undefined && item.data.ciphertext === undefined && !item.data.encrypts;
      const ack = await patiently(() => this.#request(item, data));
      if (!ack) return changed();
      outbox.settle(item, ack.message.seq);
      acked(ack.message, item);
    } catch (thrown) {
      const error = asError(thrown);
      if (error.retryable !== false) throw error;
      if (mayUploadAgain && item.uploads && refusesReceipt(error)) {
        // Each upload is completed again, and repeated if its file is gone.
        item.uploads = item.uploads.map((it) => ({ ...it, attachment: undefined, progress: 0 }));
        await outbox.update(item);
        return this.#send(item, false);
      }
      // Another window may have sent it, with another ciphertext.
      if (error.code === "conflict") await reload();
      // An attempt from before the conversation was encrypted has arrived after all.
      const hasArrived = error.code === "conflict" && wasPlain && item.data.if_last_message_no === undefined;
      // It is so already: all that was wanted.
      if (error.code === "no_change" || hasArrived || item.isOptional) outbox.remove(item.data.temp_id);
      else if (outbox.items.includes(item)) {
        const { code = "failed", message, detail, moderation } = error;
        outbox.fail(item, { code, message, detail, moderation }, this.#parts.newestSeq?.(item.conversationId));
        failed(item);
      }
    }
    changed();
  }
}
