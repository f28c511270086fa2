// What counts as read in a thread.

import { isReading } from "../model/conversation.js";
import { eventsOfRow } from "./following.js";

/** @import { Client, Conversation, Event } from "../index.js" */
/** @import { Row } from "./rows.js" */

export class ThreadMarks {
  #client;
  #id;
  #rows;
  /** The server keeps only the newest marks, so that of an old thread may never show in `kept`. */
  #markedSeq = 0;

  /**
   * @param {Client} client
   * @param {string} id of the conversation
   * @param {() => Row[]} rows of the thread
   */
  constructor(client, id, rows) {
    this.#client = client;
    this.#id = id;
    this.#rows = rows;
  }

  /** The replies up to this one are read. The user's own reply counts too, unless it keeps earlier messages unread. */
  readSeq = () => {
    const events = this.#events;
    const threadSeq = events[0]?.thread_seq ?? events[0]?.seq;
    const mark = this.#client.conversation(this.#id)?.kept.threads_read.find((it) => it.thread_seq === threadSeq);
    const own = events.findLast((event) => event.sender_id === this.#client.userId && isReading(event));
    return Math.max(this.#markedSeq, mark?.read_seq ?? 0, own?.seq ?? 0);
  };

  /** Marks the thread as read, up to this message or to its end. The conversation's own mark follows, as far as all before is seen. */
  markRead = (/** @type {Event | undefined} */ upTo = this.#events.at(-1)) => {
    const [client, conversation] = [this.#client, this.#client.conversation(this.#id)];
    if (!upTo || !conversation || client.isInBackground) return;
    if (upTo.thread && upTo.seq > this.readSeq()) {
      this.#markedSeq = upTo.seq;
      void client.threads.markRead(conversation, upTo);
    }
    const shown = new Set(this.#events.filter((it) => it.seq <= upTo.seq).map((it) => it.id));
    const last = client.shown === conversation && lastSeen(conversation, client.userId, shown);
    if (last) client.markRead(last);
  };

  get #events() {
    return this.#rows()
      .flatMap(eventsOfRow)
      .sort((a, b) => a.seq - b.seq);
  }
}

/**
 * How far the conversation's read mark can advance: over the messages seen in threads, to the first unseen one.
 * @param {Conversation} conversation
 * @param {string} me
 * @param {Set<string>} shown
 */
function lastSeen({ log, kept, readNo, unread }, me, shown) {
  /** @type {Event | undefined} */
  let last;
  for (const event of unread === 0 ? [] : log.events) {
    if (event.kind !== "message" || event.silent || event.message_no <= readNo) continue;
    const isSeen =
      shown.has(event.id) ||
      event.sender_id === me ||
      event.deleted_at_ms !== undefined ||
      kept.threads_read.some((it) => it.thread_seq === event.thread_seq && it.read_seq >= event.seq);
    if (!isSeen || event.message_no !== (last?.message_no ?? readNo) + 1) break;
    last = event;
  }
  return last;
}
