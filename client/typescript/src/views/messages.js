// The messages of one conversation.

import { IDLE_EVENTS_MAX } from "../client/client.js";
import { CommandError } from "../errors.js";
import { isCounted } from "../model/summary.js";
import { assistantRows } from "./assistant.js";
import { ROWS_MAX, eventOfRow, eventsOfRow, eventsShownBy, showsMessage } from "./following.js";
import { quotesOf } from "./quotes.js";
import { foldLines, foldThreads, foldUnreadable, loadMissing, localDayOf, rowsOf } from "./rows.js";
import { select } from "./view.js";
import { WatchedStreams } from "./watched.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */

/**
 * @typedef {object} Messages
 * @property {import("./rows.js").Row[]} items the oldest first
 * @property {boolean} isLoading the first page is on its way
 * @property {boolean} hasOlder
 * @property {boolean} isLoadingOlder
 * @property {Error | null} error why a page is missing. The view tries again on the next connection
 */

/** @type {Messages} */
export const NO_MESSAGES = { items: [], isLoading: false, hasOlder: false, isLoadingOlder: false, error: null };

/**
 * A page may hold only reactions or collapsed replies, so `loadOlder` reads up to this many pages to find a new row.
 */
const PAGES_MAX = 10;
/**
 * The client fetches the messages while the conversation is shown: see `showing`.
 * @param {import("../client/client.js").Client} client
 * @param {string} id
 * @param {{ threads?: "folded" | "inline", lines?: "folded" | "each", unreadable?: "folded" | "each", assistant?:
 *   boolean, dayOf?: (ms: number) => number }} [options] `assistant` keeps only the dialogue's rows, and adds `due`
 */
export function messagesView(
  client,
  id,
  { threads = "folded", lines = "each", unreadable = "each", assistant = false, dayOf = localDayOf } = {},
) {
  const unreachable = new CommandError({ code: "lost", message: "the messages could not be fetched", retryable: true });
  /** @type {number | null} the read mark at which the unread line is drawn */
  let lineSeq = null;
  /** The unread line goes above the messages that arrived while the user was away, and then stays there. */
  let isLineFixed = false;
  /** @type {number | null} the start of the window when the page before it failed */
  let failedAtSeq = null;
  /** @type {Conversation | null} */
  let held = null;
  let wasOnline = false;
  const watched = new WatchedStreams();

  /** @returns {Messages} */
  function compute(/** @type {import("./view.js").ExpireAt} */ expireAt) {
    const conversation = client.conversation(id);
    if (!conversation) return { ...NO_MESSAGES, isLoading: !client.isSynced && !client.stoppedBy };
    const { unread, isMember, log, loadingOlder } = conversation;
    if (!isLineFixed && unread > 0) lineSeq = conversation.readSeq;
    isLineFixed = !client.isInBackground && (isLineFixed || unread > 0 || client.isCaughtUp);
    const unreadFromNo = lineSeq === null ? null : messageNoAt(log, lineSeq);
    const items = [...client.timeline(conversation, dayOf, unreadFromNo), ...client.streams.in(conversation)];
    const all = watched.mark(rowsOf(items, client, conversation, expireAt), client, conversation);
    const rows = assistant
      ? assistantRows(all, client, conversation, expireAt)
      : lines === "folded"
        ? foldLines(all, client.userId)
        : all;
    const shown = threads === "folded" ? foldThreads(rows) : rows;
    const isMissing = isMember && !conversation.isOnlyWatched && !log.last && log.knownSeq > conversation.goneSeq;
    const isLoading = isMissing && (loadingOlder || client.state !== "offline");
    const hasFailed = failedAtSeq === log.firstSeq && conversation.hasOlder && !loadingOlder;
    return {
      items: unreadable === "folded" ? foldUnreadable(shown, client.clock, expireAt) : shown,
      isLoading,
      // A former member has only what is on the device.
      hasOlder: conversation.hasOlder && (isMember || !hasFailed),
      isLoadingOlder: loadingOlder,
      error: (hasFailed && isMember) || (isMissing && !isLoading) ? unreachable : null,
    };
  }

  const view = select(client, compute, (isWatched) => {
    const conversation = isWatched ? client.conversation(id) : null;
    if (conversation) conversation.viewers++;
    if (held && --held.viewers === 0 && held !== client.shown) held.log.trim(IDLE_EVENTS_MAX);
    held = conversation;
    const isBack = !wasOnline && client.state === "online";
    wasOnline = client.state === "online";
    if (isBack && failedAtSeq === conversation?.log.firstSeq) void loadOlder();
    if (conversation) loadMissing(client, conversation, view.getSnapshot().items, view.refresh);
  });

  async function loadOlder() {
    const conversation = client.conversation(id);
    const count = countOf(view.getSnapshot().items);
    for (let pages = 0; pages < PAGES_MAX && conversation?.hasOlder; pages++) {
      const { firstSeq } = conversation.log;
      await client.loadOlder(conversation);
      failedAtSeq = conversation.log.firstSeq === firstSeq ? firstSeq : null;
      view.refresh();
      if (failedAtSeq !== null || countOf(view.getSnapshot().items) > count) return;
    }
  }

  /** A message's `seq`, for `contextView`; `null` if the user cannot read it, or it is not on the device while offline. */
  async function locate(/** @type {string} */ messageId) {
    const conversation = client.conversation(id);
    return (conversation && (await quotesOf(client, conversation).load(messageId))?.seq) ?? null;
  }

  /**
   * Loads back to a message. Resolves with the key of its row, or `null` if it is too far back or has no row.
   * @param {string} messageId
   * @param {number} [knownSeq] saves a request
   * @param {number} [eventsMax] a limit below that of `client.loadUntil`
   */
  async function reach(messageId, knownSeq, eventsMax = Infinity) {
    const seq = knownSeq ?? (await locate(messageId));
    const conversation = client.conversation(id);
    if (!conversation) return null;
    const { firstSeq, knownSeq: newestSeq } = conversation.log;
    if (seq && (firstSeq || newestSeq) - seq <= eventsMax) await client.loadUntil(conversation, { seq });
    return view.getSnapshot().items.find((row) => showsMessage(row, messageId))?.key ?? null;
  }

  /** Forgets the oldest messages if there are many, and they are read. Call it while the list is at its end. */
  function trim() {
    const [conversation, { items }] = [client.conversation(id), view.getSnapshot()];
    if (!conversation || conversation.viewers > 1 || items.length <= 2 * ROWS_MAX) return;
    const [first] = items.slice(-ROWS_MAX).flatMap((row) => (row.type === "message" && eventsOfRow(row)) || []);
    if (!first || first.message_no > conversation.readNo) return;
    conversation.log.trim(conversation.log.lastSeq + 1 - first.seq);
    view.refresh();
  }

  /**
   * Reports the rows in view, which moves the read mark. Call it after each drawing and scrolling, while the user is there.
   * @param {import("./rows.js").Row[]} rows
   * @param {{ isAtEnd?: boolean }} [position] at the end, events without a row count too
   */
  function see(rows, { isAtEnd = false } = {}) {
    const { shown } = client;
    if (shown?.id !== id) return;
    const reached = isAtEnd ? shown.log.last : rows.map(eventOfRow).findLast((it) => it && shown.log.find(it.id));
    if (reached) client.reading.see(eventsShownBy(rows), reached);
  }

  return { ...view, loadOlder, locate, reach, trim, see };
}

const countOf = (/** @type {import("./rows.js").Row[]} */ rows) =>
  rows.reduce((sum, row) => sum + ((row.type === "message" && row.unreadable?.count) || 1), 0);

/**
 * The `message_no` at an event, as far as the window shows it. The count of read messages cannot be used instead,
 * because it includes later messages that were sent in the user's name.
 * @param {Conversation["log"]} log
 * @param {number} seq
 */
function messageNoAt({ events, firstSeq }, seq) {
  const next = events[Math.max(0, seq + 1 - firstSeq)];
  return next ? next.message_no - Number(isCounted(next)) : (events.at(-1)?.message_no ?? 0);
}
