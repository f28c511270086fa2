// Who is online, of the users that one has a direct conversation with: others do not share it. A session's subscriptions
// end with it, and are few: the latest conversations have them.

import { userText } from "../model/ids.js";
import { patiently, report } from "./patience.js";
import { Timers } from "./timers.js";

/** @typedef {import("../protocol.js").PresenceState} PresenceState */

/** Below the session's limit of 200: one that is shown still finds room. */
const WATCHED_MAX = 150;
/** The pause before users are requested again whom a full node has left out. It doubles up to the maximum. */
const FULL_PAUSE_MS = 10_000;
const FULL_PAUSE_MAX_MS = 300_000;

export class Presence {
  #connection;
  #changed;
  #read;
  /** @type {Map<string, PresenceState>} */
  #states = new Map();
  /** @type {Set<string>} */
  #subscribed = new Set();
  /** @type {Set<string>} those of them for whom the server had no room */
  #unwatched = new Set();
  #fullPauseMs = FULL_PAUSE_MS;
  #timers = new Timers();

  /**
   * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, changed: () => void,
   *   read?: (userId: string) => void }} parts
   */
  constructor({ connection, changed, read }) {
    this.#read = read;
    this.#connection = connection;
    this.#changed = changed;
  }

  /** `null` where nothing is known. */
  of(/** @type {string | number} */ userId) {
    this.#read?.(userText(userId));
    return this.#connection.isOnline ? (this.#states.get(userText(userId)) ?? null) : null;
  }

  /**
   * The members who are online at this moment, in a conversation that is not a large group. Needs a connection.
   * @param {{ id: string }} conversation
   * @returns {Promise<string[]>}
   */
  async in({ id }) {
    return (await patiently(() => this.#connection.request("conversation:online", { conversation_id: id }))).user_ids;
  }

  /** Whether the server has shown this user's presence, which it does only once they have accepted contact. */
  isShared(/** @type {string} */ userId) {
    const state = this.#states.get(userId);
    return Boolean(state?.online || state?.last_seen_ms);
  }

  apply(/** @type {PresenceState} */ state) {
    this.#states.set(state.user_id, state);
  }

  /** Forgets the subscriptions, because the session has ended, is new, or may have missed something. */
  begin() {
    this.#subscribed.clear();
    this.#states.clear();
    this.#unwatched.clear();
    this.#timers.clearAll();
    this.#fullPauseMs = FULL_PAUSE_MS;
  }

  /** Watches these users, the most important first, and nobody else. */
  watch(/** @type {string[]} */ userIds) {
    const wanted = new Set(userIds.slice(0, WATCHED_MAX));
    const fresh = [...wanted].filter((id) => !this.#subscribed.has(id));
    const gone = [...this.#subscribed].filter((id) => !wanted.has(id));
    if (gone.length > 0) this.#unsubscribe(gone);
    if (fresh.length > 0) this.#subscribe(fresh);
  }

  /** Asks again: presence is the first thing to be dropped under load. */
  refresh(/** @type {string} */ userId) {
    if (this.#subscribed.has(userId)) this.#subscribe([userId]);
  }

  async #subscribe(/** @type {string[]} */ userIds) {
    if (!this.#connection.isOnline) return;
    for (const id of userIds) this.#subscribed.add(id);
    const heard = (/** @type {{ users?: PresenceState[], unwatched?: string[] }} */ { users = [], unwatched = [] }) => {
      for (const state of users) if (!unwatched.includes(state.user_id)) this.apply(state);
      if (unwatched.length > 0) this.#retryLater(unwatched);
    };
    try {
      await patiently(() => this.#connection.request("presence:subscribe", { user_ids: userIds }, heard));
      this.#changed();
    } catch (error) {
      report("presence:subscribe", error);
    }
  }

  #retryLater(/** @type {string[]} */ userIds) {
    for (const id of userIds) this.#unwatched.add(id);
    if (this.#timers.has("retry")) return;
    this.#timers.set("retry", this.#fullPauseMs * (1 + Math.random() / 2), () => {
      const wanted = [...this.#unwatched].filter((id) => this.#subscribed.has(id));
      this.#unwatched.clear();
      if (wanted.length > 0) this.#subscribe(wanted);
    });
    this.#fullPauseMs = Math.min(2 * this.#fullPauseMs, FULL_PAUSE_MAX_MS);
  }

  async #unsubscribe(/** @type {string[]} */ userIds) {
    for (const id of userIds) {
      this.#subscribed.delete(id);
      this.#states.delete(id);
    }
    await this.#connection
      .request("presence:unsubscribe", { user_ids: userIds })
      .catch((error) => report("presence", error));
  }
}
