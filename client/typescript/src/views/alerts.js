// Which messages an open app alerts the user to, by a notification or a banner, and when such an alert must be removed.

import { mentionsUser } from "../model/mentions.js";
import { isDeleted } from "./deleted.js";

/** @import { Client, Conversation, Event } from "../index.js" */
/** @import { QuietHours } from "../push/push.js" */

/** Only a message younger than this causes an alert. Older ones come from catching up, and the list shows them. */
const FRESH_MS = 60_000;
const LARGE_GROUP_PAUSE_MS = 60_000;
const MINUTES_PER_DAY = 1_440;

/** @type {WeakMap<Conversation, Pick<Event, "id" | "created_at_ms">>} each large group's last alert without a mention */
const lastAlerts = new WeakMap();

/**
 * Whether a message that has arrived deserves an alert, if the user is not looking at its conversation. In a large
 * group, a message without a mention that gets `true` starts a minute in which only mentions do.
 * @param {Client} client
 * @param {Event} message
 */
export function deservesAlert(client, message) {
  const conversation = client.conversation(message.conversation_id);
  const isNews = !client.isMine(message) && !message.silent && client.clock.now() - message.created_at_ms < FRESH_MS;
  if (!conversation || !isNews || conversation.notify === "nothing" || isAlertOver(client, message)) return false;
  if (mentionsUser(message, client.userId)) return true;
  if (conversation.notify === "mentions" || conversation.isMutedAt(client.clock.now())) return false;
  if (conversation.kind !== "large_group") return true;
  const { id, created_at_ms } = message;
  const last = lastAlerts.get(conversation);
  if (last && created_at_ms - last.created_at_ms < LARGE_GROUP_PAUSE_MS) return id === last.id;
  lastAlerts.set(conversation, { id, created_at_ms });
  return true;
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
