// `tertulia-client/files`: files in the outbox, and a cache of the files of messages.

import { Files } from "./files.js";

export { memoryFiles } from "./blobs.js";
export { browserFiles } from "./browser.js";

/** @typedef {import("./types.js").FileStore} FileStore */
/** @typedef {import("./types.js").FilesOptions} FilesOptions */
/** @typedef {import("./types.js").NewFile} NewFile */
/** @typedef {import("./types.js").OpenFile} OpenFile */
/** @typedef {import("./types.js").Transfer} Transfer */
/** @typedef {import("./types.js").Upload} Upload */

/**
 * The value of the client's option `files`.
 * @param {FilesOptions} options
 */
export function files({ store, maxBytes = 200_000_000, stallMs = 30_000 }) {
  if (typeof store?.keep !== "function") throw new TypeError("`store` must be a file store, such as browserFiles()");
  if (!(maxBytes >= 0)) throw new TypeError(`\`maxBytes\` must be a number of bytes, not ${maxBytes}`);
  if (!(stallMs > 0 && stallMs <= 3_600_000)) throw new TypeError(`\`stallMs\` must be 1 to 3600000, not ${stallMs}`);
  return {
    attach: (/** @type {import("../client/core.js").Core} */ core) => Files.open(core, { store, maxBytes, stallMs }),
  };
}
