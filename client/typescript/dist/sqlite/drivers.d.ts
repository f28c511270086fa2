/** @typedef {(string | number | null)[]} Values */
/**
 * One connection. Each call is one statement with `?` parameters, and calls never overlap.
 * @typedef {object} SqliteDriver
 * @property {(sql: string, values: Values) => Promise<any[]>} all resolves with the rows, as objects
 * @property {(sql: string, values: Values) => Promise<unknown>} run
 * @property {unknown} [connection] equal for drivers that share a connection, so that they take turns
 */
/**
 * For a database of `expo-sqlite`, on phones and on the web.
 * @param {{ databasePath?: string, getAllAsync(sql: string, values: Values): Promise<any[]>,
 *   runAsync(sql: string, values: Values): Promise<unknown> }} db
 * @returns {SqliteDriver}
 */
export function expoSqlite(db: {
    databasePath?: string;
    getAllAsync(sql: string, values: Values): Promise<any[]>;
    runAsync(sql: string, values: Values): Promise<unknown>;
}): SqliteDriver;
/**
 * For a database of `@op-engineering/op-sqlite`.
 * @param {{ execute(sql: string, values: Values): Promise<{ rows?: any[] }> }} db
 * @returns {SqliteDriver}
 */
export function opSqlite(db: {
    execute(sql: string, values: Values): Promise<{
        rows?: any[];
    }>;
}): SqliteDriver;
/**
 * For a `Database` of `better-sqlite3`, or a `DatabaseSync` of `node:sqlite`.
 * @param {{ prepare(sql: string): { all(...values: any[]): any[], run(...values: any[]): unknown } }} db
 * @returns {SqliteDriver}
 */
export function nodeSqlite(db: {
    prepare(sql: string): {
        all(...values: any[]): any[];
        run(...values: any[]): unknown;
    };
}): SqliteDriver;
export type Values = (string | number | null)[];
/**
 * One connection. Each call is one statement with `?` parameters, and calls never overlap.
 */
export type SqliteDriver = {
    /**
     * resolves with the rows, as objects
     */
    all: (sql: string, values: Values) => Promise<any[]>;
    run: (sql: string, values: Values) => Promise<unknown>;
    /**
     * equal for drivers that share a connection, so that they take turns
     */
    connection?: unknown;
};
