// Where a client keeps what must outlive it: an asynchronous store of texts by key.

/**
 * Each operation is atomic, and durable once its promise is fulfilled. A client does one at a time.
 * @typedef {object} KeyValueStorage
 * @property {(key: string) => Promise<string | null | undefined>} get
 * @property {(key: string, value: string) => Promise<unknown>} set
 * @property {(key: string) => Promise<unknown>} remove
 * @property {() => Promise<readonly string[]>} keys all of them, others' too
 * @property {StorageExtension} [tertulia] internal: how `sqliteStorage` plugs in
 */

/**
 * @typedef {object} StorageExtension
 * @property {(userKey: string) => Promise<void>} prepare before anything of this user is read
 * @property {(core: import("../client/core.js").Core, userKey: string) => import("../sqlite/cache.js").SqliteCache} cache
 */

/** What of `localStorage` and `sessionStorage` is used.
 * @typedef {object} WebStorageLike
 * @property {number} length
 * @property {(index: number) => string | null} key
 * @property {(key: string) => string | null} getItem
 * @property {(key: string, value: string) => void} setItem
 * @property {(key: string) => void} removeItem
 */

/** What of React Native's AsyncStorage, and of its likes, is used.
 * @typedef {object} AsyncStorageLike
 * @property {(key: string) => Promise<string | null | undefined>} getItem
 * @property {(key: string, value: string) => Promise<unknown>} setItem
 * @property {(key: string) => Promise<unknown>} removeItem
 * @property {() => Promise<readonly string[]>} getAllKeys
 */

/**
 * Forgets everything with the process: for tests, and for bots that need no outbox.
 * @param {Map<string, string>} [entries] shared by those that shall have the same
 * @returns {KeyValueStorage}
 */
export function memoryStorage(entries = new Map()) {
  return {
    get: async (key) => entries.get(key) ?? null,
    set: async (key, value) => void entries.set(key, value),
    remove: async (key) => void entries.delete(key),
    keys: async () => [...entries.keys()],
  };
}

/**
 * @param {WebStorageLike} storage
 * @returns {KeyValueStorage}
 */
export function webStorage(storage) {
  return {
    get: async (key) => storage.getItem(key),
    set: async (key, value) => storage.setItem(key, value),
    remove: async (key) => storage.removeItem(key),
    keys: async () => {
      const keys = Array.from({ length: storage.length }, (_, index) => storage.key(index));
      return keys.filter((key) => key !== null);
    },
  };
}

/**
 * @param {AsyncStorageLike} storage
 * @returns {KeyValueStorage}
 */
export function asyncStorage(storage) {
  return {
    get: (key) => storage.getItem(key),
    set: (key, value) => storage.setItem(key, value),
    remove: (key) => storage.removeItem(key),
    keys: () => storage.getAllKeys(),
  };
}

/**
 * Whatever is given, as a storage.
 * @param {KeyValueStorage | AsyncStorageLike} given
 * @returns {KeyValueStorage}
 */
export function storageOf(given) {
  if ("getAllKeys" in given) return asyncStorage(given);
  if ("get" in given && "set" in given && "remove" in given && "keys" in given) return given;
  throw new TypeError("invalid storage: wrap localStorage in webStorage(), or pass an object with get, set, remove and keys");
}
