/** Whether the tables exist. Throws if they are of a later version. */
export function hasTables(sql: import("./database.js").Sql): Promise<boolean>;
export function createTables(sql: import("./database.js").Sql): Promise<void>;
