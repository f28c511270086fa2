// Erases the coordinates in the client's copy of a file. The user's own file is never changed.

import { locationPatches } from "../location/index.js";

const MAY_HAVE_LOCATION = /^(image|video|audio)\/|^application\/octet-stream$/;

/**
 * @param {import("./types.js").FileStore} store
 * @param {import("./types.js").Upload} upload
 */
export async function eraseLocation(store, { id, content_type }) {
  if (store.edit) {
    await store.edit(id, async (file) => {
      for (const { offset, bytes } of await locationPatches(file)) await file.write(offset, bytes);
    });
  } else if (store.read) {
    const stored = await store.read(id);
    const read = (/** @type {number} */ at, /** @type {number} */ length) => stored.subarray(at, at + length);
    const patches = await locationPatches({ size: stored.length, read });
    if (patches.length === 0) return;
    // A store may return the very bytes that the app gave it.
    const copy = new Uint8Array(stored);
    for (const { offset, bytes } of patches) copy.set(bytes, offset);
    await store.keep(id, copy, content_type);
  } else if (MAY_HAVE_LOCATION.test(content_type)) {
    throw new Error("to erase a location, the file store needs `edit` or `read`: add one, or pass `keepLocation`");
  }
}
