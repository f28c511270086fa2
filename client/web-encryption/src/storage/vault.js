// Transactions over a device's keys.
//
// A transaction holds the lock `state`, reads what it needs, and writes everything that it changed in one atomic step.
// Its result is released only after that. So no two tabs advance the same ratchet, a ratchet's step is on disk before
// its output is sent, and a failed transaction leaves no trace. Nothing but the device's identity outlives one.

import { newUlid } from "tertulia-client";

import { seal, unseal } from "../crypto/aes.js";
import { randomBytes } from "../crypto/bytes.js";
import { primitives } from "../crypto/primitives.js";
import { Vodozemac } from "../crypto/vodozemac.js";
import { refused } from "../errors.js";

/** @typedef {import("../crypto/vodozemac.js").Engine} Engine */
/** @typedef {import("./stores.js").KeyStore} KeyStore */

/**
 * What never changes. `pickleKey` is sealed with the hidden key.
 * @typedef {{ version: number, device: string, identityKey: string, signingKey: string, oneTimeKeysMax: number,
 *   pickleKey: string }} Identity
 */
/** @typedef {{ user: string, identity: Identity, hiddenKey: unknown, vodozemac: Vodozemac }} Owner */

const VERSION = 1;
const PICKLE_KEY = "tertulia/pickle-key/v1";
/** The one record that is no text. */
export const HIDDEN_KEY = "hidden-key";
/** Settings that outlast the device's keys. */
export const SETTINGS = "settings/";

export class Transaction {
  #store;
  /** @type {Map<string, { before: string | undefined, value: unknown }>} */
  #records = new Map();
  nowMs = Date.now();

  /**
   * @param {KeyStore} store
   * @param {Owner} owner
   */
  constructor(store, { user, identity, hiddenKey, vodozemac }) {
    this.#store = store;
    /** This device. */
    this.me = { user, device: identity.device };
    this.identity = identity;
    this.hiddenKey = hiddenKey;
    this.vodozemac = vodozemac;
  }

  /**
   * The record under a key, or `initial`. Change it in place: the commit writes it if it differs.
   * @template T
   * @param {string} key
   * @param {T} initial
   * @returns {Promise<T>}
   */
  async record(key, initial) {
    const text = this.#records.has(key) ? undefined : await this.#store.get(key);
    let held = this.#records.get(key);
    if (!held) {
      const before = typeof text === "string" ? text : JSON.stringify(initial);
      this.#records.set(key, (held = { before, value: JSON.parse(before) }));
    }
    return /** @type {T} */ (held.value ?? initial);
  }

  /**
   * @param {string} key
   * @param {unknown} value `undefined` removes the record
   */
  put(key, value) {
    this.#records.set(key, { before: "", value });
  }

  /**
   * Keys as they were before this transaction.
   * @param {string} prefix
   * @param {number} [limit]
   */
  keys(prefix, limit) {
    return this.#store.keys(prefix, limit);
  }

  async commit() {
    const changes = new Map();
    for (const [key, { before, value }] of this.#records) {
      const after = JSON.stringify(value);
      if (after !== before) changes.set(key, after);
    }
    if (changes.size > 0) await this.#store.write(changes);
  }
}

export class Vault {
  #owner;
  #identityText;

  /**
   * Creates the device if the store has none.
   * @param {KeyStore} store
   * @param {string} user
   * @param {Engine} engine
   * @param {{ replacesLostKeys?: boolean }} [options]
   */
  static open(store, user, engine, { replacesLostKeys } = {}) {
    return store.exclusive("state", async () => {
      const isNew = (await store.get("identity")) === undefined;
      let device = isNew ? null : await loadDevice(store);
      if (isNew || (!device && replacesLostKeys))
        device = await createDevice(store, engine).then(() => loadDevice(store));
      if (!device) throw refused("keys_lost", "the stored keys cannot be decrypted");
      const { text, identity, hiddenKey, pickleKey } = device;
      return new Vault(store, { user, identity, hiddenKey, vodozemac: new Vodozemac(engine, pickleKey) }, text);
    });
  }

  /**
   * @param {KeyStore} store
   * @param {Owner} owner
   * @param {string} identityText
   */
  constructor(store, owner, identityText) {
    this.store = store;
    this.#owner = owner;
    this.#identityText = identityText;
    this.me = { user: owner.user, device: owner.identity.device };
  }

  /**
   * `work` must not wait for the network.
   * @template T
   * @param {(tx: Transaction) => Promise<T>} work
   * @returns {Promise<T>}
   */
  transact(work) {
    return this.store.exclusive("state", async () => {
      if ((await this.store.get("identity")) !== this.#identityText) {
        throw refused("keys_lost", "this device's keys were erased: open the encryption again to become a new device");
      }
      const tx = new Transaction(this.store, this.#owner);
      const result = await work(tx);
      await tx.commit();
      return result;
    });
  }

  /** Deletes the keys and the settings, also if the keys were erased before. */
  wipe() {
    const { store } = this;
    return store.exclusive("state", async () =>
      store.write(new Map((await store.keys("")).map((key) => [key, undefined]))),
    );
  }

  /** Deletes all keys for good. */
  erase() {
    return this.transact(async (tx) => {
      for (const key of await tx.keys("")) if (!key.startsWith(SETTINGS)) tx.put(key, undefined);
    });
  }
}

/** `null` if its keys cannot be decrypted, as after a phone's backup was restored without the hidden key. */
async function loadDevice(/** @type {KeyStore} */ store) {
  const text = String(await store.get("identity"));
  const identity = /** @type {Identity} */ (JSON.parse(text));
  if (identity.version !== VERSION)
    throw refused("too_new", "the keys were written by a newer version: update the app");
  const hiddenKey = await store.get(HIDDEN_KEY);
  const pickleKey = hiddenKey ? await unseal(hiddenKey, identity.pickleKey, PICKLE_KEY) : null;
  return pickleKey && { text, identity, hiddenKey, pickleKey };
}

/**
 * @param {KeyStore} store
 * @param {Engine} engine
 */
async function createDevice(store, engine) {
  const [hiddenKey, secret] = [await primitives.newHiddenKey(), randomBytes(32)];
  const { pickle, ...keys } = await new Vodozemac(engine, secret).call("newAccount", {});
  /** @type {Identity} */
  const identity = {
    version: VERSION,
    device: newUlid(),
    ...keys,
    pickleKey: await seal(hiddenKey, secret, PICKLE_KEY),
  };
  // What a transaction wrote while the site's data was being cleared belongs to another device.
  const leftovers = (await store.keys("")).filter((key) => !key.startsWith(SETTINGS));
  /** @type {Map<string, unknown>} */
  const changes = new Map(leftovers.map((key) => [key, undefined]));
  changes
    .set(HIDDEN_KEY, hiddenKey)
    .set("identity", JSON.stringify(identity))
    .set("account", JSON.stringify({ pickle }));
  await store.write(changes);
}
