// Messages that are still being written. They are in memory only, until their message arrives or they expire.

import { asError } from "../errors.js";
import { withDelta } from "../model/deltas.js";
import { unsentItem } from "../model/timeline.js";
import { patiently, report } from "./patience.js";
import { writeStream } from "./stream-writer.js";
import { Timers } from "./timers.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").StreamDelta} StreamDelta */
/** @typedef {Pick<StreamDelta, "conversation_id" | "sender_id" | "temp_id">} StreamName */
/**
 * An open stream with its whole text so far. An answer's stream stays after it has expired, and shows as interrupted.
 * @typedef {StreamDelta & { atMs: number, afterSeq: number, isExpired?: boolean }} Stream
 */

/** The most streams shown at once. Further ones appear only as finished messages. */
const STREAMS_MAX = 100;
/** The most deltas that are kept while the beginning of their streams is fetched. */
const EARLY_DELTAS_MAX = 200;

const keyOf = (/** @type {StreamName} */ it) => JSON.stringify([it.conversation_id, it.sender_id, it.temp_id]);

export class Streams {
  #core;
  /** @type {Map<string, Stream>} */
  #open = new Map();
  #timers = new Timers();
  /**
   * @type {Map<Conversation, StreamDelta[]>} conversations whose streams are being fetched, with the deltas that
   *   arrived meanwhile
   */
  #loading = new Map();
  /** @type {Map<string, number>} when the last delta arrived, by question id; only for recent questions */
  #lastDeltas = new Map();

  /** @param {import("./core.js").Core} core */
  constructor(core) {
    this.#core = core;
  }

  /**
   * The open streams, as items to draw after the timeline, or after the replies of `thread`.
   * @param {Conversation} conversation
   * @param {string} [thread]
   * @returns {import("../model/timeline.js").MessageItem[]}
   */
  in(conversation, thread) {
    const items = [...this.#open]
      .filter(([, it]) => conversation.isMember && it.conversation_id === conversation.id && it.thread === thread)
      .filter(([, it]) => (it.answer ? isAwaited(it, conversation) && !this.#isEarly(it) : it.text))
      .map(([key, { sender_id: sender, temp_id, text: content, atMs, markdown, answer, isExpired }]) => ({
        ...unsentItem({ temp_id, content, thread }, sender, atMs),
        ...(markdown && { isMarkdown: true }),
        ...(answer && { openAnswer: messageOf(answer, isExpired) }),
        key,
        mine: sender === this.#core.userId,
        isStreaming: true,
      }));
    this.#core.encryption?.reveal(conversation, items);
    return items;
  }

  /** The answers that are being written in a conversation and its threads. */
  answersIn(/** @type {string} */ conversationId) {
    return [...this.#open.values()]
      .filter((it) => it.conversation_id === conversationId && !this.#isEarly(it))
      .flatMap(({ sender_id, answer, isExpired }) => (answer ? { ...messageOf(answer, isExpired), sender_id } : []));
  }

  /**
   * Whether an answer's stream has arrived before any part of the message that it continues. Shown now, it would look
   * like another attempt.
   * @param {Stream} stream
   * @returns {boolean}
   */
  #isEarly({ conversation_id, sender_id, answer }) {
    if (answer?.after === undefined || answer.after >= answer.index) return false;
    const { question_id, after } = answer;
    const events = this.#core.conversations.get(conversation_id)?.log.events ?? [];
    const own = events.filter((it) => it.sender_id === sender_id);
    const stored = own.flatMap((it) => (it.reply_to === question_id && it.answer) || []);
    // A deleted message keeps only its `temp_id`.
    if (stored.some((it) => it.index >= after) || own.some((it) => it.temp_id === `answer:${question_id}:${after}`))
      return false;
    const open = [...this.#open.values()].filter(
      (it) => it.sender_id === sender_id && it.answer?.question_id === question_id && it.answer.index <= after,
    );
    const previous = open.find((it) => it.answer?.index === after);
    if (previous) return this.#isEarly(previous);
    // If neither the question nor an earlier message of the answer is loaded, the awaited message may lie before the
    // window.
    return stored.length + open.length > 0 || events.some((it) => it.id === question_id);
  }

  /**
   * Shows a text to the members as it comes, and then sends it as a message. A text beyond 16 KiB goes on in further
   * messages; the result is the first. If `chunks` throws or the server refuses, it cancels the stream and rejects.
   * @param {Conversation} conversation
   * @param {import("./stream-writer.js").Chunks} chunks
   * @param {import("./stream-writer.js").StreamOptions} [options]
   * @returns {Promise<import("./outbox.js").Outgoing>}
   */
  write(conversation, chunks, options = {}) {
    return writeStream(this.#core, conversation, chunks, options);
  }

  apply(/** @type {StreamDelta} */ delta) {
    const conversation = this.#core.conversations.get(delta.conversation_id);
    if (!conversation || delta.expires_in_ms === 0 || isStored(delta, conversation)) return this.end(delta);
    if (delta.answer) this.#recordDelta(delta.answer.question_id);
    const key = keyOf(delta);
    const held = this.#open.get(key);
    const stream = withDelta(held?.isExpired ? undefined : held, delta);
    if (!stream) {
      const early = this.#loading.get(conversation);
      if (early && early.length < EARLY_DELTAS_MAX) early.push(delta);
      return void this.load(conversation);
    }
    if (!held && this.#open.size >= STREAMS_MAX) return;
    this.#open.set(key, { ...stream, atMs: held?.atMs ?? Date.now(), afterSeq: conversation.log.knownSeq });
    this.#expire(key, delta.expires_in_ms);
  }

  #recordDelta(/** @type {string} */ questionId) {
    const [oldest] = this.#lastDeltas.set(questionId, Date.now()).keys();
    if (this.#lastDeltas.size > STREAMS_MAX) this.#lastDeltas.delete(oldest);
  }

  /** When an answer to the question last got a delta, by this device's clock; or 0. */
  lastDeltaAtMs(/** @type {string} */ questionId) {
    return this.#lastDeltas.get(questionId) ?? 0;
  }

  #expire(/** @type {string} */ key, /** @type {number} */ delayMs) {
    this.#timers.set(key, delayMs, () => {
      const stream = this.#open.get(key);
      if (!stream) return;
      if (!stream.answer || stream.conversation_id !== this.#core.shown?.id) return this.end(stream);
      // While the client is offline, missing deltas do not mean that the writer has stopped.
      if (!this.#core.connection.isOnline) return this.#expire(key, delayMs);
      stream.isExpired = true;
      this.#core.changed();
    });
  }

  /** Removes the expired answers to a question that is asked again. */
  dropExpired(/** @type {string} */ questionId) {
    for (const it of this.#open.values()) if (it.isExpired && it.answer?.question_id === questionId) this.end(it);
  }

  end(/** @type {StreamName} */ name) {
    if (this.#open.size === 0 || !this.#open.delete(keyOf(name))) return;
    this.#timers.clear(keyOf(name));
    this.#core.changed();
  }

  /** @param {string} [conversationId] all if left out */
  clear(conversationId) {
    for (const it of this.#open.values()) if (!conversationId || it.conversation_id === conversationId) this.end(it);
  }

  /** Fetches the texts so far, if the conversation is shown or has a view. */
  async load(/** @type {Conversation | null} */ conversation) {
    const { connection, shown } = this.#core;
    if (!conversation?.exists || !conversation.isMember || conversation.follows) return;
    if (conversation !== shown && conversation.viewers === 0) return;
    if (this.#loading.has(conversation)) return;
    this.#loading.set(conversation, []);
    const onReply = (/** @type {{ streams?: StreamDelta[] }} */ { streams = [] }) =>
      [...streams, ...(this.#loading.get(conversation) ?? [])].forEach((it) => this.apply(it));
    try {
      await patiently(() => connection.request("stream:list", { conversation_id: conversation.id }, onReply));
      this.#core.changed();
    } catch (error) {
      if (asError(error).code !== "not_found") report("stream:list", error);
    } finally {
      this.#loading.delete(conversation);
    }
  }
}

const isStored = (/** @type {StreamName} */ { sender_id, temp_id }, /** @type {Conversation} */ { log }) =>
  log.events.some((it) => it.temp_id === temp_id && it.sender_id === sender_id);

/** The message of an expired answer may be among the events that the window has skipped. */
const isAwaited = (/** @type {Stream} */ stream, /** @type {Conversation} */ conversation) =>
  !isStored(stream, conversation) && !(stream.isExpired && conversation.log.firstSeq > stream.afterSeq + 1);

/**
 * @param {NonNullable<StreamDelta["answer"]>} delta
 * @returns {import("../answers/merge.js").AnswerMessage}
 */
const messageOf = ({ question_id, index, after, parts }, isExpired = false) => ({
  reply_to: question_id,
  parts,
  answer: { index, after, status: isExpired ? "interrupted" : "continued" },
});
