// Decrypts events when they are asked for, and remembers the results. Plaintext is never written to the client's
// events, so the server cannot pass a field off as decrypted.

import { ENCRYPTED_FILE_TYPE } from "../crypto/files.js";
import { codeOf } from "../errors.js";
import { claimsOf, decrypt } from "../rules/decrypt.js";

/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("tertulia-client").MessageFile} MessageFile */
/** @typedef {import("../rules/decrypt.js").Decryption | { state: "waiting" }} Result */
/** @typedef {{ state: import("tertulia-client").DecryptState, text: string | undefined, files: MessageFile[],
 *   link?: import("tertulia-client").Link, payload?: import("tertulia-client").Custom }} Reading */
/**
 * `generation` is the one in which it was last tried, and `pending` resolves once the attempt in progress has ended.
 * @typedef {{ event: Event, result: Result, generation: number, pending: Promise<void> | null }} Entry
 */

/** Events that are decrypted in one transaction. */
const BATCH = 64;
/** A slow engine ends its transaction after so long, so that messages appear and sends get their turn. */
const SLICE_MS = 250;
/** Results that are found again after the client has replaced an event's object, as it does for each reaction. */
const REMEMBERED_MAX = 2_000;
/** The pause after a failed transaction. */
const AGAIN_MS = 5_000;

export class Readings {
  #vault;
  #parts;
  /** @type {WeakMap<Event, Entry>} */
  #byEvent = new WeakMap();
  /** @type {Map<string, Entry>} */
  #byClaims = new Map();
  /**
   * What this tab has just encrypted, so that it does not flicker when it is acknowledged.
   * @type {Map<string, { conversation: string, tempId: string, ciphertext: string, result: Result }>}
   */
  #own = new Map();
  /** Grows whenever keys may have arrived. */
  #generation = 0;
  /** @type {{ entries: Entry[], done: Promise<void> } | null} */
  #batch = null;
  /** Those whose last transaction failed. @type {Set<Entry>} */
  #failed = new Set();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #isClosed = false;

  /**
   * @param {import("../storage/vault.js").Vault} vault
   * @param {{ done: (isKeyMissing: boolean) => void, failed: (error: unknown) => void,
   *   texts?: import("./texts.js").Texts }} parts
   */
  constructor(vault, parts) {
    this.#vault = vault;
    this.#parts = parts;
  }

  /** Messages without a key are tried again when they are next asked for. */
  keysArrived() {
    this.#generation++;
  }

  /**
   * @param {import("../rules/outbound.js").Draft} draft
   * @param {string} ciphertext
   */
  sealed({ conversation, tempId, messageId, content, files, details }, ciphertext) {
    const disclosure = { key: "", content, files: /** @type {any} */ (files) };
    remember(
      this.#own,
      `${conversation} ${messageId ?? tempId} ${ciphertext}`,
      { conversation, tempId, ciphertext, result: { state: "decrypted", disclosure, details } },
      BATCH,
    );
  }

  /**
   * Forgets the texts that neither the log nor the outbox has any more, such as those of deleted messages. A text then
   * lives only as long as the app holds its event.
   * @param {import("tertulia-client").Client} client
   * @param {string} [only] the id of a conversation, if not in all
   */
  prune(client, only) {
    const isAmong = (/** @type {string} */ id) => only === undefined || id === only;
    for (const [claims, { event, result }] of this.#byClaims) {
      if (!isAmong(event.conversation_id) || result.state === "key_missing" || result.state === "failed") continue;
      const conversation = client.conversation(event.conversation_id);
      const held = conversation?.log.find(event.id) ?? conversation?.summary?.message;
      if (held?.ciphertext !== event.ciphertext) this.#byClaims.delete(claims);
    }
    for (const [key, { conversation: id, tempId, ciphertext }] of this.#own) {
      if (!isAmong(id)) continue;
      const conversation = client.conversation(id);
      const isUnsent = conversation && client.outgoing(conversation).some(({ data }) => data.temp_id === tempId);
      if (!isUnsent && !conversation?.log.events.some((it) => it.ciphertext === ciphertext)) this.#own.delete(key);
    }
  }

  /** Forgets all texts. */
  clear() {
    this.#byEvent = new WeakMap();
    for (const held of [this.#byClaims, this.#own, this.#failed]) held.clear();
  }

  close() {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.clear();
  }

  /** Takes the stored texts of these events, so that they are shown without waiting. */
  async preload(/** @type {Event[]} */ all) {
    const events = all.filter((event) => event.kind === "message" && event.ciphertext !== undefined);
    const results = events.length > 0 ? await this.#parts.texts?.find(events) : [];
    results?.forEach((result, place) => {
      if (result)
        this.#keep(events[place], { event: events[place], result, generation: this.#generation, pending: null });
    });
  }

  /** What is known now of an encrypted event. Starts decrypting it if that is due. */
  peek(/** @type {Event} */ event) {
    return this.#entryOf(event).result;
  }

  /** The event with its result, if it has been tried. It starts nothing. */
  finished(/** @type {Event} */ event) {
    const entry = event.ciphertext === undefined ? undefined : this.#byClaims.get(claimsOf(event));
    return entry && entry.generation >= 0 ? { event, result: entry.result } : undefined;
  }

  /** The result, once the event has been tried with the keys that are here. */
  async settled(/** @type {Event} */ event) {
    const entry = this.#entryOf(event);
    await entry.pending;
    await this.#entryOf(event).pending;
    return entry.result;
  }

  #entryOf(/** @type {Event} */ event) {
    const entry =
      this.#byEvent.get(event) ??
      this.#keep(
        event,
        this.#byClaims.get(claimsOf(event)) ?? { event, result: this.#foreseen(event), generation: -1, pending: null },
      );
    const isDue = entry.generation < 0 || (entry.result.state === "key_missing" && entry.generation < this.#generation);
    if (isDue && !entry.pending) this.#enqueue(entry);
    return entry;
  }

  #keep(/** @type {Event} */ event, /** @type {Entry} */ entry) {
    this.#byEvent.set(event, entry);
    remember(this.#byClaims, claimsOf(event), entry, REMEMBERED_MAX);
    return entry;
  }

  /** @returns {Result} */
  #foreseen(/** @type {Event} */ { conversation_id, sender_id, id, temp_id, edited_at_ms, ciphertext }) {
    const own = this.#own.get(`${conversation_id} ${edited_at_ms === undefined ? temp_id : id} ${ciphertext}`);
    return (sender_id === this.#vault.me.user && own?.result) || { state: "waiting" };
  }

  #enqueue(/** @type {Entry} */ entry) {
    if (!this.#batch || this.#batch.entries.length >= BATCH) {
      /** @type {Entry[]} */
      const entries = [];
      this.#batch = { entries, done: Promise.resolve().then(() => this.#decrypt(entries)) };
    }
    this.#batch.entries.push(entry);
    entry.pending = this.#batch.done;
  }

  async #decrypt(/** @type {Entry[]} */ entries) {
    if (this.#batch?.entries === entries) this.#batch = null;
    const { texts } = this.#parts;
    const stored = (await texts?.find(entries.map(({ event }) => event))) ?? [];
    const found = entries.filter((_, place) => stored[place]);
    const rest = entries.filter((_, place) => !stored[place]);
    this.#settle(
      found,
      stored.filter((result) => result !== undefined),
      this.#generation,
    );
    while (rest.length > 0) {
      const generation = this.#generation;
      const results = await this.#decryptSome(rest);
      const done = rest.splice(0, results.length || rest.length);
      this.#settle(done, results, generation);
      await texts?.add(done);
    }
  }

  /** The results of the first entries, or none if the transaction fails. */
  async #decryptSome(/** @type {Entry[]} */ entries) {
    try {
      return await this.#vault.transact(async (tx) => {
        /** @type {Result[]} */
        const results = [];
        for (const { event } of entries) {
          results.push(await decrypt(tx, event));
          if (Math.abs(Date.now() - tx.nowMs) > SLICE_MS) break;
        }
        return results;
      });
    } catch (error) {
      this.#parts.failed(error);
      if (codeOf(error) !== "keys_lost") this.#retryLater(entries);
      return [];
    }
  }

  /**
   * @param {Entry[]} entries
   * @param {Result[]} results
   * @param {number} generation
   */
  #settle(entries, results, generation) {
    let [isChanged, isKeyMissing] = [false, false];
    entries.forEach((entry, place) => {
      const result = results[place] ?? { state: "key_missing" };
      const hasRecovered = results.length > 0 && this.#failed.delete(entry);
      // A key that is still missing is no news. Otherwise an app that asks again on each change would never rest.
      if (hasRecovered || result.state !== "key_missing" || entry.result.state !== "key_missing") {
        isChanged = true;
        isKeyMissing ||= result.state === "key_missing";
      }
      Object.assign(entry, { result, generation, pending: null });
    });
    if (isChanged) this.#parts.done(isKeyMissing);
  }

  #retryLater(/** @type {Entry[]} */ entries) {
    if (this.#isClosed) return;
    for (const entry of entries) if (this.#failed.size < REMEMBERED_MAX) this.#failed.add(entry);
    // Those beyond the limit are tried when they are next asked for.
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#generation++;
      for (const entry of this.#failed) if (!entry.pending) this.#enqueue(entry);
    }, AGAIN_MS);
  }
}

/**
 * @template T
 * @param {Map<string, T>} map
 * @param {string} key
 * @param {T} value
 * @param {number} max
 */
function remember(map, key, value, max) {
  map.set(key, value);
  for (const oldest of map.keys()) if (map.size <= max || !map.delete(oldest)) break;
}

/**
 * What an app shows of a message. An encrypted file whose key is not here is left out.
 * @param {import("tertulia-client").Content} message
 * @param {Result | null} result `null` if the message is not encrypted
 * @returns {Reading}
 */
export function readingOf({ content, attachments = [] }, result) {
  const { disclosure, details } = result?.state === "decrypted" ? result : {};
  const files = attachments.flatMap((attachment, index) => {
    const described = disclosure?.files.find((it) => it.attachment_key === attachment.key);
    if (!described && attachment.content_type === ENCRYPTED_FILE_TYPE) return [];
    const { name, duration_ms } = described ?? attachment;
    const { content_type, size_bytes, width, height } = described?.file ?? attachment;
    const measures = { width: width ?? undefined, height: height ?? undefined, duration_ms: duration_ms ?? undefined };
    const thumbnail_type = described?.thumbnail?.content_type;
    const [isEncrypted, media] = [described !== undefined, details?.media?.[index]];
    return [{ index, name, content_type, size_bytes, ...measures, ...media, thumbnail_type, isEncrypted }];
  });
  const text = result ? disclosure?.content || undefined : content;
  const { link, payload } = details ?? {};
  return { state: result?.state ?? "not_encrypted", text, files, ...(link && { link }), ...(payload && { payload }) };
}
