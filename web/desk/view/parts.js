// Small pieces that the desk's screens share.

import { avatar } from "../../elements/ui/avatar.js";
import { button, fill, h } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { hrefOf } from "../model/places.js";
import { failureText } from "../words/failures.js";
import { ago } from "../words/labels.js";

/** @typedef {import("../../elements/ui/dom.js").Child} Child */

const TOAST_MS = 6_000;
const toasts = h("div", { class: "toasts", role: "status" });
document.body.append(toasts);

export function toast(/** @type {string} */ text) {
  const element = h("p", { class: "toast" }, text);
  toasts.replaceChildren(element);
  setTimeout(() => element.remove(), TOAST_MS);
}

/** @param {"" | "good" | "bad" | "marked"} [tone] */
export const tag = (/** @type {string} */ text, tone = "") => h("span", { class: `tag ${tone}` }, text);

export function time(/** @type {number} */ ms, text = ago(ms)) {
  // A back end may give a sanction an end that no date can show.
  const date = new Date(ms);
  return Number.isNaN(+date)
    ? text
    : h(
        "time",
        {
          datetime: date.toISOString(),
          title: date.toLocaleString(undefined, { dateStyle: "full", timeStyle: "medium" }),
        },
        text,
      );
}

/** Two lines that end in an ellipsis. */
export const titles = (/** @type {Child} */ first, /** @type {Child[]} */ ...second) =>
  h("span", { class: "titles" }, h("strong", {}, first), h("small", {}, ...second));

export const userLink = (/** @type {Desk} */ desk, /** @type {string} */ id) =>
  h("a", { href: hrefOf("users", id) }, h("bdi", {}, desk.names.of(id)));

/** A row that leads to a user. */
export function userRow(/** @type {Desk} */ desk, /** @type {string} */ id, /** @type {string} */ note) {
  const name = desk.names.of(id);
  return h("a", { class: "row", href: hrefOf("users", id) }, avatar(id, name), titles(name, note));
}

/** The top of a screen. Its heading takes the focus when the screen opens. */
export function heading(/** @type {Child} */ picture, /** @type {string} */ title, /** @type {Child[]} */ ...below) {
  const lines = h("div", {}, h("h1", { tabindex: -1, dir: "auto" }, title), h("p", { class: "facts" }, ...below));
  return h("header", { class: "heading" }, picture, lines);
}

export const sheet = (/** @type {string} */ title, /** @type {Child[]} */ ...content) =>
  h("section", { class: "sheet", "aria-label": title }, h("h2", {}, title), ...content);

export const nothing = (/** @type {string} */ text) => h("p", { class: "nothing" }, text);

export const note = (/** @type {() => SVGElement} */ icon, /** @type {Child[]} */ ...text) =>
  h("p", { class: "note" }, icon(), h("span", {}, ...text));

/** What fills a pane that has nothing to show. */
export const blank = (/** @type {() => SVGElement} */ icon, /** @type {string} */ title, /** @type {string} */ text) =>
  h("div", { class: "blank" }, h("span", { class: "emblem" }, icon()), h("h2", {}, title), h("p", {}, text));

/** @param {() => SVGElement} icon */
export const action = (icon, /** @type {string} */ label, /** @type {() => void} */ onclick) =>
  button({ class: "secondary", onclick }, icon(), label);

function failure(/** @type {unknown} */ error, /** @type {() => void} */ retry) {
  const again = button({ class: "link", onclick: retry }, "Try again");
  return h("p", { class: "note bad", role: "alert" }, icons.warning(), h("span", {}, failureText(error), " ", again));
}

/**
 * Shows what `load` builds, or why it failed. `reload` keeps the old content until the new one is there.
 * @param {(reload: () => Promise<void>) => Promise<Child[]>} load
 */
export function loaded(load, className = "") {
  const element = h("div", { class: className }, h("p", { class: "nothing" }, "Loading…"));
  let newest = 0;
  async function reload() {
    const turn = ++newest;
    element.ariaBusy = "true";
    const content = await load(reload).catch((error) => [failure(error, reload)]);
    if (turn !== newest) return;
    const hadFocus = element.contains(document.activeElement);
    fill(element, ...content).ariaBusy = null;
    if (hadFocus) keepFocusIn(element);
  }
  reload();
  return { element, reload };
}

function keepFocusIn(/** @type {HTMLElement} */ element) {
  element.tabIndex = -1;
  element.focus({ preventScroll: true });
}

/**
 * A list that is read a page at a time. `read` returns the rows, and where the next page begins if there is one.
 * @template Cursor
 * @param {(cursor: Cursor | undefined) => Promise<{ rows: HTMLElement[], next?: Cursor }>} read
 * @param {{ empty: () => HTMLElement, more?: string, upwards?: boolean }} options
 */
export function paged(read, { empty, more = "Show more", upwards = false }) {
  return loaded(async () => {
    const list = h("ul", { class: "rows" });
    const end = h("div", { class: "more" });
    async function extend(/** @type {Cursor | undefined} */ cursor) {
      const { rows, next } = await read(cursor);
      list[upwards ? "prepend" : "append"](...rows.map((row) => h("li", {}, row)));
      if (next) fill(end, button({ class: "secondary", onclick: () => turn(next) }, more));
      else fill(end, !list.hasChildNodes() && empty());
    }
    function turn(/** @type {Cursor} */ cursor) {
      keepFocusIn(list);
      fill(end, nothing("Loading…"));
      extend(cursor).catch((error) =>
        fill(
          end,
          failure(error, () => turn(cursor)),
        ),
      );
    }
    await extend(undefined);
    return upwards ? [end, list] : [list, end];
  });
}
