// One message of an answer while it is written: its text and parts, and the requests that show them and keep the claim.

import { setTimeout as sleep } from "node:timers/promises";
import { acting, conversationPath } from "../api.js";
import { ConflictError, TertuliaError } from "../errors.js";
import { DELTA_FIELDS, LINE_END } from "./chunks.generated.js";

/** @import * as schemas from "../schemas.generated.js" */
/** @import { Chunk } from "./chunks.generated.js" */
/** @typedef {Omit<schemas.AnswerWrite, "claim" | "offset" | "text" | "parts_offset" | "parts">} Place */

const CONTENT_BYTES = 16 * 1024;
const PARTS_BYTES = 32 * 1024 - LINE_END.length - 1;
/** Text and parts as JSON strings. It leaves room for the other fields in a request of 64 KiB. */
const ENCODED_BYTES = 50 * 1024;
/** From this length on, a message ends with its line, for the clients that show each message apart. */
const NEARLY_FULL_BYTES = 14 * 1024;
const INTERVAL_MS = 50;
/** The response to a request is how a writer learns of a stop. */
const POLL_MS = 400;

/** A string that only grows, and how much of it the server has. */
class Growing {
  value = "";
  bytes = 0;
  sent = { units: 0, points: 0 };

  add(/** @type {string} */ more) {
    this.value += more;
    this.bytes += Buffer.byteLength(more);
  }

  get unsent() {
    return this.value.slice(this.sent.units);
  }

  confirm(/** @type {string} */ more) {
    this.sent = { units: this.sent.units + more.length, points: this.sent.points + [...more].length };
  }
}

export class OpenMessage {
  text = new Growing();
  parts = new Growing();
  /** @type {import("../types.js").Attachment[]} */
  attachments = [];
  #job;
  #encodedBytes = 0;
  /** The start of the last line, while a delta can extend it. */
  #openLine = "";
  #isClosed = false;
  #wake = () => {};

  /**
   * @param {import("./answer.js").Job} job
   * @param {Place} place
   */
  constructor(job, place) {
    this.#job = job;
    this.place = place;
  }

  /** Adds a chunk, and its text for `content`. Returns false if there is no room. */
  add(/** @type {Chunk} */ chunk, text = "") {
    const field = DELTA_FIELDS.get(chunk.type);
    const start = field ? `${JSON.stringify({ ...chunk, [field]: undefined }).slice(0, -1)},"${field}":"` : "";
    const rest = field ? JSON.stringify(chunk[field]).slice(1, -1) : `${JSON.stringify(chunk)}\n`;
    const parts = (start === this.#openLine ? "" : this.#lineEnd + start) + rest;
    const encodedBytes = this.#encodedBytes + Buffer.byteLength(JSON.stringify(text + parts)) - 2;
    if (text && this.text.bytes > NEARLY_FULL_BYTES && this.text.value.endsWith("\n")) return false;
    if (this.text.bytes + Buffer.byteLength(text) > CONTENT_BYTES) return false;
    if (this.parts.bytes + Buffer.byteLength(parts) > PARTS_BYTES || encodedBytes > ENCODED_BYTES) return false;
    this.text.add(text);
    this.parts.add(parts);
    [this.#openLine, this.#encodedBytes] = [start, encodedBytes];
    this.#wake();
    return true;
  }

  get #lineEnd() {
    return this.#openLine && `${LINE_END}\n`;
  }

  /** The fields of the message to commit. */
  get content() {
    const isVisible = /[^\p{White_Space}\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2800]/u.test(this.text.value);
    return {
      content: isVisible ? this.text.value : undefined,
      parts: this.parts.value + this.#lineEnd || undefined,
      attachments: this.attachments,
    };
  }

  /** @returns {Promise<schemas.WriterState>} */
  async flush(claim = false) {
    const { live, conversationId, options } = this.#job;
    const [text, parts] = [this.text.unsent, this.parts.unsent];
    const [offset, parts_offset] = [this.text.sent.points, this.parts.sent.points];
    try {
      const body = { ...this.place, claim, offset, text, parts_offset, parts };
      const path = `${conversationPath(conversationId)}/answers`;
      const { state } = await live.call("POST", path, acting(options.as_user), body);
      this.text.confirm(text);
      this.parts.confirm(parts);
      return state;
    } catch (error) {
      if (!(error instanceof ConflictError) || offset + parts_offset === 0) throw error;
      // The conversation has a new owner.
      this.text.sent = this.parts.sent = { units: 0, points: 0 };
      return this.flush();
    }
  }

  /**
   * Sends what is added until `close`. An outage only delays that; a refusal rejects.
   * @param {(state: schemas.WriterState) => void} onState
   */
  async show(onState) {
    for (;;) {
      if (!this.parts.unsent && !this.#isClosed) await this.#news();
      if (this.#isClosed) return;
      const interval = sleep(INTERVAL_MS);
      try {
        onState(await this.flush());
      } catch (error) {
        if (!(error instanceof TertuliaError && error.retryable)) throw error;
        await sleep(POLL_MS);
      }
      await interval;
    }
  }

  /** Resolves after the current burst of chunks, or when it is time to poll. */
  #news() {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, POLL_MS);
      this.#wake = () => {
        this.#wake = () => {};
        clearTimeout(timer);
        setImmediate(resolve);
      };
    });
  }

  close() {
    this.#isClosed = true;
    this.#wake();
  }
}
