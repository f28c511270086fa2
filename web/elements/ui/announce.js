// Short news: a toast for everybody, or a sentence for screen readers alone.

import { refusalText } from "../words/refusals.js";
import { h } from "./dom.js";

const TOAST_MS = 6_000;
const SPOKEN_MAX = 5;

const toasts = h("div", { class: "toasts", role: "status" });
const news = h("div", { class: "spoken", role: "log", "aria-label": "New messages", testid: "news" });
document.body.append(toasts, news);

export function toast(/** @type {string} */ text) {
  // A modal dialog covers all that is outside of it.
  ([...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body).append(toasts);
  const element = h("p", { class: "toast", testid: "toast" }, text);
  toasts.replaceChildren(element);
  setTimeout(() => element.remove(), TOAST_MS);
}

/** For what the user does and does not wait for: a failure becomes a toast. */
export function attempt(/** @type {Promise<unknown>} */ action) {
  action.catch((error) => toast(refusalText(error)));
}

export function announce(/** @type {string} */ text) {
  news.append(h("p", {}, text));
  if (news.childElementCount > SPOKEN_MAX) news.firstElementChild?.remove();
}
