// A conversation's main column: where it is scrolled to, what counts as read, and when older messages are fetched.
//
// One rule places it. While the user is at the end it follows new messages, but it never scrolls past an unread one.
// Only what has been in view is marked as read.

import { nextChange } from "../model/waiting.js";
import { foldThreads, hasUnreadBefore, messageOf } from "../model/rows.js";
import { isIdle } from "../ui/activity.js";
import { toast } from "../ui/announce.js";
import { button, h, redraw, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { dayOf } from "../words/time.js";
import { MessageList, isWatched } from "./message-list.js";

const NEAR_TOP_PX = 600;

/** The column fetches no further back by itself, to reach the first unread message or a search hit. */
const REACH_EVENTS = 2_000;
const LARGE_PAGE = { limit: 200 };

export class ConversationLog {
  #client;
  #conversation;
  #list;
  #jump;
  #resizes = new ResizeObserver(() => this.#settle());
  #follows = true;
  /** The window began here when more was last fetched: a request that fails is not repeated at once. */
  #askedBeforeSeq = 0;

  /** @param {Omit<Surroundings, "reveal">} surroundings */
  constructor(surroundings) {
    this.#client = surroundings.app.client;
    this.#conversation = surroundings.conversation;
    this.#list = new MessageList({ ...surroundings, reveal: (id) => this.reveal(id) }, "Messages", () =>
      this.#scrolled(),
    );
    this.#jump = button({ class: "jump", testid: "jump-latest", onclick: () => this.toLatest() });
    this.element = h("div", { class: "log" }, this.#list.element, this.#jump);
    for (const element of [this.#list.element, this.#list.column]) this.#resizes.observe(element);
  }

  render() {
    const conversation = this.#conversation;
    // What comes while the user looks elsewhere gets a line of its own.
    if (isIdle() && conversation.unread > 0) conversation.unreadFromNo = conversation.readNo;
    this.#showRows();
    setText(this.#list.head, this.#headText());
    if (this.#lacksUnread) this.#fetchMore();
    this.#settle();
  }

  /** The user skips what is unread. */
  toLatest() {
    this.#follows = true;
    this.#client.markRead();
    this.render();
  }

  /** Resolves with the event, unless it is too far back. */
  async loadBackTo(/** @type {number} */ seq) {
    const found = () => this.#conversation.log.events.find((event) => event.seq === seq);
    if (this.#conversation.log.knownSeq - seq <= REACH_EVENTS)
      await this.#loadUntil(() => this.#conversation.log.firstSeq <= seq);
    return found();
  }

  /** Scrolls to a message, and highlights it. */
  async reveal(/** @type {string} */ id) {
    await this.#loadUntil(() => this.#conversation.log.find(id) !== null);
    this.render();
    if (this.#list.reveal(id)) this.#scrolled();
    else toast("That message is too far back. Search for it.");
  }

  close() {
    this.#resizes.disconnect();
  }

  #showRows() {
    const rows = foldThreads(this.#client.timeline(this.#conversation, dayOf));
    this.#list.show([...rows, ...this.#client.streams.in(this.#conversation)]);
  }

  async #loadUntil(/** @type {() => boolean} */ isDone) {
    const conversation = this.#conversation;
    while (!isDone() && conversation.hasOlder && conversation.log.events.length <= REACH_EVENTS) {
      const [before, wasLoading] = [conversation.log.firstSeq, conversation.loadingOlder];
      await (wasLoading ? nextChange(this.#client) : this.#client.loadOlder(conversation, LARGE_PAGE));
      if (!wasLoading && conversation.log.firstSeq === before) return;
    }
  }

  get #lacksUnread() {
    return hasUnreadBefore(this.#conversation) && this.#conversation.log.events.length < REACH_EVENTS;
  }

  /** After anything has changed its size. */
  #settle() {
    const scroller = this.#list.element;
    if (scroller.clientHeight === 0) return;
    if (this.#follows) this.#follow();
    this.#noteSeen();
    // A window of nothing but reactions or replies has nothing to scroll.
    if (scroller.scrollHeight === scroller.clientHeight) this.#fetchMore();
  }

  /** Without being asked to. */
  #fetchMore() {
    const { loadingOlder, log } = this.#conversation;
    if (this.#client.state !== "online") this.#askedBeforeSeq = 0;
    else if (!loadingOlder && this.#askedBeforeSeq !== log.firstSeq && log.events.length < REACH_EVENTS) {
      this.#askedBeforeSeq = log.firstSeq;
      this.#client.loadOlder(this.#conversation, LARGE_PAGE);
    }
  }

  #follow() {
    const conversation = this.#conversation;
    const isUnread = (/** @type {import("../model/rows.js").Row} */ row) =>
      (messageOf(row)?.message_no ?? 0) > conversation.readNo;
    const firstUnread = conversation.unread > 0 && !this.#lacksUnread ? this.#list.rows.find(isUnread) : undefined;
    this.#list.scrollToEndOr(firstUnread);
    this.#follows = this.#list.isAtEnd;
    if (this.#follows || conversation.unreadFromNo === conversation.readNo) return;
    conversation.unreadFromNo = conversation.readNo;
    this.#showRows();
  }

  #scrolled() {
    if (this.#list.element.clientHeight === 0) return;
    this.#follows = this.#list.isAtEnd;
    this.#noteSeen();
    if (this.#list.element.scrollTop < NEAR_TOP_PX) this.#client.loadOlder(this.#conversation);
  }

  #noteSeen() {
    const { unread } = this.#conversation;
    redraw(this.#jump, [this.#follows, unread], () =>
      this.#follows ? [] : [icons.down(), h("span", {}, unread > 0 ? `${unread} unread` : "Latest")],
    );
    if (!isWatched() || this.#lacksUnread || unread === 0 || this.#client.shown !== this.#conversation) return;
    const seen = this.#list.lastSeen();
    if (this.#follows) this.#client.markRead();
    else if (seen) this.#client.markRead(seen);
  }

  #headText() {
    const { loadingOlder, isMember, hasOlder, joinedSeq, deletedSeq, goneSeq, isActive, log } = this.#conversation;
    const hasRows = this.#list.rows.length > 0;
    if (!isMember && !hasRows) return "You can no longer read this conversation.";
    if (hasOlder) return loadingOlder ? "Loading earlier messages…" : "";
    const isOnline = this.#client.state === "online";
    if (!log.last && log.knownSeq > goneSeq) return isOnline ? "" : "The messages load when the connection is back.";
    if (goneSeq > deletedSeq && goneSeq >= joinedSeq) return "You have cleared the earlier messages.";
    if (log.firstSeq > joinedSeq) return "Earlier messages have expired.";
    if (hasRows && log.last)
      return joinedSeq > deletedSeq + 1 ? "This is where you joined." : "This is where the conversation begins.";
    return !hasRows && this.#conversation.newestNo === 0 && isActive && isOnline ? "No messages yet. Say hello." : "";
  }
}
