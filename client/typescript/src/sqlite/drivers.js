// Adapters for the SQLite libraries. None is imported: the app opens the database, and closes it.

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
export function expoSqlite(db) {
  expectMethod(db, "getAllAsync", "expoSqlite");
  return {
    all: (sql, values) => db.getAllAsync(sql, values),
    run: (sql, values) => db.runAsync(sql, values),
    // Opening a file again gives another object for the same native connection.
    connection: db.databasePath ?? db,
  };
}

/**
 * For a database of `@op-engineering/op-sqlite`.
 * @param {{ execute(sql: string, values: Values): Promise<{ rows?: any[] }> }} db
 * @returns {SqliteDriver}
 */
export function opSqlite(db) {
  expectMethod(db, "execute", "opSqlite");
  // Some versions garble numbers beyond 32 bits on Intel simulators. The INTEGER columns convert them back.
  const safe = (/** @type {Values} */ values) =>
    values.map((value) => (typeof value === "number" && value !== (value | 0) ? String(value) : value));
  return {
    all: async (sql, values) => (await db.execute(sql, safe(values))).rows ?? [],
    run: (sql, values) => db.execute(sql, safe(values)),
    connection: db,
  };
}

/**
 * For a `Database` of `better-sqlite3`, or a `DatabaseSync` of `node:sqlite`.
 * @param {{ prepare(sql: string): { all(...values: any[]): any[], run(...values: any[]): unknown } }} db
 * @returns {SqliteDriver}
 */
export function nodeSqlite(db) {
  expectMethod(db, "prepare", "nodeSqlite");
  return {
    all: async (sql, values) => db.prepare(sql).all(...values),
    run: async (sql, values) => db.prepare(sql).run(...values),
    connection: db,
  };
}

function expectMethod(/** @type {any} */ db, /** @type {string} */ method, /** @type {string} */ adapter) {
  if (typeof db?.[method] === "function") return;
  throw new TypeError(`${adapter}() needs an open database with ${method}(): await it first, or use another adapter`);
}
