// Commands that make an event and are not acknowledged yet: messages, edits, deletions, reactions, changes of groups.
// Each has a key of its own in the storage and is there before it is sent, so that neither the end of the process nor a
// second window of the same user loses one. Each keeps its `temp_id` and its payload over every retry: that makes a
// retry harmless, also by another window that shares the storage.
//
// Nothing is here that the log shows: what was acknowledged goes when its event comes into view.

import { OutboxFull } from "../errors.js";
import { newUlid, retryId } from "../model/ids.js";

/** A command's data: fields of docs/reference/commands.md.
 * @typedef {import("../protocol.js").Content & import("../protocol.js").WithPayload & { temp_id: string, to?: string, conversation_id?: string,
 *   message_id?: string, emoji?: string, change?: "add" | "remove" | import("../protocol.js").ConversationChange,
 *   name?: string, code?: string, user_ids?: string[], user_id?: string, role?: import("../protocol.js").Role,
 *   if_last_message_no?: number,
 *   encrypts?: true, files?: { attachment_key: string }[] }} OutgoingData with `encrypts` it is sent only once an encryption
 *   has replaced that, `content`, `payload` and `files`
 */

/**
 * Something on its way.
 * @typedef {object} Outgoing
 * @property {string} conversationId
 * @property {number} createdAtMs
 * @property {string} type of the command: `dm:send`, `dm:edit`, …
 * @property {OutgoingData} data
 * @property {"pending" | "sent" | "failed"} state `sent`: acknowledged, and shown here until the log shows it
 * @property {{ code: string, message: string, detail?: string, moderation?: import("../protocol.js").Moderation }} [reason] why it failed
 * @property {number} [seq] once it is acknowledged
 * @property {number} [afterSeq] the conversation's newest event when it was written
 * @property {number} [failedAfterSeq] the same when it failed
 * @property {number} [delayedUntilMs] while slow mode holds it back
 * @property {import("../files/types.js").Upload[]} [uploads] files that become attachments before it is sent
 * @property {string[]} [replaces] the `temp_id`s of the unsent message that it edits or withdraws
 * @property {boolean} [fromAudience] it is for a room, where its ack does not mean that the user has a row
 * @property {{ editedAtMs: number, wasOnline: boolean }} [poll] for a vote: the version that the user saw
 * @property {boolean} [isOptional] the client has added it by itself, and drops it if it is refused
 * @property {string[]} [leftOut] once an addition of members is acknowledged: those who did not get in
 * @property {string} key in the storage
 */

const PREFIX = "tertulia.outbox";
export const OUTBOX_MAX = 500;

export class Outbox {
  #prefix;
  #store;
  #random;
  /** @type {Outgoing[]} in the order of making */
  items = [];
  /** @type {WeakMap<Outgoing, Promise<boolean>>} whether the storage took it */
  #kept = new WeakMap();
  /** @type {Set<string>} keys that were read or written here. One that could not be removed is not read again */
  #known = new Set();

  /**
   * @param {string} userKey
   * @param {import("../storage/store.js").Store} store
   * @param {import("../environment.js").FillRandom} [random]
   */
  constructor(userKey, store, random) {
    this.#prefix = `${PREFIX}.${userKey}.`;
    this.#store = store;
    this.#random = random;
  }

  /**
   * Takes in what an earlier run or another window has stored, and drops what another window has finished. Resolves with
   * whether anything changed. Rejects with a `StorageError`: what cannot be read must not be taken for nothing.
   */
  async load() {
    const keys = new Set(await this.#store.keys(this.#prefix));
    let isChanged = false;
    for (const item of this.items.filter((it) => !keys.has(it.key))) {
      if (!(await this.#isGone(item)) || item.state === "sent") continue;
      this.items = this.items.filter((it) => it !== item);
      isChanged = true;
    }
    this.#known = new Set([...[...this.#known].filter((key) => keys.has(key)), ...this.items.map((it) => it.key)]);
    for (const key of keys) if (!this.#known.has(key) && (await this.#read(key))) isChanged = true;
    return isChanged;
  }

  async #read(/** @type {string} */ key) {
    const text = await this.#store.get(key);
    const item = text ? parsed(text, key) : null;
    if (!item) void this.#store.remove(key);
    if (!item || this.#find(item.conversationId, item.data.temp_id)) return false;
    this.#known.add(key);
    this.#kept.set(item, Promise.resolve(true));
    const later = this.items.findIndex((it) => it.key > key);
    this.items.splice(later < 0 ? this.items.length : later, 0, item);
    return true;
  }

  /** Whether it was stored and is not any more: another window has sent, retried or discarded it. */
  async #isGone(/** @type {Outgoing} */ item) {
    const [wasKept, text] = await Promise.all([this.#kept.get(item), this.#store.get(item.key).catch(() => "unknown")]);
    return wasKept === true && !text;
  }

  /**
   * @param {string} conversationId
   * @param {string} tempId
   */
  #find(conversationId, tempId) {
    return this.of(conversationId).find((item) => item.data.temp_id === tempId);
  }

  get isFull() {
    return this.items.length >= OUTBOX_MAX;
  }

  of(/** @type {string} */ conversationId) {
    return this.items.filter((item) => item.conversationId === conversationId);
  }

  /** The one to send next: while it is under way, nothing newer of the conversation is. Slow mode holds back messages only. */
  next(/** @type {string} */ conversationId) {
    const pending = this.of(conversationId).filter((item) => item.state === "pending");
    const isDelayed = pending.some((item) => item.delayedUntilMs);
    return pending.find((item) => !isDelayed || item.type !== "dm:send") ?? null;
  }

  /**
   * Shown from now on. `kept(item)` says when the storage has it.
   * @param {string} conversationId
   * @param {string} type
   * @param {Omit<OutgoingData, "temp_id">} fields the command's data
   * @param {string} [tempId] where it must be known before, for what was encrypted with it
   * @param {number} [afterSeq]
   * @param {Outgoing["uploads"]} [uploads]
   * @param {Pick<Outgoing, "fromAudience" | "poll" | "isOptional">} [origin]
   */
  add(conversationId, type, fields, tempId, afterSeq, uploads, origin) {
    if (this.isFull) throw new OutboxFull();
    const createdAtMs = Date.now();
    // Ids of one millisecond have no order, and a clock may go back: the key must have one.
    const order = String(Math.max(createdAtMs * 1000, this.#lastOrder() + 1)).padStart(17, "0");
    const id = tempId ?? newUlid(createdAtMs, this.#random);
    const key = `${this.#prefix}${order}.${id}`;
    /** @type {Outgoing} */
    const item = { conversationId, createdAtMs, type, data: { ...fields, temp_id: id }, state: "pending", key };
    if (afterSeq) item.afterSeq = afterSeq;
    if (uploads) item.uploads = uploads;
    if (origin?.fromAudience) item.fromAudience = true;
    if (origin?.isOptional) item.isOptional = true;
    if (origin?.poll) item.poll = origin.poll;
    this.items.push(item);
    this.#save(item);
    return item;
  }

  /** Resolves once the storage has it, or has failed to take it: then it is in memory only, and is sent all the same. */
  async kept(/** @type {Outgoing} */ item) {
    await this.#kept.get(item);
  }

  /** Stores a change, unless another window has sent or discarded the item: then it goes here too. */
  async update(/** @type {Outgoing} */ item) {
    if (await this.#isGone(item)) this.remove(item.data.temp_id);
    if (this.items.includes(item)) this.#save(item);
    await this.kept(item);
  }

  /** Discards everything. */
  wipe() {
    for (const { data } of [...this.items]) this.remove(data.temp_id);
  }

  /**
   * Refused for good: kept to be shown.
   * @param {Outgoing} item
   * @param {NonNullable<Outgoing["reason"]>} reason
   * @param {number} [newestSeq] of its conversation
   */
  fail(item, { code, message, detail, moderation }, newestSeq) {
    item.state = "failed";
    item.failedAfterSeq = newestSeq;
    item.reason = { code, message, ...(detail && { detail }), ...(moderation && { moderation }) };
    this.#save(item);
  }

  /** What was refused for good is tried as something new, with a `temp_id` of its own, after everything else. */
  retry(/** @type {Outgoing} */ item) {
    this.items = this.items.filter((it) => it !== item);
    const tempId = retryId(item.data.temp_id);
    let again = this.#find(item.conversationId, tempId);
    if (!again) {
      const gone = this.#isGone(item);
      // Completing an upload again renews its receipt.
      const uploads = item.uploads?.map((it) => ({ ...it, attachment: undefined }));
      again = this.add(item.conversationId, item.type, item.data, tempId, item.afterSeq, uploads, { fromAudience: item.fromAudience });
      // It is not sent before it is known that no other window was first.
      const kept = Promise.all([gone, this.#kept.get(again)]).then(([isGone, isKept]) => {
        if (isGone) this.remove(tempId);
        return isKept === true;
      });
      this.#kept.set(again, kept);
    }
    // After the new one is kept: nothing is lost in between.
    void this.#store.remove(item.key);
    return again;
  }

  /**
   * Puts a command with a `temp_id` of its own in the place of a message.
   * @param {Outgoing} item
   * @param {string} type
   * @param {Omit<OutgoingData, "temp_id">} fields
   * @param {Outgoing["uploads"]} [uploads]
   */
  replace(item, type, fields, uploads) {
    const { conversationId, createdAtMs, afterSeq } = item;
    const id = newUlid(Date.now(), this.#random);
    const key = item.key.slice(0, -item.data.temp_id.length) + id;
    const replaces = [...(item.replaces ?? []), item.data.temp_id];
    /** @type {Outgoing} */
    const next = { conversationId, createdAtMs, afterSeq, type, data: { ...fields, temp_id: id }, state: "pending", replaces, key };
    // Completing an upload again renews its receipt.
    if (uploads) next.uploads = uploads.map((it) => ({ ...it, attachment: undefined }));
    if (item.fromAudience) next.fromAudience = true;
    this.items.splice(this.items.indexOf(item), 1, next);
    this.#save(next);
    void this.#store.remove(item.key);
    return next;
  }

  /**
   * Acknowledged as this `seq`: no longer stored, but shown until the log reaches it.
   * @param {Outgoing} item
   * @param {number} seq
   */
  settle(item, seq) {
    item.state = "sent";
    item.seq = seq;
    void this.#store.remove(item.key);
  }

  /**
   * @param {string} conversationId
   * @param {number} upToSeq
   */
  dropSettled(conversationId, upToSeq) {
    const isOver = (/** @type {Outgoing} */ item) =>
      item.conversationId === conversationId && item.state === "sent" && (item.seq ?? 0) <= upToSeq;
    if (this.items.some(isOver)) this.items = this.items.filter((item) => !isOver(item));
  }

  remove(/** @type {string} */ tempId) {
    const index = this.items.findIndex((item) => item.data.temp_id === tempId);
    const [item] = index < 0 ? [] : this.items.splice(index, 1);
    if (item && item.state !== "sent") void this.#store.remove(item.key);
    return item ?? null;
  }

  #lastOrder() {
    return Math.max(0, ...this.items.map((item) => Number(item.key.slice(this.#prefix.length).split(".")[0])));
  }

  #save(/** @type {Outgoing} */ { key, ...item }) {
    // An older client would send `data` in plain, or without its files or its payload.
    const place = item.data.payload ? "withPayload" : item.uploads ? "withFiles" : item.data.encrypts && "secret";
    const hidden = place && { data: { temp_id: item.data.temp_id }, [place]: item.data };
    const uploads = item.uploads?.map((it) => ({ ...it, uri: null, progress: it.attachment ? 1 : 0 }));
    const saved = this.#store.set(key, JSON.stringify({ ...item, ...hidden, uploads, delayedUntilMs: undefined }));
    this.#known.add(key);
    const kept = this.items.find((it) => it.key === key);
    if (kept) this.#kept.set(kept, saved);
  }
}

/**
 * @param {string} text
 * @param {string} key
 * @returns {Outgoing | null}
 */
function parsed(text, key) {
  try {
    const { secret, withFiles, withPayload, ...item } = JSON.parse(text);
    if (typeof item.conversationId !== "string" || typeof item.data?.temp_id !== "string") return null;
    if (item.uploads?.some((/** @type {{ id: unknown }} */ it) => typeof it.id !== "string")) return null;
    // Earlier versions kept a text for people.
    const reason = typeof item.reason === "string" ? { code: "failed", message: item.reason } : item.reason;
    return { type: "dm:send", ...item, data: withPayload ?? secret ?? withFiles ?? item.data, reason, key };
  } catch {
    return null;
  }
}
