// The list of conversations. It is one stop for the Tab key; arrow keys move in it.

import { previewLeadOf, quietText, summaryOf, typingText } from "../tertulia-client/views/index.js";
import { avatar, setAvatar } from "../ui/avatar.js";
import { KeyedList, button, focusNear, h, iconButton, redraw, setText } from "../ui/dom.js";
import { moveFocus } from "../ui/focus.js";
import * as icons from "../ui/icons.js";
import { onLongPress } from "../ui/long-press.js";
import { fullTitleOf, titleOf } from "../words/names.js";
import { badgeText } from "../words/summaries.js";
import { format, t, words } from "../words/texts.js";
import { openKeepMenu } from "./conversation-menu.js";
import { tick } from "./tick.js";

/** @typedef {import("../tertulia-client/views/index.js").ConversationRow} ConversationRow */

/** The rows that count as on screen while the browser reports none, as in a hidden list or tab. */
const FIRST_ROWS = 15;
/** A list of up to so many rows draws all of them after each change. */
const SHORT_ROWS = 50;
/** Rows that pass by faster than this are not reported. */
const SCROLL_PAUSE_MS = 100;

export class ConversationList {
  #screen;
  #rows;
  /** @type {ConversationRow[]} */
  #conversations = [];
  /** @type {WeakSet<Element>} */
  #visible = new WeakSet();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  /** @type {HTMLElement | null} */
  #stop = null;
  /** @type {string | undefined} */
  #openId;
  /** @type {WeakMap<Element, () => void>} draws a row that was passed over while it was out of view */
  #deferred = new WeakMap();

  constructor(/** @type {App} */ app) {
    this.element = h("ul", { class: "conversations", testid: "conversation-list" });
    this.element.onkeydown = (event) => this.#makeStop(moveFocus(event, this.#buttons()));
    this.#screen = app.client.screen;
    const observer = new IntersectionObserver((entries) => this.#observed(entries));
    app.signal.addEventListener("abort", () => {
      observer.disconnect();
      this.render([], undefined);
    });
    this.#rows = new KeyedList(
      this.element,
      (/** @type {ConversationRow} */ it) => it.id,
      (it) => {
        const view = row(app, it, () => it.id === this.#openId);
        observer.observe(view.element);
        /** @type {unknown[]} */
        let drawn = [];
        // Names and times change without a new row. A long list draws those changes only where they are seen.
        const update = (/** @type {ConversationRow} */ chat) => {
          const state = [chat, chat.id === this.#openId];
          const isSame = state.every((part, index) => part === drawn[index]);
          if (isSame && this.#conversations.length > SHORT_ROWS && !this.#visible.has(view.element))
            return void this.#deferred.set(view.element, () => view.update(chat));
          drawn = state;
          this.#deferred.delete(view.element);
          view.update(chat);
        };
        return { element: view.element, update };
      },
    );
  }

  #observed(/** @type {IntersectionObserverEntry[]} */ entries) {
    for (const { target, isIntersecting } of entries) this.#visible[isIntersecting ? "add" : "delete"](target);
    this.#screen.peek(() => entries.forEach((it) => it.isIntersecting && this.#deferred.get(it.target)?.()));
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#report(), SCROLL_PAUSE_MS);
  }

  #report() {
    const visible = this.#conversations.filter((it) => this.#visible.has(this.#rows.elementOf(it) ?? this.element));
    const onScreen = visible.length > 0 ? visible : this.#conversations.slice(0, FIRST_ROWS);
    this.#screen.show(
      this,
      onScreen.map((it) => it.id),
    );
  }

  /**
   * @param {ConversationRow[]} conversations
   * @param {string | undefined} openId
   */
  render(conversations, openId) {
    this.#openId = openId;
    this.#conversations = conversations;
    this.#screen.peek(() => this.#rows.show(conversations));
    this.#report();
    const buttons = this.#buttons();
    const focused = focusNear(this.element);
    const current = buttons.find((it) => it === focused) ?? buttons.find((it) => it.ariaCurrent === "true");
    this.#makeStop(current ?? (this.#stop?.isConnected ? this.#stop : buttons[0]));
  }

  focusTarget() {
    return this.#stop?.isConnected ? this.#stop : null;
  }

  #buttons() {
    return /** @type {HTMLElement[]} */ ([...this.element.querySelectorAll(".row")]);
  }

  #makeStop(/** @type {HTMLElement | undefined} */ element) {
    if (!element || element === this.#stop) return;
    if (this.#stop) this.#stop.tabIndex = -1;
    element.tabIndex = 0;
    this.#stop = element;
  }
}

/**
 * @param {App} app
 * @param {ConversationRow} first
 * @param {() => boolean} isOpen
 */
function row(app, { conversation }, isOpen) {
  const { client } = app;
  const picture = avatar();
  const name = h("strong", { class: "row-name" });
  const marks = h("span", { class: "row-marks" });
  const time = h("time");
  const preview = h("span", { class: "row-preview", testid: "preview" });
  const count = h("span", { testid: "unread" });
  const badge = h("span", { class: "badge", part: "badge", role: "img" }, count);
  const mention = h("span", { class: "badge", role: "img", "aria-label": t.mentioned, testid: "mentioned" }, "@");
  const lines = [
    h("span", { class: "row-line" }, name, marks, time),
    h("span", { class: "row-line" }, preview, mention, badge),
  ];
  const open = button(
    { class: "row", part: "conversation-item", tabindex: -1, onclick: () => app.go(conversation) },
    picture,
    ...lines,
  );
  const more = iconButton(t.options, icons.more, {
    tabindex: -1,
    testid: "row-menu",
    onclick: () => openKeepMenu(app, conversation, more),
  });
  onLongPress(open, () => openKeepMenu(app, conversation, open));
  const element = h("li", { testid: "conversation", "data-conversation-id": conversation.id }, open, more);

  const update = (/** @type {ConversationRow} */ chat) => {
    // A conversation that was deleted and opened again is a new object with the same id.
    ({ conversation } = chat);
    const { id, peerId, isGroup, isNotes, unread, preview: newest, atMs } = chat;
    const { isPinned, isMarkedUnread } = chat;
    const { settings } = conversation;
    const title = titleOf(client, conversation);
    element.dataset.name = fullTitleOf(client, conversation);
    open.ariaCurrent = String(isOpen());
    setAvatar(picture, peerId ?? id, title, {
      isGroup,
      pictureUrl: chat.avatarUrl,
      isOnline: chat.isOnline && !isNotes,
    });
    setText(name, element.dataset.name);
    setText(time, atMs ? words.format.short(atMs) : "");
    const message = newest?.type === "message" ? newest : null;
    const hasOlderFailure = chat.hasFailures && message?.progress !== "failed";
    const quiet = quietText(t, chat);
    redraw(marks, [isPinned, quiet, settings.closed, hasOlderFailure], () => [
      hasOlderFailure && tick("failed"),
      settings.closed && mark(t.web.closed, icons.lock),
      quiet && mark(quiet, icons.bellOff),
      isPinned && mark(t.pinned, icons.pin),
    ]);
    const typing = typingText(client, words, chat, chat.typing);
    const draft = isOpen() || settings.closed ? "" : chat.draft.trim();
    const lead = newest || chat.isPreviewLoading ? previewLeadOf(client, words, chat) : t.noMessages;
    const summary = lead + (message ? summaryOf(words, message) : "");
    redraw(preview, [typing, draft, summary, message?.progress], () => {
      if (typing) return [h("span", { class: "accent" }, typing)];
      if (draft) return [h("b", { class: "accent" }, `${t.draft}:`), h("span", {}, summaryOf(words, { text: draft }))];
      return [message?.progress && !message.isDeleted && tick(message.progress), h("span", {}, summary)];
    });
    mention.hidden = chat.mentions === 0;
    badge.hidden = count.hidden = unread === 0 && !isMarkedUnread;
    open.classList.toggle("has-unread", unread > 0 || isMarkedUnread);
    badge.classList.toggle("muted", quiet !== "");
    badge.ariaLabel = unread > 0 ? format(t.unread, { count: unread }) : t.markedUnread;
    setText(count, badgeText(unread));
  };
  return { element, update };
}

/**
 * @param {string} label
 * @param {() => SVGElement} icon
 */
function mark(label, icon) {
  return h("span", { role: "img", "aria-label": label, title: label }, icon());
}
