// What a conversation looks like, in order: lines between days, messages, lines about the group, and what waits in the
// outbox, as if it had happened already. Pure: the view only draws it.

import { isGroupEvent, reopens } from "./conversation.js";
import { hasDisappeared, setsTimer } from "./disappear.js";
import { APP_ID } from "./ids.js";
import { attachmentsOf, customOf } from "./placeholders.js";
import { changeReactions } from "./revise.js";

/** @typedef {import("./conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../client/outbox.js").Outgoing} Outgoing */

/** @typedef {{ type: "day", key: string, atMs: number }} DayItem */
/** @typedef {{ type: "unread", key: string, atMs: number }} UnreadItem */
/** What happened to the group, the timer or encryption. @typedef {{ type: "line", key: string, event: Event, atMs: number }} LineItem */
/** A change of the group that is on its way.
 * @typedef {{ type: "change", key: string, atMs: number, state: Outgoing["state"], outgoing: Outgoing }} ChangeItem
 */
/**
 * @typedef {object} MessageItem
 * @property {"message"} type
 * @property {string} key the same before and after it was sent
 * @property {Event | null} event `null` while it is in the outbox
 * @property {string} sender
 * @property {boolean} mine
 * @property {boolean} [fromApp] the app itself has sent it, which no user can forge
 * @property {boolean} [isSilent]
 * @property {boolean} [isStreaming] it is still being written, and has no event
 * @property {boolean} [isMarkdown] the back end has written its text as full Markdown
 * @property {import("../answers/merge.js").AnswerMessage} [openAnswer] in the stream of an agent's answer
 * @property {import("../answers/merge.js").Answer} [answer] set by `client.answers.merge`
 * @property {Outgoing} [delayed] its outbox item, while slow mode holds it back
 * @property {import("../files/types.js").Upload[]} [uploads] its files, while it is in the outbox
 * @property {Outgoing} [outgoing] with `uploads`: `client.discard` cancels it
 * @property {string | undefined} text
 * @property {number} atMs
 * @property {number | undefined} seq
 * @property {"pending" | "sent" | "failed"} state
 * @property {"pending" | "sent" | "failed" | "delivered" | "read" | null} progress of one's own
 * @property {boolean} isDeleted
 * @property {boolean} isEdited
 * @property {boolean} isEncrypted
 * @property {DecryptState} [decryptState] only with the option `encryption`, as are the next two
 * @property {MessageFile[]} [files]
 * @property {string[]} [unreadableBy] the members who cannot decrypt this message of the user's
 * @property {boolean} [wasSentAgain] its sender has sent a copy, because the reader could not decrypt it
 * @property {boolean} [lacksEncryption] its conversation is encrypted, and it or one of its files is not
 * @property {import("../protocol.js").Content["attachments"] & {}} attachments
 * @property {import("../protocol.js").Reaction[]} reactions
 * @property {import("../protocol.js").Custom} [custom] as its sender wrote it
 * @property {import("../protocol.js").Custom} [payload] from inside the ciphertext; in a plain message, its `custom`
 * @property {import("../protocol.js").Custom} [appData] only the back end can write it
 * @property {import("../protocol.js").Link} [link]
 * @property {{ id: string, event: Event | null, seq?: number } | null} quote what it answers; without an event where that is
 *   not held
 * @property {string | undefined} thread id of the message under which it is a reply
 * @property {Outgoing[]} failures what failed about it, to be tried again or discarded
 * @property {boolean} startsGroup messages of one sender that are close together form a group
 * @property {boolean} endsGroup
 */
/** @typedef {"decrypted" | "waiting" | "key_missing" | "failed" | "not_encrypted"} DecryptState */
/**
 * A file of a message as its sender described it. `index` is its place among the attachments.
 * @typedef {{ index: number, name: string, content_type: string, size_bytes: number, width?: number, height?: number,
 *   duration_ms?: number, thumbnail_type?: string, placeholder?: string, waveform?: string, thumbnail_of?: number,
 *   isEncrypted: boolean }} MessageFile
 */
/** @typedef {DayItem | UnreadItem | LineItem | ChangeItem | MessageItem} TimelineItem */

/** Messages of one sender this close together form a group. */
const GROUP_MS = 5 * 60_000;

/**
 * @param {Conversation} conversation
 * @param {Outgoing[]} outgoing the conversation's items of the outbox
 * @param {{ me: string, formerIds?: string[], dayOf: (ms: number) => number, unreadFromNo?: number | null,
 *   isUnreadable?: (event: Event) => boolean | undefined }} options `formerIds` are the accounts that were merged into `me`;
 *   `dayOf` gives a number that is the same for times of one day
 * @returns {TimelineItem[]}
 */
export function timeline(conversation, outgoing, { me, formerIds, dayOf, unreadFromNo = conversation.unreadFromNo, isUnreadable }) {
  const events = shownEvents(conversation);
  // The newest message that disappeared before all could read it keeps its place, so that its sender learns of that.
  const missed = events.findLast((it) => it.kind === "message" && hasDisappeared(it) && isUnreadable?.(it));
  const entries = entriesOf(events.filter((it) => it === missed || isShown(it)), conversation, outgoing, me, formerIds);
  return withSeparators(entries, unreadFromNo, dayOf);
}

/**
 * Some of a conversation's events as items. Of the outbox it has changes to them, and replies in `thread`.
 * @param {Event[]} events
 * @param {Conversation} conversation
 * @param {Outgoing[]} outgoing
 * @param {{ me: string, formerIds?: string[], dayOf: (ms: number) => number, thread?: string }} options
 * @returns {TimelineItem[]}
 */
export function excerpt(events, conversation, outgoing, { me, formerIds, dayOf, thread }) {
  const isReply = (/** @type {Outgoing} */ { data }) =>
    thread !== undefined && data.thread === thread && !events.some((event) => event.temp_id === data.temp_id);
  const belonging = outgoing.filter((item) => changesMessage(item) || isReply(item));
  return withSeparators(entriesOf(events.filter(isShown), conversation, belonging, me, formerIds), null, dayOf);
}

/** A room has no lines, and no trace of a deleted message unless that has a thread. */
function shownEvents(/** @type {Conversation} */ { log, notified, isRoom, room, follows, goneSeq }) {
  // A new follower's first page is on its way.
  if (follows && room?.isWatching && !log.last) return room.messages.filter(({ seq }) => seq > goneSeq);
  const events = notified.length > 0 ? [...log.events, ...notified.filter(({ seq }) => seq > log.lastSeq)] : log.events;
  return isRoom ? events.filter((it) => it.kind === "message" && (it.deleted_at_ms === undefined || it.replies)) : events;
}

function changesMessage(/** @type {Outgoing} */ { type }) {
  return type === "dm:edit" || type === "dm:delete" || type === "dm:react";
}

/**
 * @param {Event[]} events
 * @param {Conversation} conversation
 * @param {Outgoing[]} outgoing
 * @param {string} me
 * @param {string[]} [formerIds]
 */
function entriesOf(events, conversation, outgoing, me, formerIds) {
  const later = outgoing.filter(changesMessage);
  /** @type {(LineItem | ChangeItem | MessageItem)[]} */
  const entries = [];
  let unsent = outgoing.filter((item) => !changesMessage(item));
  // An item's time is kept between those of its neighbours, so that the days stay in order.
  const place = (/** @type {Outgoing[]} */ items, latestMs = Infinity) => {
    for (const item of items) {
      const atMs = Math.min(Math.max(item.createdAtMs, entries.at(-1)?.atMs ?? 0), latestMs);
      entries.push({ ...outgoingItem(item, conversation, me), atMs });
    }
  };
  for (const event of events) {
    place(unsent.filter((item) => precedes(item, event)), event.created_at_ms);
    unsent = unsent.filter((item) => !precedes(item, event));
    entries.push(event.kind === "message" ? messageItem(event, conversation, later, me, formerIds) : lineItem(event));
  }
  place(unsent);
  return entries;
}

/** A pending item follows all events. A failed one stays where it failed, or, from an older version, where it was written. */
function precedes(/** @type {Outgoing} */ { state, seq, failedAfterSeq, createdAtMs }, /** @type {Event} */ event) {
  const afterSeq = seq ?? failedAfterSeq;
  return state !== "pending" && (afterSeq === undefined ? event.created_at_ms > createdAtMs : event.seq > afterSeq);
}

/**
 * What a list shows of a conversation: its newest message or line, as an item of the timeline; or `null`. Others' joins and leaves
 * count only if there is nothing else.
 * @param {Conversation} conversation
 * @param {Outgoing[]} outgoing
 * @param {string} me
 * @param {string[]} [formerIds]
 * @returns {LineItem | ChangeItem | MessageItem | null}
 */
export function newestItem(conversation, outgoing, me, formerIds) {
  const listed = outgoing.filter(({ type }) => type.startsWith("dm:") || type === "conversation:create");
  const [events, previewed] = [shownEvents(conversation), conversation.summary?.message];
  // The line about encryption follows the first message of a direct conversation, and must not hide it.
  const isAside = (/** @type {Event} */ it) => isComingOrGoing(it, me) || turnsEncryptionOn(it);
  const held = events.findLast((it) => isShown(it) && !isAside(it));
  const newest = previewed && isShown(previewed) && previewed.seq > (held?.seq ?? 0) ? previewed : held;
  const event = newest ?? events.findLast(isShown);
  return entriesOf(event ? [event] : [], conversation, listed, me, formerIds).at(-1) ?? null;
}

/**
 * Whether it only says that other people have joined or left.
 * @param {Event} event
 * @param {string} me
 */
export function isComingOrGoing({ kind, merged, members = [] }, me) {
  const hasHeir = kind === "left" && members.some((it) => it.role === "owner");
  return (kind === "joined" || kind === "left") && !merged && !hasHeir && members.every((it) => it.user_id !== me);
}

/** Whether an event has a place of its own; others show by what they change. */
export function isShown(/** @type {Event} */ event) {
  // Of a merge's two events in a group, the first says it all.
  if (event.merged && event.kind === "left") return false;
  if (reopens(event)) return false;
  return event.kind === "message" ? !hasDisappeared(event) : isGroupEvent(event) || setsTimer(event) || turnsEncryptionOn(event) || changesRecord(event);
}

export const changesRecord = (/** @type {Event} */ { kind, changed = [] }) => kind === "updated" && changed.includes("keeps_record");

/**
 * Whether the user has written it, also under an account that was merged into theirs.
 * @param {Pick<Event, "sender_id">} event
 * @param {string} me
 * @param {string[]} [formerIds]
 */
export const isMine = ({ sender_id }, me, formerIds = []) => sender_id === me || formerIds.includes(sender_id);

/** Whether it turned encryption on in a conversation that had begun without it. */
export function turnsEncryptionOn(/** @type {Event} */ { kind, changed = [], settings }) {
  const sets = (/** @type {"encrypted" | "encryption_on"} */ name) => changed.includes(name) && settings?.[name] === true;
  return kind === "updated" && !changed.includes("opened") && (sets("encrypted") || sets("encryption_on"));
}

/**
 * The newest message of one's own that may be edited.
 * @param {Conversation} conversation
 * @param {string} me
 */
export function lastEditable(conversation, me) {
  if (conversation.settings?.keeps_record) return null;
  return conversation.log.events.findLast((event) => isEditable(event, me)) ?? null;
}

/**
 * Whether it is a message of one's own whose text can be read.
 * @param {Event} event
 * @param {string} me
 * @param {string[]} [formerIds] the accounts that were merged into `me`
 */
export function isEditable(event, me, formerIds = []) {
  return event.kind === "message" && isMine(event, me, formerIds) && event.content !== undefined;
}

/**
 * @param {Event} event
 * @returns {LineItem}
 */
function lineItem(event) {
  return { type: "line", key: event.id, event, atMs: event.created_at_ms };
}

/**
 * @param {Event} event
 * @param {Conversation} conversation
 * @param {Outgoing[]} later
 * @param {string} me
 * @param {string[]} [formerIds]
 */
function messageItem(event, conversation, later, me, formerIds = []) {
  const mine = isMine(event, me, formerIds);
  /** @type {MessageItem} */
  const item = {
    type: "message",
    key: event.sender_id === me ? `mine-${event.temp_id}` : event.id,
    event,
    sender: event.sender_id,
    mine,
    fromApp: event.sender_id === APP_ID,
    isSilent: event.silent === true,
    ...contentOf(event),
    appData: event.app_data,
    ...(event.markdown && { isMarkdown: true }),
    atMs: event.created_at_ms,
    seq: event.seq,
    state: "sent",
    progress: mine ? conversation.progress(event.seq) : null,
    isDeleted: event.deleted_at_ms !== undefined,
    isEdited: event.edited_at_ms !== undefined && event.deleted_at_ms === undefined && !event.answer,
    reactions: event.reactions ?? [],
    quote: quoteOf(event.reply_to, conversation.log),
    thread: event.thread,
    failures: [],
    startsGroup: true,
    endsGroup: true,
  };
  for (const change of later) if (change.data.message_id === event.id) foresee(item, change);
  return item;
}

/** What an edit replaces. */
function contentOf(/** @type {import("../protocol.js").Content} */ content) {
  const { content: text, ciphertext, custom, link } = content;
  const isEncrypted = ciphertext !== undefined;
  const payload = isEncrypted ? undefined : customOf(content);
  return { text, custom, payload, link, isEncrypted, attachments: attachmentsOf(content) ?? [] };
}

/**
 * Shows what an outgoing edit, deletion or reaction will make of a message.
 * @param {MessageItem} item
 * @param {Outgoing} change
 */
function foresee(item, change) {
  const { data } = change;
  if (change.state === "failed") {
    item.failures.push(change);
    return;
  }
  if (item.isDeleted) return;
  if (change.type === "dm:react") {
    const there = item.reactions.some((reaction) => reaction.emoji === data.emoji && reaction.mine);
    if (there === (data.change === "remove"))
      item.reactions = changeReactions(item.reactions, data.emoji ?? "", there ? "remove" : "add", true);
    return;
  }
  if (change.type === "dm:delete")
    Object.assign(item, contentOf({}), { isDeleted: true, isEdited: false, reactions: [], quote: null, appData: undefined });
  else Object.assign(item, contentOf(data), { isEdited: true });
  if (change.state === "pending") item.progress = "pending";
}

/**
 * @param {Outgoing} item
 * @param {Conversation} conversation
 * @param {string} me
 * @returns {ChangeItem | MessageItem}
 */
function outgoingItem(item, { log }, me) {
  const { data, type, state, createdAtMs: atMs } = item;
  if (type !== "dm:send") return { type: "change", key: data.temp_id, atMs, state, outgoing: item };
  return {
    ...unsentItem(data, me, atMs),
    state,
    progress: state,
    quote: quoteOf(data.reply_to, log),
    failures: state === "failed" ? [item] : [],
    ...(item.delayedUntilMs && { delayed: item }),
    ...(item.uploads && { uploads: item.uploads, outgoing: item }),
  };
}

/**
 * A message that has no event yet, as its sender sees it.
 * @param {Outgoing["data"]} data
 * @param {string} sender
 * @param {number} atMs
 * @returns {MessageItem}
 */
export function unsentItem(data, sender, atMs) {
  return {
    type: "message",
    key: `mine-${data.temp_id}`,
    event: null,
    sender,
    mine: true,
    fromApp: sender === APP_ID,
    ...contentOf(data),
    atMs,
    seq: undefined,
    state: "pending",
    progress: null,
    isDeleted: false,
    isEdited: false,
    reactions: [],
    quote: null,
    thread: data.thread,
    failures: [],
    startsGroup: true,
    endsGroup: true,
  };
}

/**
 * The message that another one answers; without an event where the window does not have it.
 * @param {string | undefined} id
 * @param {import("./log.js").Log} log
 */
function quoteOf(id, log) {
  if (id === undefined) return null;
  const event = log.find(id);
  return { id, event, seq: event?.seq };
}

/**
 * @param {(LineItem | ChangeItem | MessageItem)[]} entries
 * @param {number | null} unreadFromNo
 * @param {(ms: number) => number} dayOf
 */
function withSeparators(entries, unreadFromNo, dayOf) {
  /** @type {TimelineItem[]} */
  const items = [];
  /** @type {LineItem | ChangeItem | MessageItem | null} */
  let before = null;
  let unreadShown = unreadFromNo === null;
  for (const entry of entries) {
    const day = dayOf(entry.atMs);
    const isNewDay = !before || dayOf(before.atMs) !== day;
    // A clock may go back: the line is keyed by its place too.
    if (isNewDay) items.push({ type: "day", key: `day-${day}-${entry.key}`, atMs: entry.atMs });
    const startsUnread = !unreadShown && isUnread(entry, unreadFromNo ?? 0);
    if (startsUnread) {
      unreadShown = true;
      items.push({ type: "unread", key: "unread", atMs: entry.atMs });
    }
    if (before && !isNewDay && !startsUnread) join(before, entry);
    items.push(entry);
    before = entry;
  }
  return items;
}

/**
 * @param {LineItem | ChangeItem | MessageItem} entry
 * @param {number} fromNo
 */
function isUnread(entry, fromNo) {
  if (entry.type !== "message" || entry.mine || entry.isSilent || entry.isDeleted) return false;
  return (entry.event?.message_no ?? 0) > fromNo;
}

/**
 * @param {LineItem | ChangeItem | MessageItem} before
 * @param {LineItem | ChangeItem | MessageItem} entry
 */
function join(before, entry) {
  if (before.type !== "message" || entry.type !== "message" || before.sender !== entry.sender) return;
  if (entry.atMs - before.atMs >= GROUP_MS) return;
  before.endsGroup = entry.startsGroup = false;
}
