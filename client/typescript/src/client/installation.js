// Names this sign-in to the server, which otherwise takes each token without `sid` or `auth_time` for another device.

import { newUlid } from "../model/ids.js";

export class Installation {
  #key;
  #core;
  /** @type {string | null} */
  #id = null;

  /**
   * @param {string} userKey
   * @param {import("./core.js").Core} core
   */
  constructor(userKey, core) {
    this.#key = `tertulia.installation1.${userKey}`;
    this.#core = core;
  }

  async load() {
    const stored = await this.#core.store.get(this.#key).catch(() => null);
    if (stored && /^[0-7][0-9A-HJKMNP-TV-Z]{25}$/.test(stored)) this.#id = stored;
  }

  get id() {
    if (this.#id === null) {
      this.#id = newUlid(0, this.#core.random);
      void this.#core.store.set(this.#key, this.#id);
    }
    return this.#id;
  }

  /** The server refuses an installation that was signed out, so the next sign-in needs another. */
  end() {
    this.#id = null;
    void this.#core.store.remove(this.#key);
  }
}
