/** Keeps files across reloads. A source is a `File`, a `Blob`, bytes, or a `blob:` or `data:` URL. */
export function browserFiles(databaseName?: string): import("./types.js").FileStore;
