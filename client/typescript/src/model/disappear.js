// The timers of disappearing messages on this device. Pure.

import { emptied } from "./revise.js";

/** @typedef {import("../protocol.js").Event} Event */

/** A message that is not read counts as read this long after it was sent. */
const UNREAD_MS_MAX = 30 * 86_400_000;

/**
 * An event as it is at this time: with its timer set or started, or without its content. The same object where nothing
 * changes.
 *
 * A timer from reading is counted from sending for the user's own message, and for one that comes already read: when that
 * was is not known, and a new device must not give it more time. One that another device has read meanwhile is counted from
 * `unreadAtMs`, when this device last knew the server's read mark.
 * @param {Event} event
 * @param {{ me: string, readNo: number, readSeq?: number, nowMs: number, markedSeq?: number, unreadAtMs?: number }} reader
 *   `readSeq` is for an event outside the window, where `readNo` can include the user's own later messages
 * @returns {Event}
 */
export function timed(event, { me, readNo, readSeq = Infinity, nowMs, markedSeq = Infinity, unreadAtMs = nowMs }) {
  const { timer, created_at_ms: sentMs } = event;
  if (!timer || event.deleted_at_ms !== undefined) return event;
  const afterMs = timer.after_s * 1000;
  const isUnread = event.message_no > readNo || (event.seq > readSeq && !event.silent);
  const waits = timer.from === "reading" && event.sender_id !== me && isUnread;
  let atMs = event.disappears_at_ms ?? sentMs + afterMs + (waits ? UNREAD_MS_MAX : 0);
  const readAtMs = event.seq <= markedSeq ? nowMs : Math.max(sentMs, unreadAtMs);
  if (event.waits_for_reading && !waits) atMs = Math.min(atMs, readAtMs + afterMs);
  if (atMs <= nowMs) return disappeared(event, atMs);
  if (atMs === event.disappears_at_ms && waits === event.waits_for_reading) return event;
  return { ...event, disappears_at_ms: atMs, waits_for_reading: waits };
}

/**
 * What stays of a message whose time is over. Its session and index show its sender who could not read it.
 * @param {Event} event
 * @param {number} atMs
 * @returns {Event}
 */
export function disappeared(event, atMs) {
  const { key_version, nonce = "" } = event;
  return { ...emptied(event, atMs), ...(key_version && { key_version, nonce: String(Number.parseInt(nonce, 10)) }) };
}

/** Whether nothing is shown of it any more. The first message of a thread keeps its place. */
export function hasDisappeared(/** @type {Event} */ event) {
  return event.timer !== undefined && event.deleted_at_ms !== undefined && !event.replies;
}

/** Whether it changed the timer of new messages. */
export function setsTimer(/** @type {Event} */ { changed = [] }) {
  return changed.some((name) => name.startsWith("disappear_"));
}
