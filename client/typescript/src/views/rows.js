// Timeline items, extended so that each can be rendered on its own.

import { usualType } from "../files/media-types.js";
import { mentionsUser } from "../model/mentions.js";
import { isComingOrGoing } from "../model/timeline.js";
import { shownAnswerOf } from "./answers.js";
import { eventsOfRow } from "./following.js";
import { facesOf } from "./people.js";
import { placeOf } from "./places.js";
import { lacksVotes, pollFields } from "./polls/index.js";
import { votesOf } from "./polls/votes.js";
import { currentPins, messageOf, quotesOf } from "./quotes.js";

/** @typedef {import("../model/timeline.js").MessageItem} MessageItem */
/** @typedef {import("../model/timeline.js").TimelineItem} TimelineItem */
/** @typedef {Pick<MessageItem, "sender" | "text" | "isDeleted" | "attachments" | "custom" | "payload" | "appData" | "link" | "files" | "decryptState" | "isMarkdown"> & Blocked} Quoted */
/** @typedef {{ isBlocked?: boolean }} Blocked `isBlocked`: it is in a group, and the user has blocked its sender */
/** @typedef {{ poll?: import("./polls/index.js").Poll, place?: import("./places.js").Place }} BuiltInTypes */
/**
 * A run of messages whose keys this device lacks. Its row is that of the newest, with a `key` of its own.
 * @typedef {{ count: number, isMine: boolean, wasSentAgain?: boolean }} UnreadableRun each flag holds for all of them
 */
/**
 * `wasWatched`: the user saw it being written.
 * @typedef {{ shownAnswer?: import("./answers.js").ShownAnswer, due?: import("./assistant.js").DueAnswer, wasWatched?: boolean }} Streamed
 */
/** `repliers`: some of those who have replied in its thread, the last one first. @typedef {{ repliers?: string[] }} Replied */
/** @typedef {MessageItem & Blocked & Streamed & BuiltInTypes & Replied & { unreadable?: UnreadableRun } & { quoted: Quoted | null, replyCount: number, isPinned: boolean, mentionsMe: boolean }} MessageRow */
/**
 * Consecutive replies in a thread whose first message is not right above them.
 * @typedef {{ type: "replies", key: string, atMs: number, thread: string, count: number, last: MessageItem }} RepliesRow
 */
/** @typedef {import("../model/timeline.js").LineItem} LineItem */
/** With `events`, a run of joins and leaves. @typedef {LineItem & { events?: LineItem["event"][] }} LineRow */
/** @typedef {Exclude<TimelineItem, MessageItem | LineItem> | LineRow | MessageRow | RepliesRow} Row */

/** How long to wait for the key of a message that has just arrived, before showing it as unreadable. */
const KEY_WAIT_MS = 3_000;
/**
 * The most unreadable messages in one row. Without a limit the screen would never fill, and the list would keep loading
 * older pages.
 */
const UNREADABLE_RUN_MAX = 200;
/**
 * How often to check an answer that awaits its next stream. If none begins, no event says that the answer was
 * interrupted.
 */
const CONTINUATION_CHECK_MS = 1_000;

export const localDayOf = (/** @type {number} */ ms) =>
  Math.floor((ms - new Date(ms).getTimezoneOffset() * 60_000) / 86_400_000);

/**
 * @param {TimelineItem[]} items
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {import("./view.js").ExpireAt} expireAt
 * @returns {Row[]}
 */
export function rowsOf(items, client, conversation, expireAt) {
  /** @type {Map<string, MessageItem>} */
  const above = new Map();
  const pinned = new Set(currentPins(client, conversation).map((pin) => pin.id));
  const quotes = quotesOf(client, conversation);

  function quoting(/** @type {string} */ id) {
    const event = above.get(id)?.event ?? quotes.find(id);
    if (!event) return { quoted: null };
    if (!above.has(id)) expireAt(client.clock.onDevice(event.disappears_at_ms ?? Infinity));
    const item = above.get(id) ?? messageOf(client, conversation, id);
    return { quote: { id, event, seq: event.seq }, quoted: withBlock(quotedOf(item, event), client, conversation) };
  }

  return client.answers.merge(conversation, items).map((item) => {
    if (item.type !== "message") return item;
    const [{ event, quote, answer }, place, events] = [item, placeOf(item), eventsOfRow(item)];
    if (answer?.status === "writing" && event) expireAt(Date.now() + CONTINUATION_CHECK_MS);
    for (const { id } of events) above.set(id, item);
    return {
      ...withBlock(withUsualTypes(item), client, conversation),
      ...(quote ? quoting(quote.id) : { quoted: null }),
      ...pollFields(client, conversation, item),
      ...(place && { place }),
      ...(answer && !item.isDeleted && { shownAnswer: shownAnswerOf(client, conversation, answer, expireAt) }),
      ...(event?.replies && { repliers: repliersOf(event, client, conversation) }),
      replyCount: event?.replies?.count ?? 0,
      isPinned: !item.isDeleted && events.some(({ id }) => pinned.has(id)),
      mentionsMe:
        !withBlock(item, client, conversation).isBlocked && events.some((it) => mentionsUser(it, client.userId)),
    };
  });
}

/**
 * The users who have replied in a thread. The server names only the last one, and the others come from the replies in
 * the window.
 * @param {import("../protocol.js").Event} message
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 */
function repliersOf({ id, seq, replies }, client, { log }) {
  const held = log.events.filter((it) => it.seq > seq && it.thread === id).reverse();
  const senders = held.filter((it) => it.deleted_at_ms === undefined).map((it) => it.sender_id);
  if (replies && held[0]?.id !== replies.last_id) senders.unshift(replies.last_sender_id);
  return facesOf(client, senders);
}

/**
 * Fetches what these rows quote, the beginnings of their answers, and the votes of their polls.
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Row[]} rows
 * @param {() => void} loaded
 */
export function loadMissing(client, conversation, rows, loaded) {
  if (conversation.isOnlyWatched && conversation.room?.isCrowded) return;
  const messages = rows.filter((row) => row.type === "message");
  quotesOf(client, conversation).want(
    messages.flatMap((it) => it.quote?.id ?? []),
    loaded,
  );
  if (conversation.isOnlyWatched) return;
  for (const { answer } of messages) if (answer) client.answers.complete(conversation, answer);
  votesOf(client, conversation).want(
    messages.flatMap((it) => (it.poll && lacksVotes(it.poll) && it.seq) || []),
    loaded,
  );
}

/**
 * Marks a blocked sender's message in a group. In a direct conversation, a block already stops the messages.
 * @template {{ sender: string, isDeleted: boolean }} Message
 * @param {Message} message
 * @param {import("../client/client.js").Client} client
 * @param {import("../model/conversation.js").Conversation} conversation
 * @returns {Message & Blocked}
 */
export function withBlock(message, client, { isGroup }) {
  return isGroup && !message.isDeleted && client.blocks.has(message.sender) ? { ...message, isBlocked: true } : message;
}

/** Each file's type under its usual name, so that a JPEG is a photo however its sender announced it. */
export function withUsualTypes(/** @type {MessageItem} */ item) {
  if (item.attachments.length === 0 && !item.uploads) return item;
  const attachments = item.attachments.map((file) => ({ ...file, content_type: usualType(file) }));
  const uploads = item.uploads?.map((file) => ({ ...file, content_type: usualType(file) }));
  const files = item.files?.map((file) => ({ ...file, content_type: usualType(file) }));
  return { ...item, attachments, ...(uploads && { uploads }), ...(files && { files }) };
}

/**
 * @param {MessageItem | null} item `null` for a message that has disappeared
 * @param {import("../protocol.js").Event} event
 * @returns {Quoted}
 */
function quotedOf(item, event) {
  if (!item) return { sender: event.sender_id, text: undefined, isDeleted: true, attachments: [] };
  const { sender, text, isDeleted, attachments, custom, payload, appData, link, files, decryptState } =
    withUsualTypes(item);
  const decrypted = decryptState && { files, decryptState };
  const content = { attachments, custom, payload, appData, link, ...(item.isMarkdown && { isMarkdown: true }) };
  return { sender, text: isDeleted ? undefined : text, isDeleted, ...content, ...decrypted };
}

/**
 * Makes one line of consecutive joins and leaves of other people.
 * @param {Row[]} all
 * @param {string} me
 */
export function foldLines(all, me) {
  /** @type {Row[]} */
  const rows = [];
  for (const row of all) {
    const above = rows.at(-1);
    if (row.type === "line" && above?.type === "line" && [above, row].every((it) => isComingOrGoing(it.event, me))) {
      const events = above.events ?? [above.event];
      events.push(row.event);
      rows[rows.length - 1] = { ...row, key: above.key, events };
    } else rows.push(row);
  }
  return rows;
}

/**
 * Makes one row of consecutive messages whose keys are missing. The row appears under the date of the newest one.
 * @param {Row[]} all
 * @param {import("../client/client.js").Client["clock"]} clock
 * @param {import("./view.js").ExpireAt} expireAt
 */
export function foldUnreadable(all, clock, expireAt) {
  /** @type {Row[]} */
  const rows = [];
  const isRun = (/** @type {Row | undefined} */ row) => row?.type === "message" && row.unreadable !== undefined;
  for (const row of all) {
    if (row.type !== "message" || !isFolded(row, clock, expireAt)) {
      rows.push(row.type === "message" && isRun(rows.at(-1)) ? { ...row, startsGroup: true } : row);
      continue;
    }
    const day = rows.at(-1)?.type === "day" ? rows.splice(-1) : [];
    const above = rows.at(-1);
    const run = above?.type === "message" ? above.unreadable : undefined;
    const joined = run && run.count < UNREADABLE_RUN_MAX ? run : undefined;
    if (joined) rows.pop();
    else if (above?.type === "message") above.endsGroup = true;
    if (day.length > 0 && rows.at(-1)?.type === "day") rows.pop();
    /** @type {UnreadableRun} */
    const unreadable = { count: (joined?.count ?? 0) + 1, isMine: row.mine && (joined?.isMine ?? true) };
    if (row.wasSentAgain && (!joined || joined.wasSentAgain)) unreadable.wasSentAgain = true;
    rows.push(...day, { ...row, key: `unreadable-${row.key}`, unreadable });
  }
  return rows;
}

/**
 * A message keeps its own row if that leads to a thread, has a failure, or says who else cannot read it.
 * @param {MessageRow} row
 * @param {import("../client/client.js").Client["clock"]} clock
 * @param {import("./view.js").ExpireAt} expireAt
 */
function isFolded(row, clock, expireAt) {
  const { decryptState, isDeleted, isBlocked, replyCount, failures, atMs } = row;
  if (decryptState !== "key_missing" || isDeleted || isBlocked || replyCount > 0 || failures.length > 0) return false;
  if (row.unreadableBy) return false;
  const foldsAtMs = clock.onDevice(atMs + KEY_WAIT_MS);
  if (Date.now() >= foldsAtMs) return true;
  expireAt(foldsAtMs);
  return false;
}

/** Takes replies in threads out of the main column. A failed one stays, because it needs the user. */
export function foldThreads(/** @type {Row[]} */ all) {
  /** @type {Row[]} */
  const rows = [];
  let wasFolded = false;
  for (const row of all) {
    if (row.type !== "message" || !row.thread || row.state === "failed") {
      rows.push(row.type === "message" && wasFolded ? { ...row, startsGroup: true } : row);
      wasFolded = false;
      continue;
    }
    wasFolded = true;
    const { thread, atMs } = row;
    const above = rows.at(-1);
    if (above?.type === "message") above.endsGroup = true;
    if (row.isDeleted || (above?.type === "message" && above.event?.id === thread)) continue;
    if (above?.type === "replies" && above.thread === thread)
      Object.assign(above, { count: above.count + 1, last: row, atMs });
    else rows.push({ type: "replies", key: `replies-${row.key}`, atMs, thread, count: 1, last: row });
  }
  return rows;
}
