// The copies of unsent files. A copy is made before its message enters the outbox. When the message leaves the outbox,
// the copy moves to the cache if the message was sent, and is removed otherwise.

import { encrypted } from "../client/plaintext.js";
import { CommandError, OutboxFull, asError, failure } from "../errors.js";
import { userKey } from "../model/ids.js";
import { describe, storeName } from "./describe.js";
import { eraseLocation } from "./location.js";
import { checkFile } from "./media-types.js";
import { cipherOf, copiesOf, seal } from "./sealed.js";
import { cancelled, watched } from "./transfer.js";

/** @typedef {import("../client/outbox.js").Outgoing} Outgoing */
/** @typedef {import("./types.js").NewFile} NewFile */
/** @typedef {import("./types.js").Upload} Upload */

const FILES_MAX = 10;
export const COPY_TIMEOUT_MS = 120_000;

export class OutgoingFiles {
  #core;
  #store;
  #cache;
  /** @type {Map<string, Promise<unknown>>} by conversation: the last send that waits for copies */
  #copying = new Map();
  /** @type {Set<Outgoing>} */
  #tracked = new Set();

  /**
   * @param {import("../client/core.js").Core} core
   * @param {import("./types.js").FileStore} store
   * @param {import("./cache.js").FileCache} cache
   */
  constructor(core, store, cache) {
    this.#core = core;
    this.#store = store;
    this.#cache = cache;
  }

  get isCopying() {
    return this.#copying.size > 0;
  }

  /** Resolves once the messages that wait for copies are in the outbox, or refused. */
  async queued() {
    await Promise.all(this.#copying.values());
  }

  /**
   * Calls `add` once the files are copied. A text waits for earlier copies, so that it cannot overtake them.
   * @param {string} id of the conversation
   * @param {import("../protocol.js").NewMessage} content
   * @param {NewFile[]} files
   * @param {(uploads?: Upload[], content?: object) => Promise<Outgoing>} add gets the content if it has changed
   * @returns {Promise<Outgoing>}
   */
  queue(id, content, files, add) {
    const earlier = this.#copying.get(id);
    const hasFiles = files.length > 0 || typeof content.link?.picture === "object";
    if (!earlier && !hasFiles) return add();
    const queued = Promise.resolve(earlier).then(() => (hasFiles ? this.#addWith(id, content, files, add) : add()));
    const done = () => {
      if (this.#copying.get(id) === last) this.#copying.delete(id);
      this.#core.changed();
    };
    const last = queued.then(done, done);
    this.#copying.set(id, last);
    return queued;
  }

  /** @type {OutgoingFiles["queue"]} */
  async #addWith(id, content, files, add) {
    const first = content.attachments?.length ?? 0;
    const count = first + files.length;
    if (count > FILES_MAX) throw failure("bad_request", `a message can have ${FILES_MAX} files, not ${count}`);
    const isSealed = this.#core.plaintext.isEncrypted(id) && Boolean(cipherOf(this.#core, this.#store));
    const maySend = () => content.ciphertext === undefined && (isSealed || !this.#core.plaintext.isEncrypted(id));
    const check = () => {
      if (!maySend()) throw encrypted();
      if (this.#core.outbox.isFull) throw new OutboxFull();
      if (this.#cache.isWiped) throw cancelled();
    };
    if (files.length > 0) check();
    for (const file of files) checkFile(this.#core.features.uploads, file);
    /** @type {Upload[]} */
    const uploads = [];
    /** Adds a thumbnail or a card's picture, unless it cannot be sent. Resolves with its index. */
    const decorate = async (/** @type {NewFile} */ picture, /** @type {Partial<Upload>} */ fields = {}) => {
      const hasRoom = first + uploads.length < FILES_MAX;
      const upload = maySend() && hasRoom && (await this.#copy(picture, isSealed).catch(() => null));
      return upload ? first + uploads.push({ ...upload, ...fields }) - 1 : undefined;
    };
    try {
      for (const file of files) uploads.push(await this.#copy(file, isSealed));
      for (const [index, { thumbnail }] of files.entries()) {
        if (thumbnail) await decorate(thumbnail, { thumbnail_of: first + index });
      }
      const { link } = content;
      if (link?.picture && typeof link.picture === "object") {
        content = { ...content, link: { ...link, picture: await decorate(link.picture) } };
      }
      if (uploads.length === 0) return await add(undefined, content);
      check();
      // An empty `files` makes the encryption handle the message even if it has no text.
      return await add(uploads, isSealed ? { files: [], ...content } : content);
    } catch (error) {
      await Promise.all(uploads.flatMap(copiesOf).map((name) => this.#cache.removeFile(name)));
      throw error;
    }
  }

  /** @returns {Promise<Upload>} */
  async #copy(/** @type {NewFile} */ file, /** @type {boolean} */ isSealed) {
    const details = describe(file);
    const rules = this.#core.features.uploads;
    checkFile(rules, file);
    const id = storeName(this.#core, details.name);
    /** @type {Upload} */
    const upload = { ...details, id, size_bytes: 0, uri: null, progress: 0 };
    const unreadable = (/** @type {unknown} */ error) =>
      Promise.reject(failure("file_unreadable", `${details.name} could not be copied: ${asError(error).message}`));
    const notErased = (/** @type {unknown} */ error) => {
      const refusal = error instanceof CommandError ? error : failure("location_not_erased", asError(error).message);
      throw Object.assign(refusal, { fileName: details.name });
    };
    try {
      const keep = async () => this.#store.keep(id, file.source, details.content_type);
      const size = await watched({ stallMs: COPY_TIMEOUT_MS }, keep).catch(unreadable);
      if (!(size > 0))
        throw Object.assign(failure("empty_file", `${details.name} is empty`), { fileName: details.name });
      checkFile(rules, { ...details, size });
      upload.size_bytes = size;
      const erase = () => eraseLocation(this.#store, upload);
      if (file.keepLocation !== true) await watched({ stallMs: COPY_TIMEOUT_MS }, erase).catch(notErased);
      if (isSealed) await seal(this.#core, this.#store, upload);
      return { ...upload, uri: await this.#store.uri(id).catch(unreadable) };
    } catch (error) {
      for (const name of copiesOf(upload)) await this.#cache.removeFile(name);
      throw error;
    }
  }

  /** Reconciles the copies with the outbox, which other windows change too. */
  review() {
    const { conversations, outbox, userId } = this.#core;
    const before = this.#tracked;
    this.#tracked = new Set(outbox.items.filter((it) => it.uploads));
    const work = [...this.#tracked].filter((it) => !before.has(it)).map((it) => this.#findUris(it));
    for (const item of before) {
      if (this.#tracked.has(item)) continue;
      const events = conversations.get(item.conversationId)?.log.events;
      const event = events?.findLast((it) => it.temp_id === item.data.temp_id && it.sender_id === userId);
      if (event) this.sent(item, event);
      work.push(this.removeUnused(item.uploads?.flatMap(copiesOf) ?? []));
    }
    return Promise.all(work);
  }

  sent(/** @type {Outgoing} */ { data, uploads = [] }, /** @type {import("../protocol.js").Event} */ event) {
    uploads.forEach((upload, index) => {
      const file = event.attachments?.[(data.attachments?.length ?? 0) + index];
      // Compare keys only for an edited message: if another window uploaded the file, this one does not know its key.
      if (file && (!event.edited_at_ms || file.key === upload.attachment?.key)) this.#cache.adopt(event, file, upload);
    });
  }

  /** Removes those of these files that neither the cache nor any window's outbox needs. */
  async removeUnused(/** @type {string[]} */ names) {
    const { outbox, store, userId } = this.#core;
    const isUnused = (/** @type {string} */ name) =>
      !this.#cache.hasFile(name) && !outbox.items.some((item) => item.uploads?.flatMap(copiesOf).includes(name));
    if (!names.some(isUnused)) return;
    const keys = await store.keys(`tertulia.outbox.${userKey(userId)}.`);
    const unknown = keys.filter((key) => !outbox.items.some((item) => item.key === key));
    const stored = (await Promise.all(unknown.map((key) => store.get(key)))).join();
    for (const name of names) if (isUnused(name) && !stored.includes(name)) await this.#cache.removeFile(name);
  }

  /** URIs are not stored: iOS moves an app's folders, and a blob URL ends with its page. */
  async #findUris(/** @type {Outgoing} */ item) {
    for (const { id } of item.uploads?.filter((it) => !it.uri) ?? []) {
      const uri = await this.#store.uri(id);
      item.uploads = item.uploads?.map((it) => (it.id === id ? { ...it, uri } : it));
      this.#core.changed();
    }
  }
}
