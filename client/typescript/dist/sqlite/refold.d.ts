/** If it cannot write, as on a full disk, the search uses the older words, and the next one continues. */
export function refold(database: import("./database.js").Database): Promise<void>;
