// Reads the Markdown of a message into a small tree. Pure.
//
// `marked` only splits the text into tokens. Its HTML is never used, and whatever is not listed here stays as it was
// typed: tags, entities, headings, tables, backslashes.

import { Lexer, Marked } from "../vendor/marked.js";
import { withoutControls } from "../words/names.js";

/** @typedef {string | { tag: string, attributes?: Record<string, string>, children: Markup[] }} Markup */
/** @typedef {import("marked").MarkedToken} Token */

/** The parser takes seconds for thousands of nested marks. People do not write so many, outside of code. */
const MARKS_MAX = 400;
const DEPTH_MAX = 12;
const LONE_EMOJI_MAX = 3;
const SCHEMES = ["http:", "https:", "mailto:"];

const off = () => undefined;
const parser = new Marked({
  gfm: true,
  tokenizer: { code: off, def: off, heading: off, hr: off, html: off, lheading: off, table: off, tag: off, br: off },
});
const characters = new Intl.Segmenter();

/**
 * @param {string} text
 * @param {string[]} [mentioned] names that are marked where they follow an `@`
 * @returns {Markup[]}
 */
export function markupOf(text, mentioned = []) {
  const names = [...mentioned]
    .sort((a, b) => b.length - a.length)
    .map((name) => name.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&"));
  const mention = names.length > 0 ? new RegExp(`(@(?:${names.join("|")}))(?![\\p{L}\\p{N}_-])`, "iu") : null;
  try {
    return new Reader(mention).all(new BoundedLexer(parser.defaults).lex(text));
  } catch {
    return [{ tag: "p", children: [text] }];
  }
}

/** The text without its marks, for a line of preview. */
export function plainText(/** @type {string} */ text) {
  /** @returns {string} */
  const flat = (/** @type {Markup} */ node) =>
    typeof node === "string" ? node : node.children.map(flat).join("") + (/^(p|li|pre)$/.test(node.tag) ? " " : "");
  return markupOf(text).map(flat).join("").replace(/\s+/g, " ").trim();
}

/** Whether a text is one to three emoji and nothing else. */
export function isLoneEmoji(/** @type {string} */ text) {
  if (text.length > 100) return false;
  const parts = [...characters.segment(text.replace(/\s/g, ""))].map(({ segment }) => segment);
  const isEmoji = (/** @type {string} */ part) => /\p{Emoji_Presentation}|\p{Emoji}\uFE0F/u.test(part);
  return parts.length > 0 && parts.length <= LONE_EMOJI_MAX && parts.every(isEmoji);
}

/** Gives up, before the costly work, on a text with too many marks or too deep lists and quotes. */
class BoundedLexer extends Lexer {
  #marks = 0;
  #depth = 0;

  /** @returns {any} */
  blockTokens(/** @type {[string, any?, boolean?]} */ ...parameters) {
    if (++this.#depth > DEPTH_MAX) throw new RangeError("nested too deeply");
    const tokens = super.blockTokens(...parameters);
    this.#depth--;
    return tokens;
  }

  /** Is given all prose, and no code block. */
  inline(/** @type {Parameters<Lexer["inline"]>} */ ...[prose, tokens]) {
    this.#marks += prose.match(/[*_~`[()]| {8}/g)?.length ?? 0;
    if (this.#marks > MARKS_MAX) throw new RangeError("too many marks");
    return super.inline(prose, tokens);
  }
}

class Reader {
  #mention;

  constructor(/** @type {RegExp | null} */ mention) {
    this.#mention = mention;
  }

  /** @returns {Markup[]} */
  all(/** @type {import("marked").Token[]} */ tokens) {
    return tokens.flatMap((token) => this.#one(/** @type {Token} */ (token)));
  }

  /** @returns {Markup | Markup[]} */
  #one(/** @type {Token} */ token) {
    switch (token.type) {
      case "space":
        return [];
      case "paragraph":
        return { tag: "p", children: this.all(token.tokens) };
      case "blockquote":
      case "strong":
      case "em":
      case "del":
        // `__init__` is a name, `~5 to ~6` a guess, and a lone `>` a sign.
        if (/^(__|~(?!~))/.test(token.raw) || token.tokens.length === 0) return token.raw;
        return { tag: token.type, children: this.all(token.tokens) };
      case "list":
        if (token.items.some((item) => !item.text)) return { tag: "p", children: [token.raw] };
        return { tag: token.ordered ? "ol" : "ul", children: token.items.map((item) => this.#item(item)) };
      case "code":
        // The first line of a block is not shown, so it may only name a language.
        if (!token.text || !/^ *```+[\w+#-]{0,20} *\n[^]*\n *```+\s*$/.test(token.raw))
          return { tag: "p", children: [token.raw.trimEnd()] };
        return { tag: "pre", children: [{ tag: "code", children: [token.text] }] };
      case "codespan":
        return { tag: "code", children: [token.text] };
      case "link":
        return this.#link(token);
      case "text":
        return token.tokens ? this.all(token.tokens) : this.#text(token.raw);
      default:
        return token.raw;
    }
  }

  /** An item keeps the number that was typed. */
  #item(/** @type {import("marked").Tokens.ListItem} */ item) {
    const value = /^\s*(\d+)/.exec(item.raw)?.[1];
    return { tag: "li", attributes: value ? { value } : undefined, children: this.all(item.tokens) };
  }

  /** A link with a label of its own also shows where it leads. */
  #link(/** @type {import("marked").Tokens.Link} */ token) {
    const url = URL.canParse(token.href) ? new URL(token.href) : null;
    if (!url || !SCHEMES.includes(url.protocol) || token.title) return token.raw;
    const attributes = { href: url.href, target: "_blank", rel: "noopener noreferrer" };
    if (!token.raw.startsWith("[")) return { tag: "a", attributes, children: [withoutControls(token.text)] };
    const host = { tag: "bdi", attributes: { dir: "ltr" }, children: [`(${url.host || url.pathname})`] };
    return [{ tag: "a", attributes, children: [token.text] }, " ", host];
  }

  #text(/** @type {string} */ text) {
    if (!this.#mention) return text;
    const mark = (/** @type {string} */ name) => ({ tag: "span", attributes: { class: "mention" }, children: [name] });
    return text.split(this.#mention).map((part, index) => (index % 2 ? mark(part) : part));
  }
}
