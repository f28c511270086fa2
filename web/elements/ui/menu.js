// A menu beside what opened it; on a phone, a sheet at the bottom.

import { openModal } from "./dialog.js";
import { button, h } from "./dom.js";
import { moveFocus } from "./focus.js";

const MARGIN_PX = 8;
const GAP_PX = 4;

/**
 * Anything that pops up beside an element.
 * @param {Element} anchor
 * @param {string} label
 * @param {HTMLElement} content
 */
export function openPopup(anchor, label, content) {
  const from = anchor.getBoundingClientRect();
  const popup = openModal({ class: "popup", "aria-label": label }, content);
  const { offsetWidth: width, offsetHeight: height } = popup;
  const top =
    from.bottom + GAP_PX + height <= innerHeight - MARGIN_PX ? from.bottom + GAP_PX : from.top - GAP_PX - height;
  const left = from.left + from.width / 2 < innerWidth / 2 ? from.left : from.right - width;
  const within = (value = 0, max = 0) => `${Math.max(MARGIN_PX, Math.min(value, max - MARGIN_PX))}px`;
  popup.style.setProperty("--top", within(top, innerHeight - height));
  popup.style.setProperty("--left", within(left, innerWidth - width));
  return popup;
}

/**
 * @param {Element} anchor
 * @param {string} label
 * @param {import("./dom.js").Child[]} items
 */
export function openMenu(anchor, label, ...items) {
  const menu = h("div", { class: "menu", role: "menu", "aria-label": label, testid: "menu" }, ...items);
  menu.onkeydown = (event) => void moveFocus(event, [...menu.querySelectorAll("button")], { wraps: true });
  if (menu.hasChildNodes()) openPopup(anchor, label, menu);
}

/** A listener that closes the menu, which gives the focus back, and then acts. */
export function choosing(/** @type {() => unknown} */ action) {
  return (/** @type {Event} */ event) => {
    /** @type {Element} */ (event.currentTarget).closest("dialog")?.close();
    action();
  };
}

/**
 * @param {string} text
 * @param {() => SVGElement} icon
 * @param {() => unknown} action
 * @param {{ danger?: boolean, testid?: string }} [options]
 */
export function menuItem(text, icon, action, { danger = false, testid } = {}) {
  const properties = { class: danger ? "menu-item danger" : "menu-item", role: "menuitem", testid };
  return button({ ...properties, onclick: choosing(action) }, icon(), h("span", {}, text));
}
