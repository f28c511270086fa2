// Who is online, of the users that one has a direct conversation with: others do not share it. A session's subscriptions
// end with it, and are few: the latest conversations have them.

import { userText } from "../model/ids.js";
import { patiently, report } from "./patience.js";

/** @typedef {import("../protocol.js").PresenceState} PresenceState */

/** Below the session's limit of 200: one that is shown still finds room. */
const WATCHED_MAX = 150;

export class Presence {
  #connection;
  #changed;
  /** @type {Map<string, PresenceState>} */
  #states = new Map();
  /** @type {Set<string>} */
  #subscribed = new Set();

  /**
   * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, changed: () => void }} parts
   */
  constructor({ connection, changed }) {
    this.#connection = connection;
    this.#changed = changed;
  }

  /** `null` where nothing is known. */
  of(/** @type {string | number} */ userId) {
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

  apply(/** @type {PresenceState} */ state) {
    this.#states.set(state.user_id, state);
  }

  /** Of a new session, or of one that may have missed something: what was subscribed is to be so again. */
  begin() {
    this.#subscribed.clear();
    this.#states.clear();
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
    const heard = (/** @type {{ users?: PresenceState[] }} */ { users }) => users?.forEach((it) => this.apply(it));
    try {
      await patiently(() => this.#connection.request("presence:subscribe", { user_ids: userIds }, heard));
      this.#changed();
    } catch (error) {
      report("presence:subscribe", error);
    }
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
