// Files that are attached to a message that is being written. They go on uploading while another conversation is open.

import { refusalText } from "../words/refusals.js";

/** The protocol's limit for one message. */
export const FILES_MAX = 10;

/** An encrypted file has `described`. @typedef {Attachment & { described?: object }} Uploaded */
/**
 * @typedef {object} Uploader
 * @property {(...file: Parameters<import("./files.js").Files["upload"]>) => Promise<Uploaded>} upload
 * @property {() => boolean} [isEncrypted]
 */

export class Upload {
  /** From 0 to 1. */
  progress = 0;
  /** @type {Uploaded | null} once it is done */
  attachment = null;
  /** Why it failed, for people. */
  failure = "";
  key = String(Math.random());
  abort = new AbortController();

  constructor(/** @type {File} */ file) {
    this.file = file;
    this.previewUrl = file.type.startsWith("image/") ? URL.createObjectURL(file) : null;
  }
}

/**
 * A message that the user has sent, and whose files are not all uploaded.
 * @typedef {{ text: string, send: (files: Content) => void, failed: () => void }} Waiting
 */

/** The files of one composer. */
export class Tray {
  #files;
  /** @type {Upload[]} */
  uploads = [];
  /** @type {Waiting | null} */
  waiting = null;
  /** Set by the view that shows it. */
  changed = () => {};

  constructor(/** @type {Uploader} */ files) {
    this.#files = files;
  }

  get hasFailure() {
    return this.uploads.some((upload) => upload.failure);
  }

  /** Returns whether all of them had room. */
  add(/** @type {File[]} */ files) {
    const room = FILES_MAX - this.uploads.length;
    for (const file of files.slice(0, room)) {
      const upload = new Upload(file);
      this.uploads.push(upload);
      this.start(upload);
    }
    return files.length <= room;
  }

  /** Also after a failure. */
  async start(/** @type {Upload} */ upload) {
    const update = (/** @type {Partial<Upload>} */ change) => {
      Object.assign(upload, change);
      this.changed();
    };
    update({ progress: 0, failure: "", attachment: null });
    try {
      const options = {
        signal: upload.abort.signal,
        progress: (/** @type {number} */ progress) => update({ progress }),
      };
      update({ attachment: await this.#files.upload(upload.file, options), progress: 1 });
    } catch (error) {
      update({ failure: /** @type {Error} */ (error).message });
      if (this.uploads.includes(upload)) this.waiting?.failed();
    }
    this.#sendIfDone();
  }

  /** The files go with this message: at once, or when they are uploaded, whatever is open then. */
  sendWith(/** @type {Waiting} */ message) {
    this.waiting = message;
    this.#sendIfDone();
    this.changed();
  }

  /** Returns the message that waited for it. That is not sent: its text may speak of the file. */
  remove(/** @type {Upload} */ upload) {
    const { waiting } = this;
    this.waiting = null;
    upload.abort.abort();
    if (upload.previewUrl) URL.revokeObjectURL(upload.previewUrl);
    this.uploads = this.uploads.filter((it) => it !== upload);
    this.changed();
    return waiting;
  }

  #sendIfDone() {
    const done = this.uploads.flatMap(({ attachment }) => attachment ?? []);
    if (!this.waiting || done.length < this.uploads.length) return;
    // Encryption may have begun since a file was uploaded.
    const plain = this.#files.isEncrypted?.() && this.uploads.find((it) => !it.attachment?.described);
    if (plain) return void this.start(plain);
    const files = done.flatMap(({ described }) => described ?? []);
    const attachments = done.map(({ described: _, ...attachment }) => attachment);
    this.waiting.send({ attachments, ...(files.length > 0 && { files }) });
    for (const upload of this.uploads) this.remove(upload);
  }
}

export class Uploads {
  #files;
  #client;
  #encryption;
  /** @type {Map<string, Tray>} */
  #trays = new Map();

  /**
   * @param {Pick<import("./files.js").Files, "upload">} files
   * @param {Client} client
   * @param {App["encryption"]} [encryption]
   */
  constructor(files, client, encryption) {
    this.#encryption = encryption;
    this.#files = files;
    this.#client = client;
  }

  /** Whether closing the page would lose files. */
  get hasFiles() {
    return [...this.#trays.values()].some((tray) => tray.uploads.length > 0);
  }

  /**
   * The tray of a conversation or a thread, until `release`.
   * @param {Conversation} conversation
   * @param {string} [thread]
   */
  trayOf(conversation, thread = "") {
    const id = conversation.id + thread;
    const tray =
      this.#trays.get(id) ??
      new Tray({
        upload: (...file) => this.#upload(conversation, ...file),
        isEncrypted: () => this.#client.isEncrypted(conversation),
      });
    this.#trays.set(id, tray);
    return tray;
  }

  /** Cancels the files of a conversation and of its threads, whose trays' ids begin with its own. */
  forget(/** @type {string} */ conversationId) {
    for (const [id, tray] of this.#trays)
      if (id.startsWith(conversationId)) tray.uploads.forEach((it) => tray.remove(it));
  }

  /**
   * Its composer is closed. A tray with files waits for the next one.
   * @param {Conversation} conversation
   * @param {string} [thread]
   */
  release(conversation, thread = "") {
    const tray = this.trayOf(conversation, thread);
    tray.changed = () => {};
    if (tray.uploads.length === 0) this.#trays.delete(conversation.id + thread);
  }

  /**
   * Files are uploaded before their message is sent, so a plain upload must stop in an encrypted conversation.
   * @param {Conversation} conversation
   * @param {File} file
   * @param {{ signal?: AbortSignal, progress?: (fraction: number) => void }} [options]
   */
  async #upload(conversation, file, { signal, progress } = {}) {
    const client = this.#client;
    if (this.#encryption && client.isEncrypted(conversation))
      return this.#encryption.upload(this.#files, file, { signal, progress });
    const abort = new AbortController();
    signal?.addEventListener("abort", () => abort.abort());
    const unsubscribe = client.on("change", () => client.isEncrypted(conversation) && abort.abort());
    try {
      await client.checkPlaintext(conversation).catch((error) => Promise.reject(new Error(refusalText(error))));
      const attachment = await this.#files.upload(file, { signal: abort.signal, progress });
      abort.signal.throwIfAborted();
      return attachment;
    } finally {
      unsubscribe();
    }
  }
}
