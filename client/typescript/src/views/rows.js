// Timeline items with all that it takes to draw each one alone.

import { mentionsUser } from "../model/mentions.js";

/** @typedef {import("../model/timeline.js").MessageItem} MessageItem */
/** @typedef {import("../model/timeline.js").TimelineItem} TimelineItem */
/** @typedef {Pick<MessageItem, "sender" | "text" | "isDeleted" | "attachments">} Quoted */
/** @typedef {MessageItem & { quoted: Quoted | null, replyCount: number, isPinned: boolean, mentionsMe: boolean }} MessageRow */
/**
 * Consecutive replies in a thread whose first message is not right above them.
 * @typedef {{ type: "replies", key: string, atMs: number, thread: string, count: number, last: MessageItem }} RepliesRow
 */
/** @typedef {Exclude<TimelineItem, MessageItem> | MessageRow | RepliesRow} Row */

export const localDayOf = (/** @type {number} */ ms) =>
  Math.floor((ms - new Date(ms).getTimezoneOffset() * 60_000) / 86_400_000);

/**
 * @param {TimelineItem[]} items
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {string} me
 * @returns {Row[]}
 */
export function rowsOf(items, { settings }, me) {
  /** @type {Map<string, MessageItem>} */
  const above = new Map();
  const pinned = new Set(settings.pinned.map((pin) => pin.message_id));
  return items.map((item) => {
    if (item.type !== "message") return item;
    const { event, quote } = item;
    if (event) above.set(event.id, item);
    return {
      ...item,
      quoted: quote && quotedOf(above.get(quote.id), quote.event),
      replyCount: event?.replies?.count ?? 0,
      isPinned: event !== null && pinned.has(event.id),
      mentionsMe: event !== null && mentionsUser(event, me),
    };
  });
}

/**
 * The item is preferred, because it is decrypted and has unsent changes.
 * @param {MessageItem | undefined} item
 * @param {import("../protocol.js").Event | null} event
 * @returns {Quoted | null}
 */
function quotedOf(item, event) {
  if (item) {
    const { sender, text, isDeleted, attachments } = item;
    return { sender, text: isDeleted ? undefined : text, isDeleted, attachments };
  }
  if (!event) return null;
  const { sender_id: sender, content: text, attachments = [] } = event;
  return { sender, text, isDeleted: event.deleted_at_ms !== undefined, attachments };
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
