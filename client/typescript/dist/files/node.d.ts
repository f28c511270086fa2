/**
 * A source is a path, a `file:` URL, a `Blob` or bytes. URIs are `file:` URLs.
 * @param {string} directory created when it is first needed
 * @returns {import("./types.js").FileStore}
 */
export function nodeFiles(directory: string): import("./types.js").FileStore;
