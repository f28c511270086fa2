// The line above a conversation: with whom it is, whether they are there or typing, and what can be done.

import { avatar, setAvatar } from "../ui/avatar.js";
import { h, iconButton, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { fullTitleOf, isolated, pictureOf, titleOf } from "../words/names.js";
import { counted, typingText } from "../words/summaries.js";
import { lastSeen } from "../words/time.js";
import { openConversationMenu } from "./conversation-menu.js";
import { openPalette } from "./palette.js";

export class ConversationBar {
  #client;
  #conversation;
  #avatar = avatar();
  #title = h("h2", { id: "conversation-title", tabindex: -1, testid: "peer-name" });
  #status = h("p", { testid: "peer-status" });
  #pins;

  /**
   * @param {App} app
   * @param {Conversation} conversation
   */
  constructor(app, conversation) {
    this.#client = app.client;
    this.#conversation = conversation;
    this.#pins = iconButton("Pinned messages", icons.pin, {
      testid: "pins",
      onclick: () => app.go(conversation, { kind: "pins" }),
    });
    const onclick = () => openConversationMenu(app, conversation, more);
    const more = iconButton("Conversation menu", icons.more, {
      "aria-haspopup": "menu",
      testid: "conversation-menu",
      onclick,
    });
    this.element = h(
      "div",
      { class: "bar" },
      iconButton("Back to the list", icons.back, {
        class: "icon-button back",
        testid: "back",
        onclick: () => app.go(null),
      }),
      this.#avatar,
      h("div", { class: "titles" }, this.#title, this.#status),
      this.#pins,
      iconButton("Search in this conversation", icons.search, {
        onclick: () => openPalette(app, { within: conversation }),
      }),
      more,
    );
  }

  render() {
    const { id, peerId, isGroup, isNotes, isMember, settings } = this.#conversation;
    const title = titleOf(this.#client, this.#conversation);
    const presence = peerId && !isNotes ? this.#client.presence.of(peerId) : null;
    const typing = typingText(this.#client, this.#conversation);
    const pictureUrl = pictureOf(this.#conversation);
    setAvatar(this.#avatar, peerId ?? id, title, { isGroup, isOnline: presence?.online, pictureUrl });
    setText(this.#title, fullTitleOf(this.#client, this.#conversation));
    setText(this.#status, typing || this.#statusText(presence));
    this.#status.classList.toggle("accent", typing !== "");
    this.#pins.hidden = !isMember || settings.pinned.length === 0;
  }

  focusTarget() {
    return this.#title;
  }

  #statusText(/** @type {import("../tertulia-client/index.js").PresenceState | null | undefined} */ presence) {
    const { peerId, isMember, memberCount, settings } = this.#conversation;
    if (!isMember) return "You are not a member";
    if (settings.closed) return "Closed";
    if (!peerId)
      return [memberCount === null ? "Group" : counted(memberCount, "member"), isolated(settings.description)]
        .filter(Boolean)
        .join(" · ");
    if (this.#client.blocks.has(peerId)) return "Blocked";
    if (presence?.online) return "online";
    return presence?.last_seen_ms ? lastSeen(presence.last_seen_ms) : "";
  }
}
