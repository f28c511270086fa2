// A menu beside what opened it; on a phone, a sheet at the bottom.

import { t } from "../words/texts.js";
import { attempt } from "./announce.js";
import { openModal } from "./dialog.js";
import { button, h } from "./dom.js";
import { moveFocus } from "./focus.js";
import * as icons from "./icons.js";
import * as moreIcons from "./media-icons.js";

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
  const menu = h("div", { class: "menu", part: "menu", role: "menu", "aria-label": label, testid: "menu" }, ...items);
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

/** @typedef {import("../options.js").MenuEntry & { testid?: string }} Entry */

/**
 * A built-in entry.
 * @param {keyof typeof t | keyof typeof t.web} id the key of its text
 * @param {keyof typeof icons | keyof typeof moreIcons} icon
 * @param {() => unknown} run
 * @param {Partial<Entry>} [rest]
 * @returns {Entry}
 */
export const menuEntry = (id, icon, run, rest) => ({
  id,
  label: Reflect.get(t, id) ?? Reflect.get(t.web, id),
  icon,
  run,
  ...rest,
});

/**
 * A menu's entries, after the app has changed them.
 * @param {App} app
 * @param {import("../options.js").MenuSubject} subject
 * @param {(Entry | false | "" | null | undefined)[]} builtIn
 * @returns {Entry[]}
 */
export function menuEntries(app, subject, builtIn) {
  const detail = { entries: builtIn.flatMap((it) => it || []), subject };
  try {
    detail.entries = app.options.menu?.(detail.entries, subject) ?? detail.entries;
  } catch (error) {
    reportError(error);
  }
  app.emit("menu", detail);
  return detail.entries;
}

/** A button for an entry, outside a menu. */
export function entryButton(/** @type {Entry} */ { label, icon, detail, isDanger, testid, run }) {
  const onclick = choosing(() => attempt((async () => run())()));
  const picture = Reflect.get({ ...icons, ...moreIcons }, icon ?? "") ?? icons.icon;
  return button(
    { class: isDanger ? "menu-item danger" : "menu-item", testid, onclick },
    picture(),
    h("span", {}, label),
    detail && h("small", {}, detail),
  );
}

export const menuItem = (/** @type {Entry} */ entry) => Object.assign(entryButton(entry), { role: "menuitem" });
