// What the app showed last: rows, windows and `rev`, so that a start without a network shows it, and one with a network
// asks for what has changed since. A cache: all of it can be asked for again.
//
// Written a moment after a change, all changed conversations first and `rev` after them: whatever the moment at which
// the process ends, the `rev` that is kept stands for rows that are kept. Where one cannot be written, `rev` stays
// behind, so that the next start asks for it again.

import { utf8Bytes } from "../environment.js";
import { isShown } from "../model/timeline.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../model/conversation.js").ConversationSnapshot} ConversationSnapshot */

/** The number is the version of the format: another one is not read. */
export const cachePrefix = (/** @type {string} */ userKey) => `tertulia.cache1.${userKey}.`;
const WRITE_DELAY_MS = 400;
const RETRY_MS = 30_000;
/** Events that are kept of a conversation, and conversations of which so many are: the latest. Others keep their preview. */
const EVENTS_MAX = 50;
const WINDOWS_MAX = 100;
/** Of all windows, and of all other previews. Android's AsyncStorage holds 6 MB. */
const WINDOWS_BYTES = 1_500_000;
const PREVIEWS_BYTES = 500_000;

/** @type {WeakMap<object, number>} */
const sizes = new WeakMap();

/**
 * How many of the newest `count` events fit into `room`, which shrinks by them.
 * @param {object[]} events
 * @param {number} count
 * @param {{ bytes: number }} room
 */
export function fitting(events, count, room) {
  let taken = 0;
  for (let event; taken < count && (event = events[events.length - 1 - taken]); taken++) {
    const bytes = sizes.get(event) ?? utf8Bytes(JSON.stringify(event));
    sizes.set(event, bytes);
    if (bytes > room.bytes) break;
    room.bytes -= bytes;
  }
  return taken;
}

export class Cache {
  #prefix;
  #store;
  #all;
  /** @type {Set<string>} */
  #dirty = new Set();
  /** @type {Map<string, number>} how many events are stored of each conversation */
  #counts = new Map();
  #isWiped = false;
  #rev = 0;
  #keptRev = 0;
  #events = EVENTS_MAX;
  /** @type {ReturnType<typeof setTimeout> | null} */
  #timer = null;
  #writing = Promise.resolve();

  /**
   * @param {string} userKey
   * @param {{ store: import("./store.js").Store, all: () => Conversation[] }} parts
   */
  constructor(userKey, { store, all }) {
    this.#prefix = cachePrefix(userKey);
    this.#store = store;
    this.#all = all;
  }

  /**
   * Where something cannot be read, `rev` is 0: then everything is asked for.
   * @returns {Promise<{ rev: number, snapshots: ConversationSnapshot[] }>}
   */
  async load() {
    /** @type {ConversationSnapshot[]} */
    const snapshots = [];
    let [isWhole, rev] = [true, 0];
    try {
      for (const key of await this.#store.keys(this.#prefix)) {
        if (key === this.#revKey) continue;
        const text = await this.#store.get(key);
        const snapshot = parsedSnapshot(text);
        if (snapshot) snapshots.push(snapshot);
        else isWhole = false;
        // Without a `rev` first: else the next start would miss this row.
        if (!snapshot && (await this.#store.remove(this.#revKey))) void this.#store.remove(key);
      }
      if (isWhole) rev = Number(await this.#store.get(this.#revKey)) || 0;
    } catch {
      rev = 0;
    }
    for (const { id, parts } of snapshots) this.#counts.set(id, parts.log.events.length);
    this.#keptRev = this.#rev = rev;
    return { rev: this.#rev, snapshots };
  }

  /** Something about it has changed, or it is gone. */
  touch(/** @type {string} */ conversationId) {
    this.#dirty.add(conversationId);
    this.#arm(WRITE_DELAY_MS);
  }

  /** All rows up to here have been touched. */
  synced(/** @type {number} */ rev) {
    this.#rev = rev;
    this.#arm(WRITE_DELAY_MS);
  }

  /** The storage is full: half as much is kept from now on. */
  shrink() {
    if (this.#events === 0) return;
    this.#events = Math.floor(this.#events / 2);
    for (const { id } of this.#all()) this.#dirty.add(id);
    this.#arm(WRITE_DELAY_MS);
  }

  /** Writes now what waits. */
  flush() {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
    this.#writing = this.#writing.then(() => this.#write());
    return this.#writing;
  }

  /** The same, and after that nothing by itself: not even what failed. */
  async rest() {
    await this.flush();
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
  }

  /** Writes nothing from now on. `Store.wipe` removes the keys. */
  wipe() {
    this.#isWiped = true;
    return this.rest();
  }

  get #revKey() {
    return `${this.#prefix}rev`;
  }

  #arm(/** @type {number} */ delayMs) {
    this.#timer ??= setTimeout(() => this.flush(), delayMs);
  }

  async #write() {
    if (this.#isWiped) return;
    const rev = this.#rev;
    const [windows, previews] = [{ bytes: WINDOWS_BYTES }, { bytes: PREVIEWS_BYTES }];
    const conversations = new Map();
    const shrunk = [];
    for (const conversation of this.#all().sort((a, b) => b.lastAtMs - a.lastAtMs)) {
      const { id, log } = conversation;
      const preview = Math.min(this.#events, log.events.length - log.events.findLastIndex(isShown));
      const window = conversations.size < WINDOWS_MAX ? this.#events : 0;
      const events = fitting(log.events, window, windows) || fitting(log.events, preview, previews);
      conversations.set(id, { conversation, events });
      if (events < (this.#counts.get(id) ?? 0)) shrunk.push(id);
    }
    // Those that make room come first.
    const dirty = new Set([...shrunk, ...this.#dirty]);
    this.#dirty.clear();
    let isWhole = true;
    for (const id of dirty) {
      const key = `${this.#prefix}${id}`;
      const known = conversations.get(id);
      const events = known?.events ?? 0;
      // One that the server has not told of is in the outbox only.
      const isKept = known?.conversation.exists
        ? await this.#store.set(key, JSON.stringify(known.conversation.snapshot(events)))
        : await this.#store.remove(key);
      if (isKept) this.#counts.set(id, events);
      else this.#dirty.add(id);
      isWhole &&= isKept;
    }
    if (!isWhole) return this.#arm(RETRY_MS);
    if (rev !== this.#keptRev && (await this.#store.set(this.#revKey, String(rev)))) this.#keptRev = rev;
  }
}

/**
 * @param {string | null | undefined} text
 * @returns {ConversationSnapshot | null}
 */
export function parsedSnapshot(text) {
  try {
    const snapshot = JSON.parse(text ?? "");
    const { log } = snapshot.parts;
    const isWhole = typeof snapshot.id === "string" && log.events.length === log.asOf.length && snapshot.fields;
    return isWhole ? snapshot : null;
  } catch {
    return null;
  }
}
