// The rows of a conversation's main column. Replies in threads are folded away there. Pure.

/**
 * Consecutive replies in one thread, where the thread's first message is not right above them.
 * @typedef {{ type: "replies", key: string, thread: string, count: number, last: MessageItem }} RepliesRow
 */
/** @typedef {TimelineItem | RepliesRow} Row */

/**
 * @param {TimelineItem[]} items
 * @returns {Row[]}
 */
export function foldThreads(items) {
  /** @type {Row[]} */
  const rows = [];
  let wasFolded = false;
  for (const item of items) {
    const above = rows.at(-1);
    // One that was refused stays in sight, for it needs the user.
    if (item.type !== "message" || !item.thread || item.state === "failed") {
      rows.push(item.type === "message" && wasFolded ? { ...item, startsGroup: true } : item);
      wasFolded = false;
      continue;
    }
    wasFolded = true;
    if (above?.type === "message") above.endsGroup = true;
    if (item.isDeleted || (above?.type === "message" && above.event?.id === item.thread)) continue;
    if (above?.type === "replies" && above.thread === item.thread)
      Object.assign(above, { count: above.count + 1, last: item });
    else rows.push({ type: "replies", key: `replies-${item.key}`, thread: item.thread, count: 1, last: item });
  }
  return rows;
}

/** The newest message that a row stands for. */
export function messageOf(/** @type {Row} */ row) {
  return row.type === "message" ? row.event : row.type === "replies" ? row.last.event : null;
}

/** Whether unread messages lie before the oldest event that is held. */
export function hasUnreadBefore(/** @type {Conversation} */ { log, hasOlder, readNo }) {
  const [first] = log.events;
  return Boolean(first) && hasOlder && first.message_no - Number(first.kind === "message" && !first.silent) > readNo;
}
