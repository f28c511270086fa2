/** @typedef {import("./database.js").Database} Database */
/** @typedef {import("../storage/storage.js").KeyValueStorage} KeyValueStorage */
/**
 * Rejects if the outbox cannot be moved: new messages must not overtake it.
 * @param {Database} database
 * @param {KeyValueStorage} previous
 * @param {string} userKey
 */
export function takeOver(database: Database, previous: KeyValueStorage, userKey: string): Promise<void>;
export function removeTaken(database: Database, previous: KeyValueStorage): Promise<void>;
export type Database = import("./database.js").Database;
export type KeyValueStorage = import("../storage/storage.js").KeyValueStorage;
