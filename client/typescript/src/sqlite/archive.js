// Reads stored events that are not in memory. A read that fails resolves with `null`, and the caller asks the server.

import { timed } from "../model/disappear.js";
import { DecryptedTexts } from "./decrypted.js";
import { runAt } from "./runs.js";
import { search } from "./search.js";
import { floorOf } from "./writer.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("./stored-log.js").StoredLog} StoredLog */

const PAGE = 50;
const PAGE_MAX = 200;

const bounded = (/** @type {number} */ limit) => Math.max(1, Math.min(PAGE_MAX, Math.floor(limit) || PAGE));

export class Archive {
  #parts;

  /**
   * @param {{ core: import("../client/core.js").Core, database: import("./database.js").Database,
   *   writer: import("./writer.js").Writer, failed: (error: unknown) => void }} parts
   */
  constructor(parts) {
    this.#parts = parts;
    this.texts = new DecryptedTexts(parts);
  }

  /**
   * Whether the event before the window is probably stored. For an empty window: whether there are events to fill it.
   */
  continues(/** @type {Conversation} */ { id, log, isMember }) {
    const { core, writer } = this.#parts;
    const runs = writer.states.get(id)?.runs ?? [];
    if (!log.last && !(core.connection.isOnline && isMember)) return runs.length > 0;
    const seq = log.last ? log.firstSeq - 1 : log.knownSeq;
    return Boolean(runAt(runs, seq) ?? writer.unwritten.get(id)?.entries.has(seq));
  }

  /** The events just before the window, up to a gap; without a window, the newest. */
  async page(/** @type {Conversation} */ conversation, /** @type {number} */ limit) {
    const { firstSeq } = conversation.log;
    const page = await this.#read(conversation, async (log) => {
      const { runs } = log.state;
      const last = firstSeq ? firstSeq - 1 : runs[runs.length - 1]?.last;
      const run = runAt(runs, last);
      if (!run) return null;
      const first = Math.max(run.first, floorOf(conversation), last + 1 - bounded(limit));
      const entries = await log.where("seq BETWEEN ? AND ? ORDER BY seq", first, last);
      if (entries.length !== last + 1 - first) return null;
      const events = entries.map(({ event }) => event);
      for (const event of events) this.#parts.writer.seen.add(event);
      return { events, asOf: entries.map(({ asOf }) => Math.max(asOf, run.last)), last_seq: run.last };
    });
    if (page) await this.#parts.core.encryption?.preload?.(page.events);
    return page;
  }

  /** The events on both sides of one, up to a gap. */
  around(/** @type {Conversation} */ conversation, /** @type {number} */ seq) {
    return this.#read(conversation, async (log) => {
      const run = runAt(log.state.runs, seq);
      if (!run) return null;
      const range = [Math.max(run.first, seq - PAGE / 2), Math.min(run.last, seq + PAGE / 2)];
      return this.#visible(conversation, await log.where("seq BETWEEN ? AND ? ORDER BY seq", ...range));
    });
  }

  /**
   * A page as `thread:get` gives it. It is `incomplete` unless all events since the first message are stored.
   * @param {Conversation} conversation
   * @param {string} messageId
   * @param {{ after_seq?: number, before_seq?: number, limit?: number }} [range]
   */
  thread(conversation, messageId, { after_seq: after, before_seq: before = 2 ** 53, limit = PAGE } = {}) {
    return this.#read(conversation, async (log) => {
      const root = await log.where("id = ?", messageId);
      const seq = root[0]?.event.seq ?? conversation.log.events.find((it) => it.thread === messageId)?.thread_seq;
      if (!seq) return null;
      const [count, isForward] = [bounded(limit), after !== undefined];
      const replies = await log.where(
        `effect = 'reply' AND target = ? AND seq > ? AND seq < ? ORDER BY seq ${isForward ? "ASC" : "DESC"} LIMIT ?`,
        ...[seq, after ?? 0, before, count + 1],
      );
      const all = this.#visible(conversation, [...root, ...(isForward ? replies : replies.reverse())]);
      const found = all.filter((event) => event.seq > (after ?? 0) && event.seq < before);
      return {
        messages: isForward ? found.slice(0, count) : found.slice(-count),
        has_more: found.length > count,
        incomplete: (runAt(log.state.runs, seq)?.last ?? 0) < conversation.log.knownSeq,
      };
    });
  }

  /**
   * @param {string} text
   * @param {import("./search.js").SearchOptions} [options]
   */
  async search(text, options = {}) {
    const { core, database, writer, failed } = this.#parts;
    /** @type {Set<string>} conversations with unwritten changes, which may include deletions */
    let behind = new Set();
    await writer.write().catch((error) => {
      behind = new Set(writer.unwritten.keys());
      failed(error);
    });
    const isIndexed = (await core.encryption?.index?.()) ?? true;
    const { hits, ...rest } = await search(
      database,
      writer.user,
      text,
      { ...options, nowMs: this.#parts.core.clock.now() },
      this.texts.hasTable,
    );
    const incomplete = behind.size > 0 || !isIndexed;
    return { ...rest, hits: hits.filter((hit) => !behind.has(hit.conversation_id)), incomplete };
  }

  /**
   * @template T
   * @param {Conversation} conversation
   * @param {(log: StoredLog) => Promise<T>} work
   */
  async #read({ id, isDeleted }, work) {
    const { writer, failed } = this.#parts;
    if (writer.isClosed || isDeleted) return null;
    try {
      // Write only if there are new events, so that reading still works on a full disk.
      if (writer.unwritten.get(id)?.entries.size) await writer.write([id]);
      return await writer.read(id, work);
    } catch (error) {
      failed(error);
      return null;
    }
  }

  #visible(/** @type {Conversation} */ conversation, /** @type {import("./event-rows.js").Entry[]} */ entries) {
    const reader = this.#parts.writer.readerOf(conversation);
    return entries.flatMap(({ event }) => (event.seq < floorOf(conversation) ? [] : timed(event, reader)));
  }
}
