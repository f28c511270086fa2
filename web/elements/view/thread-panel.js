// A thread beside its conversation. It follows and marks as read as the main column does.

import { Following, eventOfRow, threadView } from "../tertulia-client/views/index.js";
import { isTouch } from "../ui/dom.js";
import { t } from "../words/texts.js";
import { Composer } from "./composer.js";
import { MessageList, isWatched } from "./message-list.js";
import { showExcerpt } from "./message-panels.js";
import { panelFrame } from "./panel.js";

/** It fetches no further back by itself to reach the first unread reply. */
const REACH_REPLIES = 500;

export class ThreadPanel {
  #client;
  #conversation;
  #app;
  #unsubscribe;
  #excerpt;
  #composer;
  #list;
  #heading;
  #follows = true;
  #following;
  /** The server keeps only the newest marks, so that of an old thread may never show in `kept`. */
  #markedSeq = 0;

  /**
   * @param {App} app
   * @param {Conversation} conversation
   * @param {string} id of its first message
   */
  constructor(app, conversation, id) {
    const { client } = app;
    this.#client = client;
    this.#conversation = conversation;
    this.#app = app;
    this.#following = new Following(client);
    this.#excerpt = threadView(client, conversation.id, id);
    this.#unsubscribe = this.#excerpt.subscribe(app.changed);
    const composer = new Composer(app, conversation, {
      thread: id,
      sent: () => this.#toLatest(),
      rows: () => this.#excerpt.getSnapshot().items,
    });
    const reveal = (/** @type {string} */ it) => this.reveal(it);
    this.#composer = composer;
    this.#list = new MessageList({ app, conversation, composer, isThread: true, reveal }, t.thread, () =>
      this.#scrolled(),
    );
    const { element, heading } = panelFrame(app, conversation, t.thread, this.#list.element, composer.element);
    this.element = element;
    this.#heading = heading;
    composer.takeDropsOn(element);
  }

  render() {
    if (this.#list.hasLeftEnd) this.#follows = false;
    this.#composer.render();
    showExcerpt(this.#list, [this.#excerpt]);
    if (this.#lacksUnread && !this.#excerpt.getSnapshot().error) this.#excerpt.loadOlder();
    if (this.#follows && this.#isComplete) {
      const readSeq = this.#readSeq;
      const firstUnread = this.#list.rows.find((row) =>
        eventOfRow(row)?.thread ? (eventOfRow(row)?.seq ?? 0) > readSeq : false,
      );
      this.#list.scrollToEndOr(this.#following.stopAt(firstUnread, { isWatched: isWatched(this.#app, this.#list) }));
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
    this.#unsubscribe();
    this.#composer.close();
  }

  get #events() {
    return this.#excerpt.getSnapshot().items.flatMap((row) => eventOfRow(row) ?? []);
  }

  /** The first message may be gone, or from before the user joined. */
  get #oldestReply() {
    return this.#events.find((event) => event.thread);
  }

  /** Who replies has read what came before. */
  get #readSeq() {
    const events = this.#events;
    const threadSeq = events[0]?.thread_seq ?? events[0]?.seq;
    const mark = this.#conversation.kept.threads_read.find((it) => it.thread_seq === threadSeq);
    const own = events.findLast((event) => event.sender_id === this.#client.userId && !event.on_behalf);
    return Math.max(this.#markedSeq, mark?.read_seq ?? 0, own?.seq ?? 0);
  }

  get #lacksUnread() {
    const { hasOlder } = this.#excerpt.getSnapshot();
    return hasOlder && this.#events.length < REACH_REPLIES && (this.#oldestReply?.seq ?? 0) > this.#readSeq;
  }

  /** Whether all that is unread is here, as far as it can be. */
  get #isComplete() {
    const { isLoading, error } = this.#excerpt.getSnapshot();
    return this.#client.state !== "online" || (!isLoading && !error && !this.#lacksUnread);
  }

  #toLatest() {
    this.#mark(this.#events.at(-1));
    this.#list.scrollToEndOr();
    this.#follows = true;
  }

  #scrolled() {
    this.#follows = this.#list.isAtEnd;
    this.#noteSeen();
  }

  #noteSeen() {
    if (this.#isComplete && isWatched(this.#app, this.#list)) this.#mark(this.#list.lastSeen());
  }

  #mark(/** @type {ChatEvent | null | undefined} */ reply) {
    if (!reply?.thread || reply.seq <= this.#readSeq) return;
    this.#markedSeq = reply.seq;
    this.#client.threads.markRead(this.#conversation, reply);
  }
}
