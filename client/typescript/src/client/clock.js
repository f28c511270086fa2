// The server's time, by which messages disappear. A device's own clock can be hours off, and its user can set it back.

import { monotonicMs } from "../environment.js";

export class Clock {
  #key;
  #store;
  /** The server's time minus the device's; `null` until a server has sent its time. @type {number | null} */
  #offsetMs = null;
  /** The last result of `now`, and the monotonic time then. */
  #last = { atMs: 0, monotonicMs: 0 };

  /**
   * @param {string} userKey
   * @param {import("../storage/store.js").Store | null} store
   */
  constructor(userKey, store) {
    this.#key = `tertulia.clock.${userKey}`;
    this.#store = store;
  }

  /** The server's time in milliseconds. Between two connections it never stands still or goes back. */
  now() {
    if (this.#offsetMs === null) return Date.now();
    const steadyMs = this.#last.atMs + monotonicMs() - this.#last.monotonicMs;
    // The monotonic time may stand still while the device sleeps.
    this.#set(Math.max(steadyMs, Date.now() + this.#offsetMs));
    return Math.floor(this.#last.atMs);
  }

  /** What `Date.now()` will be at this time of the server. */
  onDevice(/** @type {number} */ serverMs) {
    return this.#offsetMs === null ? serverMs : serverMs - this.now() + Date.now();
  }

  welcomed(/** @type {import("../protocol.js").Welcome} */ { now_ms: nowMs }) {
    if (typeof nowMs !== "number") return;
    this.#offsetMs = nowMs - Date.now();
    this.#set(nowMs);
    void this.keep();
  }

  async load() {
    try {
      const [offsetMs, atMs] = JSON.parse((await this.#store?.get(this.#key)) ?? "[]");
      if (!Number.isFinite(offsetMs) || !Number.isFinite(atMs)) return;
      this.#offsetMs = offsetMs;
      this.#set(atMs);
    } catch {
      // The next `welcome` has the time.
    }
  }

  async keep() {
    if (this.#offsetMs !== null) await this.#store?.set(this.#key, JSON.stringify([this.#offsetMs, this.now()]));
  }

  #set(/** @type {number} */ atMs) {
    this.#last = { atMs, monotonicMs: monotonicMs() };
  }
}
