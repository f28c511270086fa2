/**
 * Resolves with the new states of the conversations that lost events.
 * @param {Database} database
 * @param {number} user
 * @param {number} maxBytes
 */
export function evict(database: Database, user: number, maxBytes: number): Promise<Map<string, import("./stored-log.js").LogState>>;
export function makeRoom(database: Database): Promise<void>;
export type Database = import("./database.js").Database;
