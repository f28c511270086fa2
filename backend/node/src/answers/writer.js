// Writes one run of a model into as many messages as it needs.

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { ConflictError, TertuliaError } from "../errors.js";
import { DELTA_FIELDS } from "./chunks.generated.js";
import { OpenMessage } from "./open-message.js";
import { tempIdOf } from "./plan.js";

/** @import * as schemas from "../schemas.generated.js" */
/** @import { Chunk } from "./chunks.generated.js" */

/** A model that never ends must not fill the conversation. */
const MESSAGES_MAX = 64;
/** A larger chunk goes into a file. This size fits into an empty message, however much of it JSON escapes. */
const CHUNK_BYTES = 24 * 1024;
/** What stays in `parts` of such a chunk. */
const STUB_FIELDS = ["id", "toolCallId", "toolName", "dynamic", "approvalId", "transient", "preliminary"];
/** A delta is cut into pieces of this many code points, so that it can span messages. */
const DELTA_PIECE = /.{1,1000}/gsu;
const CLAIM_TIMEOUT_MS = 15_000;
const COMMIT_TIMEOUT_MS = 120_000;
const RETRY_MS = 500;

export class AnswerWriter {
  /** Whether the server has ended the answer, or another writer has it. */
  #isLost = false;
  #isFinished = false;
  #job;
  #abort;
  #message;
  #firstIndex;
  /** What goes before the next text: half of a surrogate pair, or the gap between two blocks. */
  #pendingText = "";

  /**
   * @param {import("./answer.js").Job} job
   * @param {import("./plan.js").Plan} plan
   * @param {(error?: unknown) => void} abort ends the run, as stopped unless there is an error
   */
  constructor(job, { question, index, askedAtMs, kept }, abort) {
    this.#job = job;
    this.#abort = abort;
    this.#firstIndex = index;
    const place = { question_id: question.id, index, after: kept.at(-1)?.answer.index, asked_at_ms: askedAtMs };
    this.#message = new OpenMessage(job, { ...place, thread: question.thread, writer: randomUUID() });
  }

  /** Whether this writer has got the question. If so, `finish` must follow. */
  async claim() {
    if ((await retrying(CLAIM_TIMEOUT_MS, () => this.#message.flush(true))) === "taken") return false;
    this.#show(this.#message);
    return true;
  }

  #show(/** @type {OpenMessage} */ message) {
    const onState = (/** @type {schemas.WriterState} */ state) => {
      if (this.#isFinished) return;
      // An earlier message is taken by this writer's own commit.
      if (state === "taken" && message === this.#message) this.#isLost = true;
      if (state === "stopping" || this.#isLost) this.#abort();
    };
    message.show(onState).catch(this.#abort);
  }

  async write(/** @type {Chunk} */ chunk) {
    const field = DELTA_FIELDS.get(chunk.type);
    if (chunk.type === "text-start" && this.#message.text.value) this.#pendingText = "\n\n";
    if (field) {
      for (const piece of chunk[field].match(DELTA_PIECE) ?? [""])
        await this.#add({ ...chunk, [field]: piece }, chunk.type === "text-delta" ? this.#textOf(piece) : "");
    } else if (chunk.type === "file" && /^data:[^,]*;base64,/.test(chunk.url)) {
      const { url, ...rest } = chunk;
      const filename = chunk.filename ?? `file.${chunk.mediaType.split(/[/+;]/)[1]}`;
      await this.#addFile(rest, Buffer.from(url.slice(url.indexOf(",") + 1), "base64"), filename, chunk.mediaType);
    } else {
      const json = Buffer.from(JSON.stringify(chunk));
      if (json.length <= CHUNK_BYTES) return this.#add(chunk);
      const stub = Object.fromEntries(STUB_FIELDS.map((name) => [name, chunk[name]]));
      await this.#addFile({ type: chunk.type, ...stub }, json, "part.json", "application/json");
    }
  }

  #textOf(/** @type {string} */ delta) {
    const text = this.#pendingText + delta;
    this.#pendingText = /[\ud800-\udbff]$/.exec(text)?.[0] ?? "";
    return text.slice(0, text.length - this.#pendingText.length).replace(/\p{Cs}/gu, "\ufffd");
  }

  async #add(/** @type {Chunk} */ chunk, text = "") {
    if (this.#message.add(chunk, text)) return;
    await this.#continue();
    if (!this.#message.add(chunk, text)) throw new RangeError(`a chunk of the type ${chunk.type} is too large`);
  }

  /**
   * Readers can fetch only the files of stored messages, so a file ends its message.
   * @param {Chunk} stub
   * @param {Uint8Array} data
   * @param {string} filename
   * @param {string} content_type
   */
  async #addFile(stub, data, filename, content_type) {
    const { chat, options } = this.#job;
    const file = await chat.upload(data, { filename, content_type, as_user: options.as_user }).catch((cause) => {
      const what = `a ${stub.type} chunk of ${data.length} bytes could not be stored as a file (${cause.message})`;
      throw new Error(`${what}: check the bucket and the key's scopes, or shorten it with a filter`, { cause });
    });
    await this.#add({ ...stub, attachment: 0 });
    this.#message.attachments = [file];
    await this.#continue();
  }

  /** Opens the next message first, so that a writer that dies in between still leaves an interrupted one. */
  async #continue() {
    const [full, { place }] = [this.#message, this.#message];
    if (place.index + 1 - this.#firstIndex >= MESSAGES_MAX)
      throw new RangeError(`an answer can fill at most ${MESSAGES_MAX} messages`);
    const next = new OpenMessage(this.#job, { ...place, index: place.index + 1, after: place.index });
    await retrying(COMMIT_TIMEOUT_MS, () => next.flush());
    this.#show((this.#message = next));
    if (!(await this.#commit(full, { status: "continued" }))) this.#abort();
  }

  /**
   * Commits the last message. Resolves with `null` if the answer is lost to this writer.
   * @param {Pick<schemas.AnswerInfo, "status" | "approvals">} ending
   */
  async finish(ending) {
    this.#isFinished = true;
    if (!this.#isLost) return this.#commit(this.#message, ending);
    this.#message.close();
    return null;
  }

  /**
   * @param {OpenMessage} message
   * @param {Pick<schemas.AnswerInfo, "status" | "approvals">} ending
   */
  async #commit(message, ending) {
    const { chat, conversationId: conversation_id, options } = this.#job;
    const { question_id: reply_to, index, after, asked_at_ms, thread } = message.place;
    const target = { conversation_id, as_user: options.as_user, temp_id: tempIdOf(reply_to, index), reply_to, thread };
    // The whole answer causes one notification.
    const silent = ending.status === "continued";
    const content = { ...message.content, silent, markdown: true, answer: { index, after, asked_at_ms, ...ending } };
    try {
      return await retrying(COMMIT_TIMEOUT_MS, () => chat.send({ ...target, ...content }));
    } catch (error) {
      if (error instanceof ConflictError) return null;
      throw error;
    } finally {
      message.close();
    }
  }
}

/**
 * @template T
 * @param {number} timeoutMs
 * @param {() => Promise<T>} attempt
 */
async function retrying(timeoutMs, attempt) {
  for (const endMs = performance.now() + timeoutMs; ; await sleep(RETRY_MS)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof TertuliaError && error.retryable) || performance.now() > endMs) throw error;
    }
  }
}
