// Writes a streamed message. Its deltas are best effort; the message itself goes through the outbox.

import { monotonicMs, utf8Bytes } from "../environment.js";
import { CommandError, asError } from "../errors.js";
import { newUlid } from "../model/ids.js";
import { sleep } from "./patience.js";

/** @typedef {import("./core.js").Core} Core */
/** @typedef {{ thread?: string, tempId?: string, ifLastMessageNo?: number }} StreamOptions */
/** @typedef {{ text: string, isOver: boolean, refusal?: Error }} Writing */

const INTERVAL_MS = 100;
const RETRY_MS = 1_000;
/** The server drops a stream after 15 s without a delta. */
const KEEP_ALIVE_MS = 5_000;
/** A source that is silent for so long may hang, so its text is left to expire. */
const SILENCE_MAX_MS = 120_000;
const TEXT_BYTES_MAX = 16_384;

/**
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {AsyncIterable<string>} chunks
 * @param {StreamOptions} options
 */
export async function writeStream(core, conversation, chunks, options) {
  const { thread, ifLastMessageNo, tempId = newUlid(Date.now(), core.random) } = options;
  const name = { conversation_id: conversation.id, temp_id: tempId };
  core.plaintext.checkWrite(conversation, "stream:append", {});
  const mayShow = () =>
    core.features.hasAppRules && conversation.exists && !core.plaintext.isEncrypted(conversation.id);
  const cancel = () => core.features.hasAppRules && core.connection.request("stream:cancel", name).catch(() => {});
  /** @type {Writing} */
  const writing = { text: "", isOver: false };
  const showing = sendDeltas(
    core,
    conversation,
    { ...name, thread, if_last_message_no: ifLastMessageNo },
    writing,
    mayShow,
  );
  try {
    for await (const chunk of chunks) {
      if (writing.refusal) throw writing.refusal;
      writing.text += chunk;
      if (utf8Bytes(writing.text) <= TEXT_BYTES_MAX) continue;
      throw new CommandError({
        code: "too_large",
        message: `the text has more than ${TEXT_BYTES_MAX} bytes`,
        retryable: false,
      });
    }
    writing.isOver = true;
    await showing;
    const item = await core.send(conversation, { content: writing.text, thread }, { tempId, ifLastMessageNo });
    const end = core.emitter.on("change", () => {
      if (item.state === "pending" && core.outbox.items.includes(item)) return;
      end();
      if (item.state === "failed") cancel();
    });
    return item;
  } catch (error) {
    writing.isOver = true;
    await showing;
    cancel();
    throw error;
  }
}

/**
 * One delta at a time, each with all that was written since the last.
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {object} fields
 * @param {Writing} writing
 * @param {() => boolean} mayShow
 */
async function sendDeltas({ connection, plaintext }, conversation, fields, writing, mayShow) {
  let [sent, sentAtMs, grewAtMs, retryAtMs] = ["", 0, 0, 0];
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
      if (text) grewAtMs = nowMs;
    } catch (thrown) {
      const error = asError(thrown);
      if (error.code === "conflict" && sent) sent = "";
      else if (error.retryable || error.code === "limit_reached")
        retryAtMs = monotonicMs() + (error.retryAfterMs ?? RETRY_MS);
      else writing.refusal = error;
    }
  }
}
