// Which messages an open app alerts the user to, by a notification or a banner, and when such an alert must be removed.

import { mentionsUser } from "../model/mentions.js";
import { isDeleted } from "./deleted.js";

/** @import { Client, Event } from "../index.js" */
/** @import { QuietHours } from "../push/push.js" */

/** Only a message younger than this causes an alert. Older ones come from catching up, and the list shows them. */
const FRESH_MS = 60_000;
const MINUTES_PER_DAY = 1_440;

/**
 * Whether a message that has arrived deserves an alert, if the user is not looking at its conversation.
 * @param {Client} client
 * @param {Event} message
 */
export function deservesAlert(client, message) {
  const conversation = client.conversation(message.conversation_id);
  const isNews = !client.isMine(message) && !message.silent && client.clock.now() - message.created_at_ms < FRESH_MS;
  if (!conversation || !isNews || isAlertOver(client, message)) return false;
  const isQuiet = conversation.isMutedAt(client.clock.now()) || conversation.kind === "large_group";
  return !isQuiet || mentionsUser(message, client.userId);
}

/**
 * Whether the message is read, deleted, cleared or expired, or its sender is blocked. Ask after each `change`.
 * @param {Client} client
 * @param {Event} message
 */
export function isAlertOver(client, message) {
  const conversation = client.conversation(message.conversation_id);
  if (!conversation || client.blocks.has(message.sender_id) || isDeleted(client, conversation, message)) return true;
  const { seq, thread_seq: threadSeq } = message;
  const { readSeq, kept } = conversation;
  return seq <= readSeq || kept.threads_read.some((it) => it.thread_seq === threadSeq && it.read_seq >= seq);
}

/**
 * Whether it is now within the user's quiet hours, in which not even a mention notifies.
 * @param {Client} client
 * @param {QuietHours | null | undefined} hours as from `GET /v1/notifications`
 */
export function isInQuietHours(client, hours) {
  if (!hours) return false;
  const { from_minute: from, to_minute: to } = hours;
  const minute = minuteOfDay(client.clock.now(), hours);
  return from <= to ? minute >= from && minute < to : minute >= from || minute < to;
}

function minuteOfDay(/** @type {number} */ atMs, /** @type {QuietHours} */ { time_zone: timeZone, utc_offset = 0 }) {
  try {
    const options = /** @type {const} */ ({ timeZone, hour: "numeric", minute: "numeric", hourCycle: "h23" });
    const [hour, minute] = timeZone ? new Intl.DateTimeFormat("en", options).format(atMs).split(":") : [];
    if (minute) return Number(hour) * 60 + Number(minute);
  } catch {
    // This device does not know the zone.
  }
  return (Math.floor(atMs / 60_000) + utc_offset) % MINUTES_PER_DAY;
}
