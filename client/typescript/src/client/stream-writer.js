// Writes a streamed message. Its deltas are best effort; the message itself goes through the outbox.

import { cutToBytes, monotonicMs, utf8Bytes } from "../environment.js";
import { asError, failure } from "../errors.js";
import { newUlid } from "../model/ids.js";
import { retryDelayMs, sleep } from "./patience.js";

/** @typedef {import("./core.js").Core} Core */
/** @typedef {{ thread?: string, tempId?: string, ifLastMessageNo?: number }} StreamOptions */
/** @typedef {Iterable<string | null | undefined> | AsyncIterable<string | null | undefined>} Chunks */
/** @typedef {{ text: string, isOver: boolean, refusal?: Error }} Writing */

const INTERVAL_MS = 100;
const RETRY_MS = 1_000;
/** The server drops a stream after 15 s without a delta. */
const KEEP_ALIVE_MS = 5_000;
/** A source that is silent for this long may hang, so its stream is left to expire. */
const SILENCE_MAX_MS = 120_000;
const TEXT_BYTES_MAX = 16_384;
/** The most messages that one stream can fill. It stops a source that never ends. */
const MESSAGES_MAX = 64;
const FENCE = "```";

/**
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Chunks} chunks
 * @param {StreamOptions} options
 */
export async function writeStream(core, conversation, chunks, options) {
  core.plaintext.checkWrite(conversation, "stream:append", {});
  let part = openPart(core, conversation, options);
  const items = [];
  try {
    for await (const chunk of chunks) {
      if (part.writing.refusal) throw part.writing.refusal;
      if (typeof (chunk ?? "") !== "string") throw new TypeError(`a chunk must be a string, not ${typeof chunk}`);
      let text = part.writing.text + (chunk ?? "");
      while (utf8Bytes(text) > TEXT_BYTES_MAX) {
        const [head, rest] = split(text);
        const last = await part.commit(head);
        // Wait for the previous message, so that the rest is not sent if that one is refused.
        while (last.state === "pending" && core.connection.isOnline && core.outbox.items.includes(last))
          await sleep(INTERVAL_MS);
        if (last.reason) throw failure(last.reason.code, last.reason.message);
        if (items.push(last) === MESSAGES_MAX)
          throw failure("too_large", `the text needs more than ${MESSAGES_MAX} messages`);
        text = rest;
        part = openPart(core, conversation, { thread: options.thread });
      }
      part.writing.text = text;
    }
    if (items.length === 0 || part.writing.text.trim()) items.push(await part.commit(part.writing.text));
    else await part.cancel();
    return items[0];
  } catch (error) {
    await part.cancel();
    throw error;
  }
}

/** Cuts a text that is too long, at a break near the limit if there is one. A block of code is closed and opened again. */
function split(/** @type {string} */ text) {
  const start = cutToBytes(text, TEXT_BYTES_MAX - FENCE.length - 1);
  const gap = ["\n\n", "\n", " "].find((it) => start.lastIndexOf(it) > start.length * 0.75) ?? "";
  const end = start.lastIndexOf(gap);
  const [head, rest] = [text.slice(0, end), text.slice(end + gap.length)];
  const fences = head.match(/^```[\w+#-]{0,32}$/gm) ?? [];
  return fences.length % 2 ? [`${head}\n${FENCE}`, `${fences.at(-1)}\n${rest}`] : [head, rest];
}

/**
 * Starts the stream of one message.
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {StreamOptions} options
 */
function openPart(core, conversation, { thread, ifLastMessageNo, tempId = newUlid(Date.now(), core.random) }) {
  const name = { conversation_id: conversation.id, temp_id: tempId };
  const mayShow = () => conversation.exists && !core.plaintext.isEncrypted(conversation.id);
  /** @type {Writing} */
  const writing = { text: "", isOver: false };
  const fields = { ...name, thread, if_last_message_no: ifLastMessageNo };
  const showing = sendDeltas(core, conversation, fields, writing, mayShow);
  const end = () => ((writing.isOver = true), showing);
  let isCancelled = false;

  async function cancel() {
    await end();
    if (!isCancelled) core.connection.request("stream:cancel", name).catch(() => {});
    isCancelled = true;
  }

  async function commit(/** @type {string} */ content) {
    await end();
    const item = await core.send(conversation, { content, thread }, { tempId, ifLastMessageNo });
    const unsubscribe = core.emitter.on("change", () => {
      if (item.state === "pending" && core.outbox.items.includes(item)) return;
      unsubscribe();
      if (item.state === "failed") void cancel();
    });
    return item;
  }

  return { writing, cancel, commit };
}

/**
 * Sends one delta at a time, each with all text that was written since the last.
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {object} fields
 * @param {Writing} writing
 * @param {() => boolean} mayShow
 */
async function sendDeltas({ connection, plaintext }, conversation, fields, writing, mayShow) {
  let [sent, sentAtMs, grewAtMs, retryAtMs, refusals] = ["", 0, 0, 0, 0];
  for (; !writing.isOver && !writing.refusal && !connection.isStopped; await sleep(INTERVAL_MS)) {
    const nowMs = monotonicMs();
    // A chunk may end in the middle of a character.
    const text = writing.text.slice(sent.length).replace(/[\ud800-\udbff]$/, "");
    const keepsAlive = sent && nowMs - sentAtMs >= KEEP_ALIVE_MS && nowMs - grewAtMs < SILENCE_MAX_MS;
    if (!(text || keepsAlive) || nowMs < retryAtMs || !mayShow()) continue;
    try {
      await plaintext.checkSend(conversation, "stream:append", {});
      await connection.request("stream:append", { ...fields, offset: [...sent].length, text });
      sent += text;
      sentAtMs = nowMs;
      refusals = 0;
      if (text) grewAtMs = nowMs;
    } catch (thrown) {
      const error = asError(thrown);
      if (error.code === "conflict" && sent) sent = "";
      else if (error.retryable || error.code === "limit_reached")
        retryAtMs = monotonicMs() + retryDelayMs({ retryAfterMs: error.retryAfterMs ?? RETRY_MS }, refusals++);
      else writing.refusal = error;
    }
  }
}
