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
export function memoryStorage(entries?: Map<string, string>): KeyValueStorage;
/**
 * @param {WebStorageLike} storage
 * @returns {KeyValueStorage}
 */
export function webStorage(storage: WebStorageLike): KeyValueStorage;
/**
 * @param {AsyncStorageLike} storage
 * @returns {KeyValueStorage}
 */
export function asyncStorage(storage: AsyncStorageLike): KeyValueStorage;
/**
 * Whatever is given, as a storage.
 * @param {KeyValueStorage | AsyncStorageLike} given
 * @returns {KeyValueStorage}
 */
export function storageOf(given: KeyValueStorage | AsyncStorageLike): KeyValueStorage;
/**
 * Each operation is atomic, and durable once its promise is fulfilled. A client does one at a time.
 */
export type KeyValueStorage = {
    get: (key: string) => Promise<string | null | undefined>;
    set: (key: string, value: string) => Promise<unknown>;
    remove: (key: string) => Promise<unknown>;
    /**
     * all of them, others' too
     */
    keys: () => Promise<readonly string[]>;
    /**
     * internal: how `sqliteStorage` plugs in
     */
    tertulia?: StorageExtension | undefined;
};
export type StorageExtension = {
    /**
     * before anything of this user is read
     */
    prepare: (userKey: string) => Promise<void>;
    cache: (core: import("../client/core.js").Core, userKey: string) => import("../sqlite/cache.js").SqliteCache;
};
/**
 * What of `localStorage` and `sessionStorage` is used.
 */
export type WebStorageLike = {
    length: number;
    key: (index: number) => string | null;
    getItem: (key: string) => string | null;
    setItem: (key: string, value: string) => void;
    removeItem: (key: string) => void;
};
/**
 * What of React Native's AsyncStorage, and of its likes, is used.
 */
export type AsyncStorageLike = {
    getItem: (key: string) => Promise<string | null | undefined>;
    setItem: (key: string, value: string) => Promise<unknown>;
    removeItem: (key: string) => Promise<unknown>;
    getAllKeys: () => Promise<readonly string[]>;
};
