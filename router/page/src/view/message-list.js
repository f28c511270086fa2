// Rows of messages that scroll: in the main column and in panels. What is in view stays there when rows come or go.
// The list is one stop for the Tab key; arrow keys move between messages, and Tab goes into the focused one.

import { KeyedList, h } from "../ui/dom.js";
import { moveFocus } from "../ui/focus.js";
import { lineView } from "./lines.js";
import { MessageView } from "./message.js";

/** @typedef {import("../model/rows.js").Row} Row */

const NEAR_END_PX = 40;
/** So much of a row must be in view to count as seen. */
const SEEN_PX = 24;
const FLASH_MS = 2_000;

export class MessageList {
  #surroundings;
  #list;
  #views;
  /** @type {HTMLElement | undefined} */
  #stop;
  /** @type {Row[]} */
  rows = [];
  /** A line above the first row. */
  head = h("p", { class: "log-head" });

  /**
   * @param {Surroundings} surroundings
   * @param {string} label
   * @param {() => void} [scrolled]
   */
  constructor(surroundings, label, scrolled) {
    this.#surroundings = surroundings;
    this.#list = h("div", {
      class: "messages",
      testid: "messages",
      onkeydown: (event) => this.#key(event),
      onfocusin: (event) => this.#focused(event),
    });
    const make = (/** @type {Row} */ row) =>
      row.type === "message" ? new MessageView(surroundings, row) : lineView(surroundings, row);
    this.#views = new KeyedList(this.#list, (/** @type {Row} */ row) => row.key, make);
    this.column = h("div", { class: "column" }, this.head, this.#list);
    this.element = h(
      "div",
      { class: "scroller", role: "group", "aria-label": label, testid: "scroller", onscroll: scrolled },
      this.column,
    );
  }

  get isAtEnd() {
    const { scrollTop, scrollHeight, clientHeight } = this.element;
    return scrollHeight - scrollTop - clientHeight < NEAR_END_PX;
  }

  show(/** @type {Row[]} */ rows) {
    const anchor = this.#stops().find((it) => it.offsetTop >= this.element.scrollTop);
    const top = anchor?.offsetTop ?? 0;
    this.rows = rows;
    this.#views.show(rows);
    if (anchor?.isConnected && anchor.offsetTop !== top) this.element.scrollTop += anchor.offsetTop - top;
    const stops = this.#stops();
    const bottom = this.element.scrollTop + this.element.clientHeight;
    this.#makeStop(
      stops.find((it) => it.contains(document.activeElement)) ??
        stops.findLast((it) => it.offsetTop < bottom) ??
        stops[0],
    );
  }

  topOf(/** @type {Row} */ row) {
    return this.#views.elementOf(row)?.offsetTop ?? 0;
  }

  /** Those in view and above it. */
  rowsSeen() {
    const bottom = this.element.scrollTop + this.element.clientHeight - SEEN_PX;
    return this.rows.filter((row) => this.topOf(row) < bottom);
  }

  /** Returns whether the message is in the list. */
  reveal(/** @type {string} */ id) {
    const element = this.#stops().find((it) => it.dataset.id === id);
    if (!element) return false;
    this.element.scrollTop = element.offsetTop - this.element.clientHeight / 3;
    element.focus({ preventScroll: true });
    element.classList.add("flash");
    setTimeout(() => element.classList.remove("flash"), FLASH_MS);
    return true;
  }

  #stops() {
    return /** @type {HTMLElement[]} */ ([...this.#list.querySelectorAll(":scope > [tabindex]")]);
  }

  /** Only this row, and the links and buttons in it, are reached by Tab. */
  #makeStop(/** @type {HTMLElement | undefined} */ stop) {
    this.#stop = stop;
    const controls = /** @type {NodeListOf<HTMLElement>} */ (
      this.#list.querySelectorAll(':is([tabindex], a, button, audio, video):not([tabindex="-1"])')
    );
    for (const control of controls) if (!stop?.contains(control)) control.tabIndex = -1;
    for (const control of stop ? [stop, ...stop.querySelectorAll("a, button, audio, video")] : [])
      control.setAttribute("tabindex", "0");
  }

  #focused(/** @type {FocusEvent} */ event) {
    const stop = this.#stops().find((it) => it.contains(/** @type {Node} */ (event.target)));
    if (stop && stop !== this.#stop) this.#makeStop(stop);
  }

  #key(/** @type {KeyboardEvent} */ event) {
    const composer = this.#surroundings.composer?.focusTarget();
    const stops = this.#stops();
    if (composer && (event.key === "Escape" || (event.key === "ArrowDown" && event.target === stops.at(-1)))) {
      event.preventDefault();
      composer.focus();
    } else moveFocus(event, stops);
  }
}
