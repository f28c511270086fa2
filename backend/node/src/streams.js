// Shows a message while it is written.

import { ConflictError, ForbiddenError, NotFoundError, TertuliaError, UnauthorizedError } from "./errors.js";

/** @typedef {Iterable<string | null | undefined> | AsyncIterable<string | null | undefined>} Chunks */
/** @typedef {import("./schemas.generated.js").StreamDelta} Stream */

const CONTENT_BYTES = 16 * 1024;
const INTERVAL_MS = 200;
const KEEP_ALIVE_MS = 5000;
/** The stream of an iterator that hangs is left to expire. */
const LONGEST_PAUSE_MS = 120_000;
const REFUSALS = [ConflictError, ForbiddenError, NotFoundError, UnauthorizedError];

/** Reads chunks, and meanwhile appends what is new. */
export class StreamWriter {
  #append;
  #text = "";
  #sent = "";
  #readAt = Date.now();
  #sentAt = Date.now();
  #hasFailed = false;
  /** @type {Promise<void> | undefined} */
  #flushing;
  /** @type {unknown} */
  #refusal;

  /** @param {(offset: number, text: string) => Promise<unknown>} append */
  constructor(append) {
    this.#append = append;
  }

  /** Returns the whole text. Throws early if its message would be refused. */
  async write(/** @type {Chunks} */ chunks) {
    await this.#flush();
    const timer = setInterval(() => this.#tick(), INTERVAL_MS);
    try {
      for await (const chunk of chunks) {
        if (this.#refusal) throw this.#refusal;
        if (typeof (chunk ?? "") !== "string") throw new TypeError(`a chunk must be a string, not ${typeof chunk}`);
        this.#text += chunk ?? "";
        this.#readAt = Date.now();
        if (Buffer.byteLength(this.#text) > CONTENT_BYTES) {
          throw new RangeError(`a message can have at most ${CONTENT_BYTES} bytes`);
        }
      }
    } finally {
      clearInterval(timer);
      await this.#flushing;
    }
    return this.#text;
  }

  /** A chunk may end inside a surrogate pair. */
  get #whole() {
    return this.#text.replace(/[\ud800-\udbff]$/, "");
  }

  #tick() {
    const isDue = Date.now() - this.#sentAt >= KEEP_ALIVE_MS && Date.now() - this.#readAt < LONGEST_PAUSE_MS;
    const hasNews = this.#whole !== this.#sent && !this.#hasFailed;
    if (this.#refusal || !(isDue || hasNews)) return;
    this.#flushing ??= this.#flush()
      .catch((error) => void (this.#refusal = error))
      .finally(() => (this.#flushing = undefined));
  }

  /** @returns {Promise<void>} */
  async #flush() {
    const text = this.#whole;
    this.#sentAt = Date.now();
    try {
      await this.#append([...this.#sent].length, text.slice(this.#sent.length));
      this.#sent = text;
      this.#hasFailed = false;
    } catch (error) {
      // At offset 0 no text can be missing, so a conflict means that `if_last_message_no` has failed.
      if (error instanceof ConflictError && this.#sent) {
        this.#sent = "";
        return this.#flush();
      }
      if (!(error instanceof TertuliaError) || REFUSALS.some((refusal) => error instanceof refusal)) throw error;
      // The message can still be sent without its deltas.
      this.#hasFailed = true;
    }
  }
}
