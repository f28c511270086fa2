// One message of an answer while it is written. Holds its text and parts, and streams them to the server. These
// requests also renew the writer's claim on the question.

import { setTimeout as sleep } from "node:timers/promises";
import { acting, conversationPath } from "../api.js";
import { ConflictError, TertuliaError } from "../errors.js";
import { DELTA_FIELDS, LINE_END } from "./chunks.generated.js";

/** @import * as schemas from "../schemas.generated.js" */
/** @typedef {{ type?: string, [field: string]: any }} Line a chunk, a patch, or something sealed */
/** @typedef {Omit<schemas.AnswerWrite, "claim" | "offset" | "text" | "parts_offset" | "parts">} Place */

const CONTENT_BYTES = 16 * 1024;
const PARTS_BYTES = 32 * 1024 - LINE_END.length - 1;
/** The limit for text and parts together, encoded as JSON. It leaves room for other fields in a 64 KiB request. */
const ENCODED_BYTES = 50 * 1024;
/** Above this size, a message ends at the next line break, because some clients show each message separately. */
const NEARLY_FULL_BYTES = 14 * 1024;
const INTERVAL_MS = 50;
/** Well within the 15 s after which the server ends a silent writer's claim. */
const INTERVAL_MS_MAX = 5000;
/** An idle writer polls this often, because it learns of a stop only from the response to a request. */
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
  add(/** @type {Line} */ chunk, text = "") {
    const field = DELTA_FIELDS.get(chunk.type ?? "");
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

  /**
   * @param {Pick<schemas.AnswerTurn, "read_seq">} [claim]
   * @returns {Promise<schemas.WriterState>}
   */
  async flush(claim) {
    const { live, conversationId, options, secrets } = this.#job;
    const [text, parts] = [this.text.unsent, this.parts.unsent];
    const [offset, parts_offset] = [this.text.sent.points, this.parts.sent.points];
    try {
      const turn = this.place.turn && { ...this.place.turn, ...claim };
      const body = { ...this.place, turn, claim: claim !== undefined, offset, text, parts_offset, parts };
      const path = `${conversationPath(conversationId)}/answers`;
      const { state, memory_secret } = await live.call("POST", path, acting(options.as_user), body);
      if (memory_secret && !secrets.includes(memory_secret)) secrets.splice(-1, 0, memory_secret);
      this.text.confirm(text);
      this.parts.confirm(parts);
      return state;
    } catch (error) {
      if (!(error instanceof ConflictError) || offset + parts_offset === 0) throw error;
      // The conversation has moved to a node that lacks the text so far, so send everything again.
      this.text.sent = this.parts.sent = { units: 0, points: 0 };
      return this.flush();
    }
  }

  /**
   * Streams added content to the server until `close`. Retries during an outage, and rejects on any other error.
   * @param {(state: schemas.WriterState) => void} onState
   */
  async show(onState) {
    for (;;) {
      if (!this.parts.unsent && !this.#isClosed) await this.#news();
      if (this.#isClosed) return;
      const intervalMs = Math.min(this.#job.options.deltaIntervalMs ?? INTERVAL_MS, INTERVAL_MS_MAX);
      const interval = sleep(intervalMs);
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
