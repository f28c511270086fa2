// Splits a text into paragraphs, headings, quotes, list items and code blocks.
// `crates/wire/src/markup/blocks.rs` has the same rules.

import { isSpace, withoutControls } from "./characters.js";
import { parseLine } from "./inline.js";
import { joined } from "./tree.js";

/** @typedef {import("./tree.js").MarkupNode} MarkupNode */
/** @typedef {{ block: MarkupNode, end: number } | undefined} Found a block, and the first line after it */

/** The deepest nesting of quotes and lists. Deeper markers stay as typed. */
const DEPTH_MAX = 5;
const FENCE = /^([ \t]*)(`{3,})([^`]*)$/;
const LANGUAGE = /^[a-z][a-z\d+#-]{0,19}$/;
const HEADING = /^(#{1,6}) +(?=\S)/;
const ITEM = /^[ \t]*([-*•]|\d{1,3}[.)]) +(?=\S)/;
/** Before an amount, `-` and `>` are mathematical signs, not markers of a list or a quote. */
const AMOUNT = /^[ *_~`.,]*[\p{N}$£¥\u20a0-\u20bf]/u;

const indentOf = (/** @type {string} */ line) => line.search(/[^ \t]|$/);
const dedent = (/** @type {string} */ line, /** @type {number} */ most) => line.slice(Math.min(most, indentOf(line)));

/**
 * The blocks of a text, with inline markup but without bare links and mentions.
 * @param {string} text
 * @param {boolean} markup without it, there are only paragraphs
 * @param {{ isUnfinished?: boolean }} [options] as for `parse`
 * @returns {MarkupNode[]}
 */
export function parseBlocks(text, markup, { isUnfinished = false } = {}) {
  const lines = withoutControls(text).split(/\r\n?|\n/);
  const parser = new BlockParser({ markup, isUnfinished });
  const blocks = parser.blocks(lines, 0);
  // A lone `-` or `*` is a dash or a correction. Beside amounts or `+`, a `-` is a minus.
  const hasSigns = parser.hasAmounts || lines.some((line) => /^[ \t]*\+ /.test(line));
  for (const item of parser.bullets.length > 1 ? parser.bullets : []) {
    if (item.value !== "-" || !hasSigns) item.value = "•";
  }
  return blocks;
}

class BlockParser {
  /** @type {MarkupNode[]} the items without a number */
  bullets = [];
  hasAmounts = false;
  #markup;
  #isUnfinished;

  constructor(/** @type {{ markup: boolean, isUnfinished: boolean }} */ { markup, isUnfinished }) {
    this.#isUnfinished = isUnfinished;
    this.#markup = markup;
  }

  /**
   * @param {string[]} lines
   * @param {number} depth
   */
  blocks(lines, depth) {
    /** @type {MarkupNode[]} */
    const blocks = [];
    /** @type {MarkupNode | null} */
    let paragraph = null;
    // After an unclosed fence, stop looking for fences, to keep the time linear.
    let hasFences = true;
    for (let at = 0; at < lines.length;) {
      /** @type {Found} */
      let found;
      if (this.#markup) {
        const fence = hasFences && FENCE.exec(lines[at]);
        found = fence ? codeBlock(lines, at, fence) : heading(lines, at);
        if (fence && this.#isUnfinished) found ??= codeBlock([...lines, fence[2]], at, fence);
        if (fence && !found) hasFences = false;
        if (depth < DEPTH_MAX) found ??= this.#quote(lines, at, depth) ?? this.#item(lines, at, depth);
      }
      if (found || isSpace(lines[at])) {
        if (found) blocks.push(found.block);
        paragraph = null;
      } else {
        if (paragraph) paragraph.children.push("\n");
        else blocks.push((paragraph = { tag: "p", children: [] }));
        for (const node of this.#markup ? parseLine(lines[at]) : [lines[at]]) paragraph.children.push(node);
      }
      at = found?.end ?? at + 1;
    }
    for (const block of blocks) block.children = joined(block.children);
    return blocks;
  }

  /**
   * @param {string[]} lines
   * @param {number} start
   * @param {number} depth
   * @returns {Found}
   */
  #quote(lines, start, depth) {
    const first = lines[start].slice(2);
    if (!lines[start].startsWith("> ") || isSpace(first) || (AMOUNT.test(first) && !ITEM.test(first))) return;
    let end = start + 1;
    while (lines[end] === ">" || lines[end]?.startsWith("> ")) end++;
    const quoted = lines.slice(start, end).map((line) => line.slice(2));
    return { block: { tag: "blockquote", children: this.blocks(quoted, depth + 1) }, end };
  }

  /**
   * An item, with the lines after it that are indented further.
   * @param {string[]} lines
   * @param {number} start
   * @param {number} depth
   * @returns {Found}
   */
  #item(lines, start, depth) {
    const [prefix, marker] = ITEM.exec(lines[start]) ?? [];
    // `* * *` is a separator.
    if (!prefix || !/[^-* ]/.test(lines[start].slice(prefix.length))) return;
    const [first, indent] = [lines[start].slice(prefix.length), indentOf(prefix)];
    let end = start + 1;
    for (let at = end; at < lines.length && (isSpace(lines[at]) || indentOf(lines[at]) > indent); at++) {
      if (!isSpace(lines[at])) end = at + 1;
    }
    const rest = lines.slice(start + 1, end).map((line) => dedent(line, prefix.length));
    /** @type {MarkupNode} */
    const block = { tag: "li", value: marker, children: this.blocks([first, ...rest], depth + 1) };
    if (marker.length === 1) this.bullets.push(block);
    if (marker === "-" && AMOUNT.test(first)) this.hasAmounts = true;
    return { block, end };
  }
}

/**
 * A bold paragraph. One `#` can also mean "number", as in `# of guests` or `# 1`.
 * @param {string[]} lines
 * @param {number} at
 * @returns {Found}
 */
function heading(lines, at) {
  const [prefix, marks] = HEADING.exec(lines[at]) ?? [];
  if (!prefix) return;
  const title = lines[at].slice(prefix.length);
  if (title[0] === "#" || (marks === "#" && (at + 1 === lines.length || /^[a-z\d]/.test(title)))) return;
  return { block: { tag: "p", children: [{ tag: "strong", children: parseLine(title) }] }, end: at + 1 };
}

/**
 * Code may begin on the line of the opening fence, and end on that of the closing one.
 * @param {string[]} lines
 * @param {number} start
 * @param {string[]} opening the match of `FENCE`
 * @returns {Found}
 */
function codeBlock(lines, start, [, indent, fence, info]) {
  let last = start + 1;
  while (last < lines.length && !lines[last].trimEnd().endsWith(fence)) last++;
  if (last === lines.length) return;
  const code = lines.slice(start + 1, last).map((line) => dedent(line, indent.length));
  const tail = dedent(lines[last], indent.length).trimEnd().slice(0, -fence.length);
  if (!isSpace(tail)) code.push(tail);
  const hasLanguage = LANGUAGE.test(info.trim()) && !code.every(isSpace);
  if (!hasLanguage && !isSpace(info)) code.unshift(info);
  if (code.every(isSpace)) return;
  return {
    block: { tag: "pre", children: [code.join("\n")], ...(hasLanguage && { value: info.trim() }) },
    end: last + 1,
  };
}
