// Draws the tree of a message's text. Nothing in it is ever parsed as HTML.

import { h } from "../ui/dom.js";

/** @typedef {import("../tertulia-client/text/index.js").Markup} Markup */

/** Consecutive items become one list. */
export function markupView(/** @type {Markup[]} */ nodes) {
  /** @type {(Node | string)[]} */
  const views = [];
  /** @type {HTMLElement | null} */
  let list = null;
  for (const node of nodes) {
    const isItem = typeof node !== "string" && node.tag === "li";
    if (!isItem) list = null;
    else if (!list) views.push((list = h("ul", { dir: "auto" })));
    if (list) list.append(nodeView(node));
    else views.push(nodeView(node));
  }
  return views;
}

/** @returns {Node | string} */
function nodeView(/** @type {Markup} */ node) {
  if (typeof node === "string") return node;
  const { tag, value } = node;
  const children = markupView(node.children);
  switch (tag) {
    case "a":
      return h("a", { href: value, target: "_blank", rel: "noopener noreferrer" }, ...children);
    case "mention":
      return h("span", { class: "mention" }, ...children);
    case "li":
      // The marker is text, because it may be a number or a sign that matters.
      return h("li", {}, h("span", {}, `${value} `), h("div", {}, ...children));
    case "pre":
      return h("pre", { "data-language": value }, h("code", {}, ...children));
    default:
      // Each block reads in the direction of its own text.
      return h(tag, { dir: (tag === "p" || tag === "blockquote") && "auto" }, ...children);
  }
}
