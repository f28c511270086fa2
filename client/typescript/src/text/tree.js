// The tree that a message's text is parsed into.

import { asciiHostOf } from "./hosts.js";

/**
 * @typedef {object} MarkupNode
 * @property {"p" | "blockquote" | "li" | "pre" | "strong" | "em" | "del" | "code" | "a" | "mention"} tag
 * @property {Markup[]} children blocks in `blockquote` and `li`, otherwise text and inline nodes
 * @property {string} [value] a link's address, an item's marker as shown, a code block's language, or a mentioned name
 */
/** @typedef {string | MarkupNode} Markup */

/** Whether its children are blocks. */
export const isContainer = (/** @type {MarkupNode} */ { tag }) => tag === "blockquote" || tag === "li";

/**
 * The text that a node shows, with the markers of list items. Blocks are separated by line ends.
 * @param {Markup} node
 * @returns {string}
 */
export function textOf(node) {
  if (typeof node === "string") return node;
  const text = node.children.map(textOf).join(isContainer(node) ? "\n" : "");
  return node.tag === "li" ? `${node.value} ${text}` : text;
}

/** What follows a labelled link: a label can claim anything, so the host is shown too. Empty for other nodes. */
export function hostNoteOf(/** @type {Markup | undefined} */ node) {
  if (typeof node !== "object" || node.tag !== "a") return "";
  const host = asciiHostOf(node.value ?? "");
  return [node.value, host].includes(textOf(node)) ? "" : ` (${host})`;
}

/** Joins adjacent strings, and drops empty ones. */
export function joined(/** @type {Markup[]} */ nodes) {
  /** @type {Markup[]} */
  const result = [];
  for (const node of nodes) {
    const last = result.length - 1;
    if (typeof node === "string" && typeof result[last] === "string") result[last] += node;
    else if (node) result.push(node);
  }
  return result;
}

/**
 * Replaces each string that is prose: not code, a link, the host after one, or a mention.
 * @param {Markup[]} nodes
 * @param {(text: string) => Markup[]} replace
 * @returns {Markup[]}
 */
export function mapProse(nodes, replace) {
  return nodes.flatMap((node, index) => {
    if (typeof node === "string") {
      const note = hostNoteOf(nodes[index - 1]);
      return joined([note, ...replace(node.slice(note.length))]);
    }
    return /^(pre|code|a|mention)$/.test(node.tag) ? node : { ...node, children: mapProse(node.children, replace) };
  });
}

/**
 * The values of all nodes with this tag, in order.
 * @param {Markup[]} nodes
 * @param {MarkupNode["tag"]} tag
 * @returns {string[]}
 */
export function valuesOf(nodes, tag) {
  return nodes.flatMap((node) => {
    if (typeof node === "string") return [];
    return node.tag === tag ? (node.value ?? []) : valuesOf(node.children, tag);
  });
}
