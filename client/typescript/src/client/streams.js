// Messages that are still being written. They are in memory only, until their message arrives or they expire.

import { asError } from "../errors.js";
import { unsentItem } from "../model/timeline.js";
import { patiently, report } from "./patience.js";
import { writeStream } from "./stream-writer.js";
import { Timers } from "./timers.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").StreamDelta} StreamDelta */
/** @typedef {Pick<StreamDelta, "conversation_id" | "sender_id" | "temp_id">} StreamName */

/** The most streams shown at once. Further ones appear only as finished messages. */
const STREAMS_MAX = 100;

const keyOf = (/** @type {StreamName} */ it) => JSON.stringify([it.conversation_id, it.sender_id, it.temp_id]);

export class Streams {
  #core;
  /** @type {Map<string, StreamDelta & { atMs: number }>} each with its whole text */
  #open = new Map();
  #timers = new Timers();
  /** @type {Set<Conversation>} */
  #loading = new Set();

  /** @param {import("./core.js").Core} core */
  constructor(core) {
    this.#core = core;
  }

  /**
   * What is being written, as items to draw after the timeline, or after the replies of `thread`.
   * @param {Conversation} conversation
   * @param {string} [thread]
   * @returns {import("../model/timeline.js").MessageItem[]}
   */
  in(conversation, thread) {
    const items = [...this.#open]
      .filter(
        ([, it]) => conversation.isMember && it.conversation_id === conversation.id && it.thread === thread && it.text,
      )
      .map(([key, { sender_id: sender, temp_id, text: content, atMs }]) => ({
        ...unsentItem({ temp_id, content, thread }, sender, atMs),
        key,
        mine: sender === this.#core.userId,
        isStreaming: true,
      }));
    this.#core.encryption?.reveal(conversation, items);
    return items;
  }

  /**
   * Shows a text to the members as it comes, and then sends it as a message. A text beyond 16 KiB goes on in further
   * messages; the result is the first. If `chunks` throws or the server refuses, it takes the unsent text back and rejects.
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
    const isItsMessage = (/** @type {StreamName} */ it) =>
      it.temp_id === delta.temp_id && it.sender_id === delta.sender_id;
    if (!conversation || delta.expires_in_ms === 0 || conversation.log.events.some(isItsMessage))
      return this.end(delta);
    const key = keyOf(delta);
    const { text: held = "", atMs = Date.now() } = this.#open.get(key) ?? {};
    const points = [...held];
    if (delta.offset > points.length) return void this.load(conversation);
    if (!this.#open.has(key) && this.#open.size >= STREAMS_MAX) return;
    const text = points.slice(0, delta.offset).join("") + delta.text;
    // A fetched list of streams may be older than the last delta, and must not shorten the text.
    this.#open.set(key, { ...delta, text: held.startsWith(text) ? held : text, atMs });
    this.#timers.set(key, delta.expires_in_ms, () => this.end(delta));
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

  /** Fetches the texts so far, if the conversation is shown. */
  async load(/** @type {Conversation | null} */ conversation) {
    const { connection, features, shown } = this.#core;
    if (!conversation?.exists || !conversation.isMember || conversation.follows || conversation !== shown) return;
    if (!features.hasAppRules || this.#loading.has(conversation)) return;
    this.#loading.add(conversation);
    const onReply = (/** @type {{ streams?: StreamDelta[] }} */ { streams }) =>
      streams?.forEach((it) => this.apply(it));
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
