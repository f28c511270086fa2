// Threads. Replies are in the conversation's log like other messages; what lies before its window is read from here.

import { patiently } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */

export class Threads {
  #connection;
  #keeper;
  #archive;

  /**
   * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, keeper: import("./keeper.js").Keeper,
   *   archive?: import("../sqlite/archive.js").Archive }} parts
   */
  constructor({ connection, keeper, archive }) {
    this.#connection = connection;
    this.#keeper = keeper;
    this.#archive = archive;
  }

  /**
   * A message and its replies, the oldest first: the newest page, unless `range` says otherwise. The message is missing
   * if the user cannot read it. Needs a connection, unless SQLite has the thread; if that may lack replies, the page is `incomplete`.
   * @param {Conversation} conversation
   * @param {string} messageId
   * @param {{ after_seq?: number, before_seq?: number, limit?: number }} [range]
   * @returns {Promise<{ messages: Event[], has_more: boolean, incomplete?: boolean }>}
   */
  async page(conversation, messageId, range) {
    const stored = this.#archive && (await this.#archive.thread(conversation, messageId, range));
    if (stored && !(stored.incomplete && this.#connection.isOnline && conversation.isMember)) return stored;
    const query = { conversation_id: conversation.id, message_id: messageId, ...range };
    return patiently(() => this.#connection.request("thread:get", query));
  }

  /**
   * Those in which this user has written, the one with the newest reply first. Needs a connection.
   * @param {Conversation} conversation
   * @returns {Promise<{ message: Event, unread: number }[]>}
   */
  async list(conversation) {
    const query = { conversation_id: conversation.id };
    return (await patiently(() => this.#connection.request("thread:list", query))).threads;
  }

  /**
   * Marks a thread as read: up to this reply, or all replies that its first message tells of.
   * @param {Conversation} conversation
   * @param {Event} message
   */
  async markRead(conversation, { seq, thread_seq, replies }) {
    const mark = thread_seq ? { thread_seq, read_seq: seq } : replies && { thread_seq: seq, read_seq: replies.last_seq };
    if (mark) await this.#keeper.add(conversation, { threads_read: [mark] });
  }
}
