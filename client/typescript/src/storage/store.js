// The storage as this client uses it: one operation after the other, in the order of the calls, for an older value must
// not overtake a newer one; none waits for ever; and a failure is told, not thrown at somebody who cannot help it.

import { deadline } from "../client/timers.js";
import { StorageError } from "../errors.js";

/** Longer than a slow phone takes. */
const OPERATION_TIMEOUT_MS = 10_000;

/** Whether a key is `tertulia.NAME.USERKEY`, or begins so. */
export function isKeyOf(/** @type {string} */ userKey, /** @type {string} */ key) {
  const [app, , user] = key.split(".");
  return app === "tertulia" && user === userKey;
}

export class Store {
  #isWiped = false;
  #storage;
  #failed;
  /** @type {Promise<unknown>} */
  #last = Promise.resolve();

  /**
   * @param {import("./storage.js").KeyValueStorage} storage
   * @param {(error: StorageError) => void} failed
   */
  constructor(storage, failed) {
    this.#storage = storage;
    this.#failed = failed;
    this.extension = storage.tertulia;
  }

  /**
   * Rejects with a `StorageError`.
   * @param {string} prefix
   */
  async keys(prefix) {
    const keys = await this.#inTurn("keys", () => this.#storage.keys());
    return keys.filter((key) => key.startsWith(prefix)).sort();
  }

  /**
   * Rejects with a `StorageError`.
   * @param {string} key
   */
  get(key) {
    return this.#inTurn(`get ${key}`, () => this.#storage.get(key));
  }

  /**
   * Resolves with whether it is kept now.
   * @param {string} key
   * @param {string} value
   */
  set(key, value) {
    if (this.#isWiped) return Promise.resolve(false);
    return this.#told(this.#inTurn(`set ${key}`, () => this.#storage.set(key, value)));
  }

  /**
   * Resolves with whether it is gone now.
   * @param {string} key
   */
  remove(key) {
    return this.#told(this.#inTurn(`remove ${key}`, () => this.#storage.remove(key)));
  }

  /** Removes a user's keys, and stores nothing afterwards. Rejects with a `StorageError`. */
  async wipe(/** @type {string} */ userKey) {
    this.#isWiped = true;
    // Backwards, so that the cache's `rev` goes before its rows.
    for (const key of (await this.keys("")).reverse()) {
      if (isKeyOf(userKey, key)) await this.#inTurn(`remove ${key}`, () => this.#storage.remove(key));
    }
  }

  /** Resolves once everything asked so far is done. */
  async settled() {
    await this.#last;
  }

  /**
   * @template T
   * @param {string} what
   * @param {() => Promise<T>} operation
   * @returns {Promise<T>}
   */
  #inTurn(what, operation) {
    const result = this.#last.then(() => withinTime(operation)).catch((cause) => {
      throw new StorageError(what, cause);
    });
    this.#last = result.catch(() => {});
    return result;
  }

  /** @param {Promise<unknown>} result */
  async #told(result) {
    try {
      await result;
      return true;
    } catch (error) {
      this.#failed(/** @type {StorageError} */ (error));
      return false;
    }
  }
}

/**
 * @template T
 * @param {() => Promise<T>} operation
 * @returns {Promise<T>}
 */
export function withinTime(operation) {
  return new Promise((resolve, reject) => {
    const cancel = deadline(OPERATION_TIMEOUT_MS, () => reject(new Error("the storage timed out")));
    Promise.resolve()
      .then(operation)
      .then(resolve, reject)
      .finally(cancel);
  });
}
