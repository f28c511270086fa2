/** Rewrites the file, unless it is large or was rewritten within `intervalMs`. On a full disk it does nothing. */
export function vacuum(database: import("./database.js").Database, intervalMs?: number): Promise<void>;
