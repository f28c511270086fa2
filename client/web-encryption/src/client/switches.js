// Which conversations are encrypted. An encrypted message turns its conversation's switch on, whether this device can
// read it or not. Only the app turns it off, and then only a later message turns it on again. The setting `encrypted`
// turns it on too, as does `encryption_on`, and it stays on if a server drops those settings. No policy turns it off.

import { SETTINGS } from "../storage/vault.js";

/** @typedef {import("tertulia-client").Conversation} Conversation */
/** Events up to `plainSeq` were there when it was turned off. @typedef {{ isOn: boolean, plainSeq: number }} Switch */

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

  /** Looks at the held events too. */
  isOn(/** @type {Conversation} */ { id, log, settings, summary, acceptsCiphertext, encryptionPolicy }) {
    const { isOn, plainSeq } = this.#all.get(id) ?? { isOn: false, plainSeq: 0 };
    const held = summary?.message ? [...log.events, summary.message] : log.events;
    const isLater = (/** @type {(typeof held)[number]} */ it) => it.ciphertext !== undefined && it.seq > plainSeq;
    const isAskedFor = settings.encryption_on && acceptsCiphertext && (plainSeq === 0 || settings.seq > plainSeq);
    if (isOn) return true;
    // The cluster's policy is not stored, because settings that are not known yet may replace it.
    if (!(settings.encrypted || isAskedFor || held.some(isLater))) return encryptionPolicy === "required";
    this.set(id, { isOn: true, plainSeq }).catch(this.#failed);
    return true;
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
