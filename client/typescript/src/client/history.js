// Fetches events: the newest for the list, a screenful for what is shown, earlier ones on demand, and what is missing
// between what is held and what is known to be there.

import { asError } from "../errors.js";
import { isCountUncertain } from "../model/summary.js";
import { isShown } from "../model/timeline.js";
import { PageSize } from "./page-size.js";
import { patiently, report, sleep } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */

/**
 * @typedef {object} HistoryParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {(conversation: Conversation, events: Event[]) => void} absorb events that became the newest of a window
 * @property {(conversation: Conversation, events: Event[]) => void} arrived the same, where they came after what was held
 * @property {() => void} changed
 * @property {import("../sqlite/archive.js").Archive} [archive]
 * @property {(conversation: Conversation) => boolean} isShown whether somebody looks at it
 * @property {(conversation: Conversation) => boolean} [isListed] whether its row needs events for its preview; all do if left out
 * @property {(conversation: Conversation) => boolean} [isCounted] whether its unread count should be exact by now
 */

const PAGE = 50;
const REPAIR_PAGE = 200;
/** Pushes that overtook each other settle in this time; asking sooner would fetch what is under way. */
const REPAIR_DELAY_MS = 120;
const FETCHES_AT_ONCE = 4;
const PREVIEWS_AT_ONCE = 60;
/** Between later previews: most of the user's rate limit is left to the app. */
const PREVIEW_PAUSE_MS = 25;
/** How many events `loadUntil` adds to a window. */
const REACH_MAX = 2_000;
/** Enough to find a message among reactions. */
const PREVIEW_PAGE = 10;
/** A hole as small as this is filled without anybody looking: what is held stays whole. Else it begins anew. */
const IDLE_HOLE_MAX = 200;

/** Whether its row has all that a list shows. After its last message may come a line: a group's change, or a new timer. */
function isPreviewed(/** @type {Conversation} */ { summary, isGroup, log, settingsSeq }) {
  if (summary?.lastSeq !== log.knownSeq) return false;
  const { message } = summary;
  return message ? isShown(message) && message.seq >= (isGroup ? log.knownSeq : settingsSeq) : !isGroup;
}

export class History {
  #parts;
  /** @type {(() => Promise<void>)[]} */
  #fetches = [];
  #fetching = 0;
  /** @type {Set<Conversation>} */
  #unpreviewed = new Set();
  /** @type {WeakMap<Conversation, Promise<void>>} */
  #older = new WeakMap();
  #size;

  /** @param {HistoryParts} parts */
  constructor(parts) {
    this.#parts = parts;
    this.#size = new PageSize(parts.connection);
  }

  /**
   * Reads again the polls whose events have lost their content, as by an erasure. The totals in other votes included those.
   * @param {Conversation} conversation
   * @param {Event[]} events new ones
   */
  async recount(conversation, events) {
    const { id: conversation_id, log } = conversation;
    const targets = new Set(events.filter((it) => it.kind === "unknown").map((it) => log.find(it.message_id ?? "")));
    for (const poll of targets) {
      if (!poll?.poll) continue;
      const query = { conversation_id, before_seq: poll.seq + 1, limit: 1 };
      const page = await patiently(() => this.#parts.connection.request("history", query));
      if (page.events[0]) log.replace(page.events[0], page.last_seq);
      this.#parts.absorb(conversation, []);
      this.#parts.changed();
    }
  }

  /** A screenful for a conversation that is shown. */
  fill(/** @type {Conversation} */ conversation) {
    const { log } = conversation;
    if (log.knownSeq > 0 && log.knownSeq <= conversation.goneSeq) return;
    if (!log.last) this.#fetchLatest(conversation, PAGE);
    else if (log.events.length < PAGE) this.loadOlder(conversation);
  }

  /** The newest events of conversations: at once for the top of the list, then one by one. */
  async preview(/** @type {Conversation[]} */ conversations) {
    const { connection } = this.#parts;
    const waiting = this.#unpreviewed;
    const isRunning = waiting.size > 0;
    for (const conversation of conversations.slice(0, PREVIEWS_AT_ONCE)) this.#preview(conversation);
    for (const conversation of conversations.slice(PREVIEWS_AT_ONCE)) waiting.add(conversation);
    if (isRunning) return;
    for (const conversation of waiting) {
      const work = connection.isOnline && this.#preview(conversation);
      if (work) await Promise.all([work, sleep(PREVIEW_PAUSE_MS)]);
      waiting.delete(conversation);
    }
  }

  /** Returns a promise if there is something to fetch. */
  #preview(/** @type {Conversation} */ conversation) {
    const { log } = conversation;
    if (!conversation.isMember || conversation.isOnlyWatched || log.knownSeq <= conversation.goneSeq) return;
    const isFarBehind = log.hasGap && log.knownSeq - log.lastSeq > IDLE_HOLE_MAX && !conversation.viewers;
    if (isFarBehind && this.#parts.connection.isOnline && !this.#parts.isShown(conversation)) conversation.forgetEvents();
    const isWanted = () => this.#parts.isListed?.(conversation) !== false || this.#parts.archive?.continues(conversation);
    const unreadEvents = log.knownSeq - conversation.readSeq;
    const needsUnread = unreadEvents <= PAGE && isCountUncertain(conversation) && this.#parts.isCounted?.(conversation);
    if (!conversation.log.last) {
      if (needsUnread) return this.#fetchLatest(conversation, Math.max(PREVIEW_PAGE, unreadEvents));
      return !isPreviewed(conversation) && isWanted() && this.#fetchLatest(conversation, PREVIEW_PAGE);
    }
    if (log.hasGap) return this.repair(conversation);
    return (needsUnread || !log.events.some(isShown)) && this.loadOlder(conversation);
  }

  /** The page before the oldest event held. While one is under way, it waits for that. */
  loadOlder(/** @type {Conversation} */ conversation, limit = PAGE) {
    if (!conversation.loadingOlder) {
      if (!conversation.hasOlder || !this.#canLoad(conversation)) return;
      this.#older.set(conversation, this.#loadOlder(conversation, limit));
    }
    return this.#older.get(conversation);
  }

  /**
   * @param {Conversation} conversation
   * @param {{ seq?: number, id?: string }} wanted
   */
  async loadUntil(conversation, { seq, id = "" }) {
    if (!conversation.log.last) await this.#fetchLatest(conversation, PAGE);
    const { log } = conversation;
    const farthest = log.firstSeq - REACH_MAX;
    const find = () => (seq ? log.events.find((it) => it.seq === seq) : log.find(id)) ?? null;
    if (seq && seq < farthest) return null;
    for (let before = Infinity; !find() && log.firstSeq < before && log.firstSeq > (seq ?? farthest); ) {
      before = log.firstSeq;
      await this.loadOlder(conversation, REPAIR_PAGE);
    }
    return find();
  }

  /** @returns {Promise<Event[]>} */
  async around(/** @type {Conversation} */ conversation, /** @type {number} */ seq) {
    try {
      const range = { after_seq: Math.max(0, seq - 1 - PAGE / 2), limit: PAGE + 1 };
      return (await patiently(() => this.#page(conversation, range))).events;
    } catch (error) {
      return (await this.#parts.archive?.around(conversation, seq)) ?? Promise.reject(error);
    }
  }

  /**
   * A page from the server, which is shorter on a slow network.
   * @param {Conversation} conversation
   * @param {{ before_seq?: number, after_seq?: number, limit: number }} range
   * @returns {Promise<import("../protocol.js").HistoryPage>}
   */
  request(conversation, range) {
    return this.#page(conversation, { ...range, limit: this.#size.of(range.limit) });
  }

  #canLoad(/** @type {Conversation} */ conversation) {
    return (conversation.isMember && this.#parts.connection.isOnline) || this.#parts.archive?.continues(conversation);
  }

  async #loadOlder(/** @type {Conversation} */ conversation, /** @type {number} */ limit) {
    const { archive, changed } = this.#parts;
    conversation.loadingOlder = true;
    changed();
    try {
      if (conversation.isOnlyWatched) return await conversation.room?.loadEarlier();
      if (archive?.continues(conversation)) limit -= await this.#read(conversation, limit);
      if (limit === 0 || !conversation.hasOlder || !conversation.isMember) return;
      await patiently(() => this.#fetch(conversation, { before_seq: conversation.log.firstSeq, limit }));
    } catch (error) {
      if (asError(error).code !== "not_found") report("history", error);
    } finally {
      conversation.loadingOlder = false;
      changed();
    }
  }

  /** Extends the window from the disk. Resolves with the number of events. */
  async #read(/** @type {Conversation} */ conversation, /** @type {number} */ limit) {
    const { archive, absorb, changed } = this.#parts;
    const { log } = conversation;
    const page = await archive?.page(conversation, limit);
    if (!page || conversation.log !== log) return 0;
    absorb(conversation, log.addPage(page));
    changed();
    return page.events.length;
  }

  /** Fills the hole between what is held and what is known to be there, in order. */
  async repair(/** @type {Conversation} */ conversation) {
    if (conversation.repairing || !conversation.isMember) return;
    conversation.repairing = true;
    try {
      await sleep(REPAIR_DELAY_MS);
      while (conversation.log.hasGap && conversation.isMember) {
        const before = conversation.log.lastSeq;
        await patiently(() => this.#fetch(conversation, { after_seq: before, limit: REPAIR_PAGE }));
        this.#parts.changed();
        if (conversation.log.lastSeq === before) break;
      }
    } catch (error) {
      if (asError(error).code !== "not_found") report("repair", error);
    } finally {
      conversation.repairing = false;
    }
  }

  /**
   * @param {Conversation} conversation
   * @param {{ before_seq?: number, after_seq?: number, limit: number }} range
   */
  async #fetch(conversation, range) {
    const { log } = conversation;
    if (conversation.isOnlyWatched) return;
    const page = await this.request(conversation, range);
    // It was begun anew meanwhile: this page is of the old window.
    if (conversation.log !== log) return;
    const firstSeq = page.events[0]?.seq ?? 0;
    // Later events only: one was away and is back, and what lies between cannot be read.
    if (range.after_seq !== undefined && firstSeq > log.lastSeq + 1) {
      conversation.beginAt(firstSeq);
      conversation.beginsAtSeq = firstSeq;
    }
    if (range.after_seq === undefined && !page.has_more) conversation.beginsAtSeq = firstSeq || (range.before_seq ?? 1);
    const isFirst = log.last === null;
    const fresh = conversation.log.addPage(page);
    this.#parts.absorb(conversation, fresh);
    if (!isFirst) this.#parts.arrived(conversation, fresh);
  }

  /**
   * @param {Conversation} conversation
   * @param {{ before_seq?: number, after_seq?: number, limit: number }} range
   */
  #page(conversation, range) {
    return this.#size.request("history", { conversation_id: conversation.id, ...range });
  }

  /**
   * @param {Conversation} conversation
   * @param {number} limit
   */
  #fetchLatest(conversation, limit) {
    const { archive, isShown } = this.#parts;
    if (!this.#canLoad(conversation)) return;
    const fetch = async () => {
      try {
        if (!conversation.log.last && archive?.continues(conversation)) await this.#read(conversation, limit);
        if (!conversation.log.last) await patiently(() => this.#fetch(conversation, { limit }));
        if (isShown(conversation) && conversation.log.events.length < PAGE) this.loadOlder(conversation);
      } catch (error) {
        // A direct conversation without a message does not exist yet; a group that one has left does not any more.
        if (asError(error).code !== "not_found") report("history", error);
      }
    };
    return new Promise((resolve) => {
      this.#fetches[isShown(conversation) ? "unshift" : "push"](() => fetch().then(resolve));
      this.#pump();
    });
  }

  #pump() {
    while (this.#fetching < FETCHES_AT_ONCE) {
      const fetch = this.#fetches.shift();
      if (!fetch) return;
      this.#fetching++;
      fetch().finally(() => {
        this.#fetching--;
        this.#parts.changed();
        this.#pump();
      });
    }
  }
}
