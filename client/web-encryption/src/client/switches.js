// Which conversations this device encrypts. The app or the settings turn a conversation's switch on. It stays on if a
// server drops those settings or changes the policy. Only the app turns it off, where the settings allow plain text.

import { SETTINGS } from "../storage/vault.js";

/** @typedef {import("tertulia-client").Conversation} Conversation */
/** @typedef {{ isOn: boolean }} Switch */

const PREFIX = `${SETTINGS}conversation/`;

export class Switches {
  #store;
  #failed;
  /** In memory, because a send is classified when it is written. @type {Map<string, Switch>} */
  #all = new Map();

  /**
   * @param {import("../storage/stores.js").KeyStore} store
   * @param {(error: unknown) => void} failed
   */
  constructor(store, failed) {
    this.#store = store;
    this.#failed = failed;
    store.listen(({ switched }) => switched && this.#all.set(switched.id, switched.to));
  }

  async load() {
    const load = async (/** @type {string} */ key) =>
      this.#all.set(key.slice(PREFIX.length), JSON.parse(String(await this.#store.get(key))));
    await Promise.all((await this.#store.keys(PREFIX)).map(load));
  }

  isOn(/** @type {Conversation} */ { id, settings, refusesPlaintext }) {
    if (this.#all.get(id)?.isOn) return true;
    if (!refusesPlaintext) return false;
    // The cluster's policy is not stored, because settings that are not known yet may replace it.
    if (settings.encrypted || settings.encryption_on) void this.keepOn(id);
    return true;
  }

  async keepOn(/** @type {string} */ id) {
    if (!this.#all.get(id)?.isOn) await this.set(id, { isOn: true }).catch(this.#failed);
  }

  /**
   * Takes effect at once, and resolves once it is stored.
   * @param {string} id
   * @param {Switch} to
   */
  async set(id, to) {
    this.#all.set(id, to);
    this.#store.tell({ switched: { id, to } });
    await this.#store.write(new Map([[PREFIX + id, JSON.stringify(to)]]));
  }
}
