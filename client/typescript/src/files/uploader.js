// Uploads the files of an outbox item: announce, PUT, complete. The result of each step is stored before the next, so
// a restart repeats one step at most, and a message that is sent again names the same files.

import { fullJitterMs } from "../client/patience.js";
import { encrypted } from "../client/plaintext.js";
import { CommandError, asError, failure, lost } from "../errors.js";
import { checkFile, refusedFile } from "./media-types.js";
import { setAside } from "./refused.js";
import { SEALED } from "./sealed.js";
import { Semaphore, newController, pause, watched } from "./transfer.js";

/** @typedef {import("../client/core.js").Core} Core */
/** @typedef {import("../client/outbox.js").Outgoing} Outgoing */
/** @typedef {import("./types.js").Upload} Upload */
/**
 * @typedef {object} Job the upload of one file
 * @property {Outgoing} item
 * @property {Upload} upload
 * @property {import("./transfer.js").Cancellation} signal
 * @property {number} failures
 * @property {{ url: string, headers: Record<string, string> }} [target] the upload URL, which is reused because
 *   announcements have a daily limit
 */

const UPLOADS_AT_ONCE = 3;
/** The most failures of one file while the router is reachable. Then its message fails, and later ones are sent. */
const FAILURES_MAX = 8;
const RATE_LIMIT_WAIT_MAX_MS = 60_000;
const PROGRESS_STEPS = 50;

const isSealed = (/** @type {Outgoing} */ { uploads = [] }) => uploads.every((it) => it.sealed);

/** The object to upload: the encrypted copy if there is one. */
const objectOf = (/** @type {Upload} */ upload) => (upload.sealed ? { ...SEALED, ...upload.sealed } : upload);

/** The command's data with the uploaded files. Descriptions of encrypted files may be sent only inside ciphertext. */
function withAttachments(/** @type {Outgoing} */ { data, uploads = [] }) {
  const [attachments, files] = [[...(data.attachments ?? [])], [...(data.files ?? [])]];
  for (const { attachment, sealed, width, height, duration_ms, placeholder, waveform, thumbnail_of } of uploads) {
    if (!attachment) continue;
    const measures = !sealed && { width, height, duration_ms };
    attachments.push({ ...attachment, ...measures, placeholder, waveform, thumbnail_of });
    if (sealed) files.push({ ...sealed.described, attachment_key: attachment.key });
  }
  return { ...data, attachments, ...(files.length > 0 && { files, encrypts: /** @type {const} */ (true) }) };
}

export class Uploader {
  #core;
  #options;
  #slots = new Semaphore(UPLOADS_AT_ONCE);
  /** @type {Map<Outgoing, import("./transfer.js").Controller>} */
  #running = new Map();

  /**
   * @param {Core} core
   * @param {Required<import("./types.js").FilesOptions>} options
   */
  constructor(core, options) {
    this.#core = core;
    this.#options = options;
  }

  /** Aborts the uploads that were cancelled or may no longer run. */
  review() {
    const { background, connection, outbox } = this.#core;
    for (const [item, controller] of this.#running) {
      const isWanted = (!connection.isStopped || background.allowsUploads) && outbox.items.includes(item);
      if (!isWanted || this.#wouldReveal(item)) controller.abort();
    }
  }

  #wouldReveal(/** @type {Outgoing} */ item) {
    return !isSealed(item) && this.#core.plaintext.isEncrypted(item.conversationId);
  }

  /** Resolves with the command's data. Rejects with `lost` if the upload should resume on the next connection. */
  async upload(/** @type {Outgoing} */ item) {
    const controller = newController();
    const { signal } = controller;
    this.#running.set(item, controller);
    this.review();
    try {
      const conversation = this.#core.conversations.ensure(item.conversationId);
      if (!isSealed(item)) await this.#core.plaintext.check(conversation);
      for (let upload; (upload = item.uploads?.find((it) => !it.attachment));) {
        try {
          await this.#persist({ item, upload, signal, failures: 0 });
        } catch (error) {
          if (!(await setAside(this.#core, item, upload.id, asError(error)))) throw error;
        }
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.#running.delete(item);
    }
    if (this.#wouldReveal(item)) throw encrypted();
    if (signal.aborted && this.#core.outbox.items.includes(item)) throw lost();
    this.#core.background.uploaded();
    return withAttachments(item);
  }

  async #persist(/** @type {Job} */ job) {
    for (;;) {
      try {
        return await this.#slots.run(job.signal, () => this.#attempt(job));
      } catch (thrown) {
        this.#change(job, { progress: 0 });
        const { code, message, retryable, retryAfterMs = 0 } = asError(thrown);
        if (job.signal.aborted || (retryable === false && code !== "signed_out")) throw thrown;
        if (retryAfterMs > RATE_LIMIT_WAIT_MAX_MS) throw failure("rate_limited", message);
        // Without a network this rejects, and the message waits instead of failing.
        await this.#core.connection.request("ping");
        if (!(code === "rate_limited" && retryAfterMs) && ++job.failures >= FAILURES_MAX) {
          throw failure("upload_failed", `${job.upload.name} could not be uploaded: ${message}`);
        }
        await pause(retryAfterMs + fullJitterMs(job.failures), job.signal);
      }
    }
  }

  async #attempt(/** @type {Job} */ job) {
    // The bytes may have arrived although their response did not.
    let attachment = await this.#complete(job);
    if (!attachment) {
      await this.#put(job);
      attachment = await this.#complete(job);
      delete job.target;
    }
    if (!attachment) throw new Error("the server did not accept the uploaded file");
    this.#change(job, { attachment, progress: 1 });
    await this.#save(job);
  }

  /** @returns {Promise<import("../protocol.js").Attachment | null>} `null` if the bytes are missing or the ticket has expired */
  async #complete(/** @type {Job} */ { upload, signal }) {
    const [{ announced }, { name }] = [upload, objectOf(upload)];
    if (!announced) return null;
    const path = `/v1/attachments/${announced.attachment_id}/complete`;
    try {
      return await this.#core.rest.request("POST", path, { filename: name, ticket: announced.ticket }, signal);
    } catch (error) {
      if (error instanceof CommandError && ["not_found", "bad_request"].includes(error.code)) return null;
      throw error;
    }
  }

  async #put(/** @type {Job} */ job) {
    const { store, stallMs } = this.#options;
    const { id, size_bytes } = objectOf(job.upload);
    if (!(await store.uri(id))) throw failure("file_missing", `${job.upload.name} is no longer on this device`);
    const target = (job.target ??= await this.#announce(job));
    const progress = (/** @type {number} */ bytes) => {
      const share = Math.floor(Math.min(1, bytes / size_bytes) * PROGRESS_STEPS) / PROGRESS_STEPS;
      if (share > job.upload.progress) this.#change(job, { progress: share });
    };
    // On a slow link, the system's buffers hide progress for a long time.
    const limits = { stallMs: stallMs * 2 ** Math.min(job.failures, 2), signal: job.signal, progress };
    const status = await watched(limits, (transfer) => store.upload(id, { ...target, ...transfer }));
    if (status >= 200 && status < 300) return;
    if (status < 500) delete job.target;
    throw new Error(`the bucket answered ${status}`);
  }

  async #announce(/** @type {Job} */ job) {
    const { name: filename, content_type, size_bytes } = objectOf(job.upload);
    const file = { filename, content_type, size_bytes };
    checkFile(this.#core.features.uploads, { name: filename, content_type, size: size_bytes });
    const offer = await this.#core.rest.request("POST", "/v1/attachments", file, job.signal).catch((error) => {
      // The server uses `bad_request` for both a wrong type and a wrong size, and names the field in its message.
      const field = error.code === "bad_request" && /`(content_type|size_bytes)`/.exec(error.message)?.[1];
      throw field
        ? refusedFile(field === "size_bytes" ? "too_large" : "file_type", `${filename}: ${error.message}`)
        : error;
    });
    this.#change(job, { announced: { attachment_id: offer.attachment_id, ticket: offer.ticket } });
    await this.#save(job);
    // Browsers and phones set this header themselves.
    delete offer.headers["content-length"];
    return { url: offer.upload_url, headers: offer.headers };
  }

  async #save(/** @type {Job} */ { item }) {
    await this.#core.outbox.update(item);
    this.review();
  }

  #change(/** @type {Job} */ job, /** @type {Partial<Upload>} */ change) {
    const { item, upload } = job;
    item.uploads = item.uploads?.map((it) => (it.id === upload.id ? (job.upload = { ...it, ...change }) : it));
    this.#core.changed();
  }
}
