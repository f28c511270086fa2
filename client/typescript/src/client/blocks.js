// Whom this user has blocked. They are stored, so that their messages stay folded after a start without a network.
// Who has blocked this user is not told.

import { userText } from "../model/ids.js";
import { patiently, report } from "./patience.js";

/** @typedef {{ user_id: string, blocked: boolean }} BlockChange */

const PAGE = 500;
/** More are not asked for: what is sent to them is refused all the same. */
const PAGES_MAX = 20;

const digestOf = (/** @type {Set<string>} */ ids) =>
  [...[...ids].sort().join()].reduce((sum, it) => (Math.imul(sum, 0x01000193) ^ it.charCodeAt(0)) >>> 0, 0);

export class Blocks {
  #connection;
  #changed;
  #store;
  #key;
  /** @type {Set<string>} */
  #blocked = new Set();
  /** How many requests for the list are under way. */
  #loads = 0;
  /** A hash of the list, which shows whether a stored count was made with it. 0 for the empty list. */
  digest = 0;

  /**
   * @param {{ connection: Pick<import("./connection.js").Connection, "request">, changed: (change?: BlockChange) => void,
   *   store?: import("../storage/store.js").Store, userKey?: string }} parts
   */
  constructor({ connection, changed, store, userKey }) {
    this.#connection = connection;
    this.#changed = changed;
    this.#store = store;
    this.#key = `tertulia.blocks.${userKey}`;
  }

  /** What cannot be read comes with the next connection. */
  async restore() {
    try {
      this.#blocked = new Set(JSON.parse((await this.#store?.get(this.#key)) ?? "[]"));
    } catch {
      this.#blocked = new Set();
    }
    this.digest = digestOf(this.#blocked);
  }

  #replace(/** @type {Set<string>} */ blocked, /** @type {BlockChange | undefined} */ change = undefined) {
    if (blocked.size === this.#blocked.size && [...blocked].every((it) => this.#blocked.has(it))) return;
    void this.#store?.set(this.#key, JSON.stringify([...blocked]));
    this.#blocked = blocked;
    this.digest = digestOf(blocked);
    this.#changed(change);
  }

  /** Returns a function that gives the present `digest`, or -1 once the list has changed, even if it has changed back. */
  watch() {
    const { digest } = this;
    const blocked = this.#blocked;
    return () => (this.#blocked === blocked ? digest : -1);
  }

  has(/** @type {string | number} */ userId) {
    return this.#blocked.has(userText(userId));
  }

  apply(/** @type {BlockChange} */ change) {
    const { user_id: userId, blocked } = change;
    const all = [...this.#blocked];
    if (this.#loads > 0 && blocked === this.#blocked.has(userId)) {
      // It undoes a change that this client has missed, and which the latest previews may reflect.
      this.#blocked = new Set(all);
      this.#changed();
    }
    this.#replace(new Set(blocked ? [...all, userId] : all.filter((it) => it !== userId)), change);
  }

  /**
   * Rejects with the command's error.
   * @param {string} userId
   * @param {boolean} blocked
   */
  async set(userId, blocked) {
    await patiently(() => this.#connection.request(blocked ? "block" : "unblock", { user_id: userId }));
    this.apply({ user_id: userId, blocked });
  }

  /** @returns {Promise<void>} */
  async load() {
    const before = this.#blocked;
    /** @type {Set<string>} */
    const all = new Set();
    this.#loads += 1;
    try {
      /** @type {string | undefined} */
      let after;
      for (let pages = 0; pages < PAGES_MAX; pages++) {
        const page = await patiently(() => this.#connection.request("block:list", { after, limit: PAGE }));
        for (const id of page.user_ids) all.add(id);
        if (!page.has_more) break;
        after = page.user_ids.at(-1);
      }
      // The pages may be older than a change that arrived meanwhile.
      if (this.#blocked !== before) return this.load();
      this.#replace(all);
    } catch (error) {
      report("block:list", error);
    } finally {
      this.#loads -= 1;
    }
  }
}
