/** @typedef {import("./drivers.js").SqliteDriver} SqliteDriver */
/** @typedef {import("../storage/storage.js").KeyValueStorage} KeyValueStorage */
/**
 * @typedef {object} SqliteOptions
 * @property {number} [maxBytes] of each user's messages; the oldest go first. 200 MB if left out
 * @property {KeyValueStorage | import("../storage/storage.js").AsyncStorageLike} [previous] the storage that the app used
 *   before. A user's outbox, drafts and cache are moved from there
 */
/**
 * @param {SqliteDriver} driver
 * @param {SqliteOptions} [options]
 * @returns {KeyValueStorage}
 */
export function sqliteStorage(driver: SqliteDriver, { maxBytes, previous }?: SqliteOptions): KeyValueStorage;
export type SqliteDriver = import("./drivers.js").SqliteDriver;
export type KeyValueStorage = import("../storage/storage.js").KeyValueStorage;
export type SqliteOptions = {
    /**
     * of each user's messages; the oldest go first. 200 MB if left out
     */
    maxBytes?: number | undefined;
    /**
     * the storage that the app used
     * before. A user's outbox, drafts and cache are moved from there
     */
    previous?: import("../storage/storage.js").KeyValueStorage | import("../storage/storage.js").AsyncStorageLike | undefined;
};
export { expoSqlite, nodeSqlite, opSqlite } from "./drivers.js";
