// A thread beside its conversation. Like the main column, it never scrolls past an unread reply, and marks only what was in view.

import { Excerpt, threadSource } from "../model/excerpts.js";
import { messageOf } from "../model/rows.js";
import { isEditable } from "../tertulia-client/index.js";
import { isTouch } from "../ui/dom.js";
import { dayOf } from "../words/time.js";
import { Composer } from "./composer.js";
import { MessageList, isWatched } from "./message-list.js";
import { showExcerpt } from "./message-panels.js";
import { panelFrame } from "./panel.js";

/** It fetches no further back by itself to reach the first unread reply. */
const REACH_REPLIES = 500;

export class ThreadPanel {
  #client;
  #conversation;
  #id;
  #excerpt;
  #composer;
  #list;
  #heading;
  #follows = true;
  /** The server keeps only the newest marks, so that of an old thread may never show in `kept`. */
  #markedSeq = 0;

  /**
   * @param {App} app
   * @param {Conversation} conversation
   * @param {() => void} changed
   * @param {string} id of its first message
   */
  constructor(app, conversation, changed, id) {
    const { client } = app;
    this.#client = client;
    this.#conversation = conversation;
    this.#id = id;
    this.#excerpt = new Excerpt(conversation, { ...threadSource(client, conversation, id), changed });
    const composer = new Composer(app, conversation, {
      thread: id,
      sent: () => this.#toLatest(),
      lastEditable: () => this.#excerpt.events.findLast((event) => isEditable(event, client.userId)) ?? null,
    });
    const reveal = (/** @type {string} */ it) => this.reveal(it);
    this.#composer = composer;
    this.#list = new MessageList(
      { app, conversation, composer, isThread: true, reveal },
      "Messages of the thread",
      () => this.#scrolled(),
    );
    const { element, heading } = panelFrame(app, conversation, "Thread", this.#list.element, composer.element);
    this.element = element;
    this.#heading = heading;
    composer.takeDropsOn(element);
  }

  render() {
    const { events } = this.#excerpt;
    const items = this.#client.excerpt(this.#conversation, events, { thread: this.#id, dayOf });
    items.push(...this.#client.streams.in(this.#conversation, this.#id));
    this.#composer.render();
    showExcerpt(this.#client, this.#list, this.#excerpt, items, this.#oldestReply?.seq);
    if (this.#lacksUnread) this.#excerpt.loadOlder(this.#oldestReply?.seq ?? 0);
    if (this.#follows && this.#isComplete) {
      const readSeq = this.#readSeq;
      this.#list.scrollToEndOr(this.#list.rows.find((row) => (messageOf(row)?.seq ?? 0) > readSeq));
      this.#follows = this.#list.isAtEnd;
    }
    this.#noteSeen();
  }

  reveal(/** @type {string} */ id) {
    if (this.#list.reveal(id)) this.#follows = false;
  }

  focusTarget() {
    return (isTouch() ? null : this.#composer.focusTarget()) ?? this.#heading;
  }

  close() {
    this.#composer.close();
  }

  /** The first message may be gone, or from before the user joined. */
  get #oldestReply() {
    return this.#excerpt.events.find((event) => event.thread);
  }

  /** Who replies has read what came before. */
  get #readSeq() {
    const { events } = this.#excerpt;
    const threadSeq = events[0]?.thread_seq ?? events[0]?.seq;
    const mark = this.#conversation.kept.threads_read.find((it) => it.thread_seq === threadSeq);
    const own = events.findLast((event) => event.sender_id === this.#client.userId && !event.on_behalf);
    return Math.max(this.#markedSeq, mark?.read_seq ?? 0, own?.seq ?? 0);
  }

  get #lacksUnread() {
    const { events, hasOlder } = this.#excerpt;
    return hasOlder && events.length < REACH_REPLIES && (this.#oldestReply?.seq ?? 0) > this.#readSeq;
  }

  /** Whether all that is unread is here, as far as it can be. */
  get #isComplete() {
    return this.#client.state !== "online" || (this.#excerpt.state === "loaded" && !this.#lacksUnread);
  }

  #toLatest() {
    this.#mark(this.#excerpt.events.at(-1));
    this.#follows = true;
  }

  #scrolled() {
    this.#follows = this.#list.isAtEnd;
    this.#noteSeen();
  }

  #noteSeen() {
    if (this.#isComplete && isWatched()) this.#mark(this.#list.lastSeen());
  }

  #mark(/** @type {ChatEvent | null | undefined} */ reply) {
    if (!reply?.thread || reply.seq <= this.#readSeq) return;
    this.#markedSeq = reply.seq;
    this.#client.threads.markRead(this.#conversation, reply);
  }
}
