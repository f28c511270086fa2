// Files that are attached to a message that is being written. They go on uploading while another conversation is open.

/** The protocol's limit for one message. */
export const FILES_MAX = 10;

export class Upload {
  /** From 0 to 1. */
  progress = 0;
  /** @type {Attachment | null} once it is done */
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

/** The files of one composer. */
export class Tray {
  #files;
  /** @type {Upload[]} */
  uploads = [];
  /** Set by the view that shows it. */
  changed = () => {};

  constructor(/** @type {Pick<import("./files.js").Files, "upload">} */ files) {
    this.#files = files;
  }

  get isUploading() {
    return this.uploads.some((upload) => !upload.attachment && !upload.failure);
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
    update({ progress: 0, failure: "" });
    try {
      const options = {
        signal: upload.abort.signal,
        progress: (/** @type {number} */ progress) => update({ progress }),
      };
      update({ attachment: await this.#files.upload(upload.file, options), progress: 1 });
    } catch (error) {
      update({ failure: /** @type {Error} */ (error).message });
    }
  }

  remove(/** @type {Upload} */ upload) {
    upload.abort.abort();
    if (upload.previewUrl) URL.revokeObjectURL(upload.previewUrl);
    this.uploads = this.uploads.filter((it) => it !== upload);
    this.changed();
  }

  /** What is uploaded. */
  get attachments() {
    return this.uploads.flatMap(({ attachment }) => attachment ?? []);
  }

  clear() {
    for (const upload of this.uploads) this.remove(upload);
  }
}

export class Uploads {
  #files;
  /** @type {Map<string, Tray>} */
  #trays = new Map();

  constructor(/** @type {import("./files.js").Files} */ files) {
    this.#files = files;
  }

  /** The tray of a conversation or a thread, until `release`. */
  trayOf(/** @type {string} */ id) {
    const tray = this.#trays.get(id) ?? new Tray(this.#files);
    this.#trays.set(id, tray);
    return tray;
  }

  /** Its composer is closed. A tray with files waits for the next one. */
  release(/** @type {string} */ id) {
    const tray = this.trayOf(id);
    tray.changed = () => {};
    if (tray.uploads.length === 0) this.#trays.delete(id);
  }
}
