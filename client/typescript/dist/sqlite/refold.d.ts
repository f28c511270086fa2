/** If writing fails, as on a full disk, this search uses the old words and the next one resumes the work. */
export function refold(database: import("./database.js").Database): Promise<void>;
