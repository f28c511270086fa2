// Short news: a toast for everybody, or a sentence for screen readers alone.

import { refusalText } from "../words/refusals.js";
import { t } from "../words/texts.js";
import { h } from "./dom.js";
import { currentLayer, openDialogs } from "./layers.js";

const TOAST_MS = 6_000;
const SPOKEN_MAX = 5;
/** A text must not stay in the page when its message is deleted. Screen readers have queued it by then. */
const SPOKEN_MS = 3_000;

/** Screen readers announce only changes of a region that was there before. */
export const liveRegions = () => [
  h("div", { class: "toasts", role: "status" }),
  h("div", { class: "spoken news", role: "log", "aria-label": t.newMessages, testid: "news" }),
];

export function toast(/** @type {string} */ text) {
  // A modal dialog covers all that is outside of it.
  const parent = openDialogs().at(-1) ?? currentLayer();
  const toasts = parent?.querySelector(":scope > .toasts") ?? parent?.appendChild(liveRegions()[0]);
  const element = h("p", { class: "toast", part: "toast", testid: "toast" }, text);
  toasts?.replaceChildren(element);
  setTimeout(() => element.remove(), TOAST_MS);
}

/** For what the user does and does not wait for: a failure becomes a toast. */
export function attempt(/** @type {Promise<unknown>} */ action) {
  action.catch((error) => toast(refusalText(error)));
}

export function announce(/** @type {string} */ text) {
  const news = currentLayer()?.querySelector(".news");
  if (!news) return;
  const line = news.appendChild(h("p", {}, text));
  setTimeout(() => line.remove(), SPOKEN_MS);
  if (news.childElementCount > SPOKEN_MAX) news.firstElementChild?.remove();
}
