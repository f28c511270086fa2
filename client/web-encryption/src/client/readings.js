// Decrypts events when they are asked for, and remembers the results in memory. Plaintext is never written to the
// client's events, so it does not reach the client's cache, and the server cannot pass a field off as decrypted.

import { ENCRYPTED_FILE_TYPE } from "../crypto/files.js";
import { codeOf } from "../errors.js";
import { claimsOf, decrypt } from "../rules/decrypt.js";

/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("tertulia-client").MessageFile} MessageFile */
/** @typedef {import("../rules/decrypt.js").Decryption | { state: "waiting" }} Result */
/** @typedef {{ state: import("tertulia-client").DecryptState, text: string | undefined, files: MessageFile[] }} Reading */
/**
 * `generation` is the one in which it was last tried, and `pending` resolves once the attempt in progress has ended.
 * @typedef {{ event: Event, result: Result, generation: number, pending: Promise<void> | null }} Entry
 */

/** Events that are decrypted in one transaction. */
const BATCH = 64;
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
   * @param {{ done: (isKeyMissing: boolean) => void, failed: (error: unknown) => void }} parts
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
  sealed({ conversation, tempId, messageId, content, files }, ciphertext) {
    const disclosure = { key: "", content, files: /** @type {any} */ (files) };
    remember(
      this.#own,
      `${conversation} ${messageId ?? tempId} ${ciphertext}`,
      { conversation, tempId, ciphertext, result: { state: "decrypted", disclosure } },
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

  /** What is known now of an encrypted event. Starts decrypting it if that is due. */
  peek(/** @type {Event} */ event) {
    return this.#entryOf(event).result;
  }

  /** The result, once the event has been tried with the keys that are here. */
  async settled(/** @type {Event} */ event) {
    const entry = this.#entryOf(event);
    await entry.pending;
    await this.#entryOf(event).pending;
    return entry.result;
  }

  #entryOf(/** @type {Event} */ event) {
    let entry = this.#byEvent.get(event);
    if (!entry) {
      const claims = claimsOf(event);
      entry = this.#byClaims.get(claims) ?? { event, result: this.#foreseen(event), generation: -1, pending: null };
      this.#byEvent.set(event, entry);
      remember(this.#byClaims, claims, entry, REMEMBERED_MAX);
    }
    const isDue = entry.generation < 0 || (entry.result.state === "key_missing" && entry.generation < this.#generation);
    if (isDue && !entry.pending) this.#enqueue(entry);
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
    const generation = this.#generation;
    /** @type {Result[]} */
    let results = [];
    try {
      results = await this.#vault.transact(async (tx) => {
        const decrypted = [];
        for (const { event } of entries) decrypted.push(await decrypt(tx, event));
        return decrypted;
      });
    } catch (error) {
      this.#parts.failed(error);
      if (codeOf(error) !== "keys_lost") this.#retryLater(entries);
    }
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
  const disclosure = result?.state === "decrypted" ? result.disclosure : null;
  const files = attachments.flatMap((attachment, index) => {
    const described = disclosure?.files.find((it) => it.attachment_key === attachment.key);
    if (!described && attachment.content_type === ENCRYPTED_FILE_TYPE) return [];
    const { name, duration_ms } = described ?? attachment;
    const { content_type, size_bytes, width, height } = described?.file ?? attachment;
    const measures = { width: width ?? undefined, height: height ?? undefined, duration_ms: duration_ms ?? undefined };
    const thumbnail_type = described?.thumbnail?.content_type;
    return [
      { index, name, content_type, size_bytes, ...measures, thumbnail_type, isEncrypted: described !== undefined },
    ];
  });
  return { state: result?.state ?? "not_encrypted", text: result ? disclosure?.content || undefined : content, files };
}
