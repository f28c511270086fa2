// The side of the page: the user, the search, and the conversations or their archive.

import { shelves } from "../model/listing.js";
import { attempt } from "../ui/announce.js";
import { avatar, setAvatar } from "../ui/avatar.js";
import { button, h, iconButton, redraw, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { nameOf } from "../words/names.js";
import { ConversationList } from "./conversation-list.js";
import { openGroupDialog } from "./group-dialog.js";
import { openPalette } from "./palette.js";

const STATES = { online: "Online", connecting: "Connecting…", offline: "Offline" };

export class Sidebar {
  #client;
  #avatar = avatar();
  #name = h("strong", { testid: "me" });
  #connection = h("span", { class: "connection", testid: "connection" });
  #search;
  #searchLabel = h("span");
  #newGroup;
  #shelf;
  #list;
  #showsArchive = false;

  /**
   * @param {App} app
   * @param {() => void} signOut
   */
  constructor(app, signOut) {
    this.#client = app.client;
    this.#list = new ConversationList(app);
    const shortcut = h("kbd", { "aria-hidden": "true" }, /Mac|iP/.test(navigator.platform) ? "⌘ K" : "Ctrl K");
    const search = { class: "search-button", "aria-keyshortcuts": "Control+K Meta+K", testid: "search" };
    this.#search = button({ ...search, onclick: () => openPalette(app) }, icons.search(), this.#searchLabel, shortcut);
    this.#shelf = button({ class: "shelf", testid: "archive", onclick: () => this.#switchShelf() });
    this.#newGroup = iconButton("New group", icons.people, {
      testid: "new-group",
      onclick: () => openGroupDialog(app),
    });
    const openSettings = async () => (await import("./settings-dialog.js")).openSettingsDialog(app, signOut);
    const bar = h(
      "div",
      { class: "bar" },
      this.#avatar,
      h("div", { class: "titles" }, this.#name, this.#connection),
      this.#newGroup,
      iconButton("Settings", icons.sliders, { testid: "settings", onclick: () => attempt(openSettings()) }),
    );
    this.element = h(
      "nav",
      { class: "sidebar", "aria-label": "Conversations" },
      bar,
      this.#search,
      this.#shelf,
      this.#list.element,
    );
  }

  render(/** @type {Conversation[]} */ conversations) {
    const { userId, state, features } = this.#client;
    this.#newGroup.hidden = !features.createsGroups;
    setText(this.#searchLabel, features.opensDirect ? "Search or start a chat" : "Search");
    const name = nameOf(this.#client, userId);
    setAvatar(this.#avatar, userId, name);
    setText(this.#name, name);
    setText(this.#connection, STATES[state]);
    this.#connection.dataset.state = state;
    const { inbox, archive } = shelves(conversations);
    this.#showsArchive &&= archive.length > 0;
    const unread = archive.reduce((sum, conversation) => sum + conversation.unreadVisible, 0);
    redraw(this.#shelf, [this.#showsArchive, archive.length, unread], () => {
      if (this.#showsArchive) return [icons.back(), h("span", {}, "Back from the archive")];
      const count = unread > 0 ? `${unread} unread` : String(archive.length);
      return archive.length > 0 ? [icons.archive(), h("span", {}, "Archive"), h("small", {}, count)] : [];
    });
    this.#list.render(this.#showsArchive ? archive : inbox);
  }

  focusTarget() {
    return this.#list.focusTarget() ?? this.#search;
  }

  #switchShelf() {
    this.#showsArchive = !this.#showsArchive;
    this.render(this.#client.list());
  }
}
