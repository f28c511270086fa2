// A message's text as a tree to draw, or as one line. It takes linear time.

import { parseBlocks } from "./blocks.js";
import { withLinks } from "./links.js";
import { withMentions } from "./mentions.js";
import { isContainer, joined, mapProse, textOf, valuesOf } from "./tree.js";

/** @typedef {import("./tree.js").Markup} Markup */
/** @typedef {import("./tree.js").MarkupNode} MarkupNode */

/** Blocks are limited, because a phone renders each as a view. */
const BLOCKS_MAX = 200;

/**
 * The blocks of a text. Only the delimiters of markup and the addresses of labelled links are left out.
 * @param {string} text
 * @param {object} [options]
 * @param {boolean} [options.markup] with `false` there are only paragraphs, links and mentions
 * @param {string[]} [options.mentions] the names that the message mentions, with "all" for everybody
 * @param {boolean} [options.isUnfinished] more text may follow, so a code block needs no closing fence
 * @returns {Markup[]}
 */
export function parse(text, { markup = true, mentions = [], isUnfinished = false } = {}) {
  return mapProse(withMentions(bounded(parseBlocks(text, markup, { isUnfinished })), mentions), withLinks);
}

/**
 * The text as it is read, on one line: for a preview, a quote or a notification.
 * @param {string} text
 * @param {{ markup?: boolean }} [options]
 */
export function plainText(text, { markup = true } = {}) {
  return parseBlocks(text, markup).map(textOf).join(" ").replace(/\s+/g, " ").trim();
}

/** The addresses of all links, in order. */
export const linksOf = (/** @type {Markup[]} */ nodes) => valuesOf(nodes, "a");

/**
 * The blocks beyond the limit become lines of one paragraph.
 * @param {MarkupNode[]} blocks
 * @returns {MarkupNode[]}
 */
function bounded(blocks) {
  let count = 0;
  const end = blocks.findIndex((block) => (count += countOf(block)) >= BLOCKS_MAX);
  return end < 0 ? blocks : [...blocks.slice(0, end), { tag: "p", children: joined(asLines(blocks.slice(end))) }];
}

/** @returns {number} */
function countOf(/** @type {Markup} */ node) {
  if (typeof node === "string" || !isContainer(node)) return 1;
  return node.children.reduce((/** @type {number} */ sum, child) => sum + countOf(child), 1);
}

/** @returns {Markup[]} */
function asLines(/** @type {Markup[]} */ blocks) {
  return /** @type {MarkupNode[]} */ (blocks).flatMap((block, index) => {
    const { tag, value, children } = block;
    const start = (index > 0 ? "\n" : "") + (tag === "li" ? `${value} ` : tag === "blockquote" ? "> " : "");
    if (tag === "pre") return [start, { tag: "code", children }];
    return [start, ...(isContainer(block) ? asLines(children) : children)];
  });
}
