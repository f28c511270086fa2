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
export function files({ store, maxBytes, stallMs }: FilesOptions): {
    attach: (core: import("../client/core.js").Core) => Promise<Files>;
};
export { memoryFiles } from "./blobs.js";
export { browserFiles } from "./browser.js";
export type FileStore = import("./types.js").FileStore;
export type FilesOptions = import("./types.js").FilesOptions;
export type NewFile = import("./types.js").NewFile;
export type OpenFile = import("./types.js").OpenFile;
export type Transfer = import("./types.js").Transfer;
export type Upload = import("./types.js").Upload;
import { Files } from "./files.js";
