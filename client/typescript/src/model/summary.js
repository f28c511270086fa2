// What a list shows of a conversation whose events are not all held: a row's preview, corrected by later events. Pure.

import { mentionsUser } from "./mentions.js";

/** @typedef {import("./conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */

/**
 * @typedef {object} Summary
 * @property {number} readSeq the counts are about the messages after this event
 * @property {number} lastSeq and up to this one
 * @property {number} gone unread messages that were deleted or have expired, or whose sender is blocked
 * @property {number} mentions
 * @property {number} [lastNo] `message_no` at `lastSeq`
 * @property {number} [visible] unread messages that were still there
 * @property {number} [atMs] when it arrived, by the server's clock
 * @property {number} [blocks] the `digest` of the block list when it was requested; -1 once the list has changed
 * @property {Event} [message] the newest, until the window has it or a later one
 */

/** Whether an event increments `message_no`. */
export const isCounted = (/** @type {Event} */ event) => event.kind === "message" && !event.silent;

/**
 * @param {Conversation} conversation
 * @param {import("../protocol.js").Row} row
 */
export function applyPreview(conversation, row) {
  const { preview, read_seq: readSeq, last_seq: lastSeq } = row;
  conversation.summary = null;
  if (!preview) return;
  const { last_message: message, unread_mentions: mentions, key } = preview;
  const { unread_visible: visible } = preview;
  const gone = row.unread - visible;
  conversation.summary = { readSeq, lastSeq, lastNo: row.last_message_no, gone, visible, mentions, message };
  if (!conversation.hasStaleSettings) return;
  const { type = "", title = "", picture_url = "", closed = false, hidden_until_message = false } = preview;
  const shown = { type, title, picture_url, closed, hidden_until_message, key, encrypted: preview.encrypted === true };
  const { encryption = "unset", encryption_on = false } = preview;
  conversation.settings = { ...conversation.settings, ...shown, encryption, encryption_on };
}

/**
 * Whether a summary is still valid up to its `lastSeq`: the user is the same member, and the settings are the same.
 * @param {Summary} summary
 * @param {import("../protocol.js").Row} row
 */
export function outlasts({ lastSeq, message }, { joined_seq, left_seq, settings_seq = 0 }) {
  return !left_seq && settings_seq <= lastSeq && joined_seq <= (message?.seq ?? lastSeq);
}

/** Drops the preview's copy of the newest message once it is cleared, or the window has newer information. */
export function dropOutdatedPreview(/** @type {Conversation} */ { summary, log, goneSeq }) {
  if (!summary?.message) return;
  const { id, seq } = summary.message;
  const replaces = (/** @type {Event} */ event) =>
    event.kind === "message" ? event.seq >= seq : event.kind !== "reaction" && event.message_id === id;
  if (seq <= goneSeq || log.events.some(replaces)) delete summary.message;
}

/**
 * Marks a group's summary as outdated, and corrects it for a block or its end as far as the held messages allow.
 * @param {Conversation} conversation
 * @param {string} me
 * @param {import("../client/blocks.js").BlockChange} [change] absent if several may have changed
 */
export function applyBlock({ summary, log }, me, change) {
  if (!summary) return;
  summary.blocks = -1;
  if (!change) return;
  const { user_id: userId, blocked } = change;
  const { readSeq, lastSeq, message } = summary;
  const theirs = [...log.events, ...(message && !log.find(message.id) ? [message] : [])]
    .filter((it) => it.sender_id === userId && isCounted(it) && it.deleted_at_ms === undefined)
    .filter(({ seq }) => seq > readSeq && seq <= lastSeq);
  const sign = blocked ? 1 : -1;
  summary.gone += sign * theirs.length;
  summary.mentions -= sign * theirs.filter((it) => mentionsUser(it, me)).length;
}

/**
 * The loaded deletions of unread messages that the summary still counts.
 * @param {Conversation} conversation
 * @param {Summary} summary
 */
function deletionsSince(conversation, { lastSeq }) {
  const { log, readSeq } = conversation;
  return log.events
    .filter(({ kind, seq, message_seq: of = 0 }) => kind === "delete" && seq > lastSeq && of > readSeq && of <= lastSeq)
    .filter((it) => !conversation.ignores(log.find(it.message_id ?? "") ?? it));
}

const holdsAllUnread = (/** @type {Conversation} */ { log, readSeq }) => log.last && log.firstSeq <= readSeq + 1;

/**
 * Whether the counts need a new preview. The block list has changed since the last, or a message that is not held was
 * deleted, and may have been a mention or by a blocked user.
 */
export function isPreviewOutdated(/** @type {Conversation} */ conversation) {
  const { readSeq, summary, unread } = conversation;
  if (unread === 0 || !summary || summary.lastSeq <= readSeq) return false;
  if (conversation.haveBlocksChanged) return true;
  if (holdsAllUnread(conversation) || !(summary.mentions || summary.blocks)) return false;
  return deletionsSince(conversation, summary).length > 0;
}

/**
 * Whether only the unread events themselves can make the count exact. A preview may be missing, may already include a
 * deletion that came after its row, or may count messages that will disappear.
 */
export function isCountUncertain(/** @type {Conversation} */ conversation) {
  const { log, summary, unread } = conversation;
  if (unread === 0 || holdsAllUnread(conversation)) return false;
  if (!summary) return true;
  const timer = (summary.message ?? log.events.findLast(isCounted))?.timer;
  return timer?.from === "sending" || deletionsSince(conversation, summary).length > 0;
}

/**
 * How many unread messages are still there and not ignored, and how many of those mention the user.
 * @param {Conversation} conversation
 * @param {string} me
 */
export function unreadCounts(conversation, me) {
  const { unread, readSeq, log, summary, newestNo } = conversation;
  if (unread === 0) return { visible: 0, mentions: 0 };
  const held = log.events.filter((event) => isCounted(event) && event.sender_id !== me);
  const between = (after = 0, last = Infinity) => held.filter(({ seq }) => seq > after && seq <= last);
  const isGone = (/** @type {Event} */ event) => event.deleted_at_ms !== undefined || conversation.ignores(event);
  const goneOf = (/** @type {Event[]} */ events) => events.filter(isGone).length;
  const mentioning = (/** @type {Event[]} */ events) => events.filter((it) => !isGone(it) && mentionsUser(it, me));

  const base = summary && summary.lastSeq > readSeq && between(readSeq).length < unread ? summary : null;
  const later = between(base?.lastSeq ?? readSeq);
  let [gone, mentions] = [goneOf(later), mentioning(later).length];
  if (base) {
    const readSince = between(base.readSeq, readSeq);
    gone += Math.max(0, base.gone - goneOf(readSince)) + deletionsSince(conversation, base).length;
    mentions += Math.max(0, base.mentions - mentioning(readSince).length);
  }

  // Retention sends no event, and the device keeps its copies. The preview, the rule and the history's start each limit
  // what can be left.
  const leftAfter = (/** @type {number} */ no) => newestNo - no - goneOf(held.filter((it) => it.message_no > no));
  const keeps = conversation.hasStaleSettings ? 0 : conversation.settings.retention_messages;
  const byRule = keeps ? leftAfter(newestNo - keeps) : Infinity;
  const previewed = conversation.haveBlocksChanged ? undefined : summary?.visible;
  const byPreview = (previewed ?? Infinity) + leftAfter(summary?.lastNo ?? newestNo);
  const [first] = log.events;
  const byStart = first && !conversation.hasOlder ? leftAfter(first.message_no - Number(isCounted(first))) : Infinity;
  const visible = Math.max(0, Math.min(unread - gone, byRule, byPreview, byStart));
  if (visible < unread - gone) mentions -= mentioning(later).filter((it) => leftAfter(it.message_no) >= visible).length;
  return { visible, mentions: Math.max(0, Math.min(visible, mentions)) };
}
