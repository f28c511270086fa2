// The list of conversations. It is one stop for the Tab key; arrow keys move in it.

import { isMuted } from "../model/listing.js";
import { avatar, setAvatar } from "../ui/avatar.js";
import { KeyedList, button, h, iconButton, redraw, setText, spoken } from "../ui/dom.js";
import { moveFocus } from "../ui/focus.js";
import * as icons from "../ui/icons.js";
import { onLongPress } from "../ui/long-press.js";
import { fullTitleOf, pictureOf, titleOf } from "../words/names.js";
import { messageText, previewText, typingText } from "../words/summaries.js";
import { shortTime } from "../words/time.js";
import { openKeepMenu } from "./conversation-menu.js";
import { tick } from "./tick.js";

const UNREAD_SHOWN_MAX = 999;

export class ConversationList {
  #rows;
  /** @type {HTMLElement | null} */
  #stop = null;

  constructor(/** @type {App} */ app) {
    this.element = h("ul", { class: "conversations", testid: "conversation-list" });
    this.element.onkeydown = (event) => this.#makeStop(moveFocus(event, this.#buttons()));
    this.#rows = new KeyedList(
      this.element,
      (/** @type {Conversation} */ it) => it.id,
      (it) => row(app, it),
    );
  }

  render(/** @type {Conversation[]} */ conversations) {
    this.#rows.show(conversations);
    const buttons = this.#buttons();
    const current =
      buttons.find((it) => it === document.activeElement) ?? buttons.find((it) => it.ariaCurrent === "true");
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
 * @param {Conversation} conversation
 */
function row(app, conversation) {
  const { client } = app;
  const picture = avatar();
  const name = h("strong", { class: "row-name" });
  const marks = h("span", { class: "row-marks" });
  const time = h("time");
  const preview = h("span", { class: "row-preview", testid: "preview" });
  const count = h("span", { testid: "unread" });
  const badge = h("span", { class: "badge" }, count, spoken(" unread"));
  const mention = h("span", { class: "badge", role: "img", "aria-label": "Mentions you", testid: "mentioned" }, "@");
  const lines = [
    h("span", { class: "row-line" }, name, marks, time),
    h("span", { class: "row-line" }, preview, mention, badge),
  ];
  const open = button({ class: "row", tabindex: -1, onclick: () => app.go(conversation) }, picture, ...lines);
  const more = iconButton("More", icons.more, {
    tabindex: -1,
    testid: "row-menu",
    onclick: () => openKeepMenu(app, conversation, more),
  });
  onLongPress(open, () => openKeepMenu(app, conversation, open));
  const element = h("li", { testid: "conversation", "data-conversation-id": conversation.id }, open, more);

  const update = () => {
    const { id, peerId, isGroup, isNotes, unreadVisible: unread, kept, settings } = conversation;
    const title = titleOf(client, conversation);
    const newest = client.preview(conversation);
    const isOpen = conversation === client.shown;
    const atMs = newest?.atMs ?? conversation.lastAtMs;
    const muted = isMuted(conversation);
    element.dataset.name = fullTitleOf(client, conversation);
    open.ariaCurrent = String(isOpen);
    setAvatar(picture, peerId ?? id, title, {
      isGroup,
      pictureUrl: pictureOf(conversation),
      isOnline: Boolean(peerId && !isNotes && client.presence.of(peerId)?.online),
    });
    setText(name, element.dataset.name);
    setText(time, atMs ? shortTime(atMs) : "");
    redraw(marks, [kept.pinned, muted, settings.closed], () => [
      settings.closed && mark("Closed", icons.lock),
      muted && mark("Muted", icons.bellOff),
      kept.pinned && mark("Pinned", icons.pin),
    ]);
    const typing = typingText(client, conversation);
    const draft = isOpen || settings.closed ? "" : kept.draft.trim();
    const message = newest?.type === "message" ? newest : null;
    redraw(
      preview,
      [typing, draft, newest?.key, message?.text, message?.progress, message?.isDeleted, nameKey(client, newest)],
      () => {
        if (typing) return [h("span", { class: "accent" }, typing)];
        if (draft) return [h("b", { class: "accent" }, "Draft:"), h("span", {}, messageText({ content: draft }))];
        return [
          message?.progress && !message.isDeleted && tick(message.progress),
          h("span", {}, previewText(client, conversation, newest)),
        ];
      },
    );
    mention.hidden = conversation.unreadMentions === 0;
    badge.hidden = count.hidden = unread === 0 && !kept.marked_unread;
    badge.classList.toggle("muted", muted);
    setText(count, unread > UNREAD_SHOWN_MAX ? `${UNREAD_SHOWN_MAX}+` : unread ? String(unread) : "");
  };
  return { element, update };
}

/**
 * What else a preview depends on: names arrive later than messages.
 * @param {Client} client
 * @param {ReturnType<Client["preview"]>} item
 */
function nameKey(client, item) {
  const ids =
    item?.type === "line"
      ? [item.event.sender_id, ...(item.event.members ?? []).slice(0, 5).map((it) => it.user_id)]
      : [];
  return (item?.type === "message" ? [item.sender] : ids).map((id) => client.nameOf(id));
}

/**
 * @param {string} label
 * @param {() => SVGElement} icon
 */
function mark(label, icon) {
  return h("span", { role: "img", "aria-label": label, title: label }, icon());
}
