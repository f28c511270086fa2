// Combines uploads, downloads and the file cache for one client.

import { StorageError } from "../errors.js";
import { FileCache } from "./cache.js";
import { ageMsOf, prefixOf } from "./describe.js";
import { Downloads } from "./downloads.js";
import { checkFile } from "./media-types.js";
import { COPY_TIMEOUT_MS, OutgoingFiles } from "./outgoing.js";
import { watched } from "./transfer.js";
import { Uploader } from "./uploader.js";

/** @typedef {import("../client/core.js").Core} Core */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {Required<import("./types.js").FilesOptions>} Options */
/**
 * @typedef {Pick<Files, "check" | "uri" | "peek" | "link" | "usedBytes" | "clearCache">} ClientFiles the methods that
 *   are public to apps
 */

const STORE_TIMEOUT_MS = 10_000;

export class Files {
  #core;
  #store;
  #cache;
  #downloads;

  /** A file store that fails does not keep the client from opening. */
  static async open(/** @type {Core} */ core, /** @type {Options} */ options) {
    const files = new Files(core, options);
    await files.#bounded(() => files.#load());
    return files;
  }

  constructor(/** @type {Core} */ core, /** @type {Options} */ options) {
    this.#core = core;
    this.#store = options.store;
    this.#cache = new FileCache(core, options);
    this.#downloads = new Downloads(core, options, this.#cache);
    this.outgoing = new OutgoingFiles(core, options.store, this.#cache);
    this.uploader = new Uploader(core, options);
    core.emitter.on("acked", (item, event) => this.outgoing.sent(item, event));
    core.emitter.on("change", () => {
      this.uploader.review();
      this.#followOutbox();
      this.#cache.review();
    });
  }

  /**
   * Throws a `CommandError` with a `detail` if the server would refuse the file. The rules are those of the last
   * connection.
   * @param {{ name: string, content_type?: string, size?: number }} file
   */
  check(file) {
    checkFile(this.#core.features.uploads, file);
  }

  /**
   * A local URI of a message's file, which is downloaded if it is not cached. A link if the file cannot be cached.
   * @param {Event} message
   * @param {number} index among its attachments
   * @param {{ signal?: import("./transfer.js").Cancellation }} [options]
   */
  uri(message, index, { signal } = {}) {
    // Move just-sent files into the cache first, so that they need no download.
    this.#followOutbox();
    return this.#downloads.uri(message, index, signal);
  }

  /** The local URI, if the file was sent or shown since the client was opened. */
  peek(/** @type {Event} */ message, /** @type {number} */ index) {
    const entry = this.#cache.get(message, message.attachments?.[index]?.key ?? "");
    if (entry) this.#cache.used(entry);
    return entry?.uri ?? null;
  }

  /** A link that is valid for about a minute or more, for a player that streams. */
  link(/** @type {Event} */ message, /** @type {number} */ index) {
    return this.#downloads.link(message, index);
  }

  /** The size of the cache. */
  get usedBytes() {
    return this.#cache.usedBytes;
  }

  /** Empties the cache. Unsent files stay. */
  clearCache() {
    return this.#cache.clear();
  }

  /** Resolves once the cache's index is stored. */
  settled() {
    return this.#bounded(() => this.#cache.settled());
  }

  /**
   * Removes all of the user's files, and caches no new ones. Rejects with a `StorageError` if one cannot be removed.
   */
  async wipe() {
    this.#cache.isWiped = true;
    try {
      await this.#cache.clear();
      await Promise.all((await this.#names()).map((name) => this.#store.remove(name)));
    } catch (error) {
      throw new StorageError("remove the files", error);
    }
  }

  #followOutbox() {
    this.outgoing.review().catch((error) => this.#failed(error));
  }

  async #load() {
    const names = await this.#names();
    await this.#cache.load(new Set(names));
    this.#cache.review();
    await this.outgoing.review();
    // Skip recent files, which another window may be about to queue.
    await this.outgoing.removeUnused(names.filter((name) => ageMsOf(name) > COPY_TIMEOUT_MS));
  }

  async #names() {
    const prefix = prefixOf(this.#core);
    return (await this.#store.list()).filter((name) => name.startsWith(prefix));
  }

  #bounded(/** @type {() => Promise<void>} */ work) {
    return watched({ stallMs: STORE_TIMEOUT_MS }, work).catch((error) => this.#failed(error));
  }

  #failed(/** @type {unknown} */ error) {
    this.#core.emitter.emit("storage", new StorageError("the file store", error));
  }
}
