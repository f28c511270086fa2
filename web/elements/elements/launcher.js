// <tertulia-launcher>

import { unreadBadge } from "../ui/badge.js";
import { hasDialog } from "../ui/dialog.js";
import { button, composes, h, redraw, slot, spoken } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { t } from "../words/texts.js";
import { TertuliaMessenger } from "./messenger.js";

/**
 * A button in a corner of the page, which opens the messenger in a small window.
 * @tagname tertulia-launcher
 * @fires {CustomEvent<{ expanded: boolean }>} tertulia-toggle - The window has opened or closed.
 * @slot icon - Replaces the button's icon.
 * @csspart button - The button in the corner.
 * @csspart window - The box around the messenger.
 */
export class TertuliaLauncher extends TertuliaMessenger {
  static observedAttributes = [...TertuliaMessenger.observedAttributes, "expanded"];

  /**
   * Whether the window is open. While it is closed, nothing is marked as read.
   * @attr expanded
   * @type {boolean | undefined}
   */
  expanded;
  #wasExpanded = false;
  #button = button({ class: "launcher", part: "button", testid: "launcher", onclick: () => this.#toggle() });
  #window = h("div", { class: "window", part: "window", role: "dialog", hidden: true }, ...this.root.children);

  constructor() {
    super();
    this.root.append(this.#button, this.#window);
    this.root.addEventListener("keydown", (event) => {
      if (event.key !== "Escape" || !this.expanded || event.defaultPrevented || composes(event) || hasDialog()) return;
      event.preventDefault();
      this.#toggle();
    });
  }

  /**
   * Opens the window, and in it a conversation if one is given.
   * @param {string} [conversationId]
   * @param {string} [threadId] the id of a thread's first message
   */
  open(conversationId, threadId) {
    if (conversationId) super.open(conversationId, threadId);
    this.expanded = true;
  }

  /** Closes the window. */
  close() {
    this.expanded = false;
  }

  /** @protected */
  render() {
    const expanded = Boolean(this.expanded);
    if (!expanded && this.#window.matches(":focus-within")) this.#button.focus();
    this.toggleAttribute("expanded", expanded);
    this.#window.hidden = !expanded;
    this.#window.ariaLabel = t.chats;
    this.#button.ariaExpanded = String(expanded);
    redraw(this.#button, [expanded, this.count, t.chats], () => [
      spoken(t.chats),
      expanded ? icons.down() : slot("icon", icons.bubble()),
      !expanded && unreadBadge(this.count),
    ]);
    if (expanded) super.render();
    else this.showFrame(null);
    if (expanded !== this.#wasExpanded) this.emit("toggle", { expanded: (this.#wasExpanded = expanded) });
  }

  #toggle() {
    this.expanded = !this.expanded;
    this.render();
    if (this.expanded) this.focus();
  }
}
