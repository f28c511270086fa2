// Users' names, fetched in batches.

import { withoutControls } from "../../elements/tertulia-client/text/index.js";

export const APP = "0".repeat(26);
const BATCH_MAX = 25;
const KNOWN_MAX = 5_000;

/** The end of a ULID or UUID. Other ids are made for people. */
const shortId = (/** @type {string} */ id) => (/^[\dA-Z-]{26,}$/i.test(id) ? `…${id.slice(-4).toLowerCase()}` : id);

export class Names {
  #api;
  /** @type {Map<string, string | undefined>} */
  #known = new Map();

  constructor(/** @type {import("./api.js").Api} */ api) {
    this.#api = api;
  }

  /** Never fails: a user whose name cannot be had is shown by id. */
  async learn(/** @type {(string | null | undefined)[]} */ ids) {
    if (this.#known.size > KNOWN_MAX) this.#known.clear();
    const missing = [...new Set(ids)].flatMap((id) => (id && id !== APP && !this.#known.has(id) ? id : []));
    while (missing.length) {
      const batch = missing.splice(0, BATCH_MAX);
      const user_ids = batch.map((id) => id.replace(/[\\,]/g, "\\$&")).join();
      const found = await this.#api.get("/users", { user_ids }).catch(() => null);
      if (!found) return;
      for (const id of batch) this.#known.set(id, undefined);
      for (const { user_id, name } of found.users) this.#known.set(user_id, name);
    }
  }

  of(/** @type {string} */ id) {
    return id === APP ? "The app" : withoutControls(this.#known.get(id) ?? `User ${shortId(id)}`);
  }
}
