/**
 * @param {import("./types.js").FileStore} store
 * @param {import("./types.js").Upload} upload
 */
export function eraseLocation(store: import("./types.js").FileStore, { id, content_type }: import("./types.js").Upload): Promise<void>;
