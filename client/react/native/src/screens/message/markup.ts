// The chat page's Markdown. `marked` only splits the text; whatever is not listed here stays as it was typed.

import { Lexer, Marked, type MarkedToken, type Token } from "marked";

import { withoutControls } from "../words/direction";

export interface MarkupNode {
  tag: "p" | "blockquote" | "li" | "pre" | "strong" | "em" | "del" | "code" | "a";
  children: Markup[];
  /** A link's address, or a list item's marker. */
  value?: string;
}
export type Markup = string | MarkupNode;

/** The parser takes seconds for thousands of nested marks, and each block is a native view. */
const MARKS_MAX = 400;
const BLOCKS_MAX = 200;
const DEPTH_MAX = 6;

const off = () => undefined;
const { defaults } = new Marked({
  gfm: true,
  tokenizer: { code: off, def: off, heading: off, hr: off, html: off, lheading: off, table: off, tag: off, br: off },
});

function tokensOf(text: string) {
  const lexer = new Lexer(defaults);
  const [blockTokens, inline] = [lexer.blockTokens.bind(lexer), lexer.inline.bind(lexer)];
  let [depth, marks, blocks] = [0, 0, 0];
  lexer.blockTokens = ((...values: Parameters<typeof blockTokens>) => {
    if (++depth > DEPTH_MAX) throw new RangeError("nested too deeply");
    const tokens = blockTokens(...values);
    depth--;
    if ((blocks += tokens.length) > BLOCKS_MAX) throw new RangeError("too many blocks");
    return tokens;
  }) as typeof blockTokens;
  lexer.inline = (prose, tokens) => {
    marks += prose.match(/[*_~`[()]| {8}/g)?.length ?? 0;
    if (marks > MARKS_MAX) throw new RangeError("too many marks");
    return inline(prose, tokens);
  };
  return lexer.lex(text);
}

/** Where a link leads; nothing for other schemes, or with a user name that could pass for the host. */
export const hostOf = (url: string) =>
  /^(?:https?:\/\/([^\s/?#@\\]+)(?:[/?#]|$)|mailto:([^\s?]+))/i.exec(url)?.slice(1).join("");

const paragraph = (text: string): MarkupNode => ({ tag: "p", children: [text] });
const all = (tokens: Token[]): Markup[] => tokens.flatMap((token) => one(token as MarkedToken));

function one(token: MarkedToken): Markup | Markup[] {
  switch (token.type) {
    case "space":
      return [];
    case "paragraph":
    case "text":
      return token.tokens ? { tag: "p", children: all(token.tokens) } : token.raw;
    case "blockquote":
    case "strong":
    case "em":
    case "del":
      // `__init__` is a name, `~5 to ~6` a guess, and a lone `>` a sign.
      if (/^(__|~(?!~))/.test(token.raw) || token.tokens.length === 0) return token.raw;
      return { tag: token.type, children: all(token.tokens) };
    case "list":
      if (token.items.some((item) => !item.text || item.task)) return paragraph(token.raw);
      return token.items.map((item) => ({
        tag: "li",
        value: /^\s*(\d+.)/.exec(item.raw)?.[1] ?? "•",
        children: all(item.tokens),
      }));
    case "code":
      // The first line of a block is not shown, so it may only name a language.
      if (!token.text || !/^ *```+[\w+#-]{0,20} *\n[^]*\n *```+\s*$/.test(token.raw))
        return paragraph(token.raw.trimEnd());
      return { tag: "pre", children: [token.text] };
    case "codespan":
      return { tag: "code", children: [token.text] };
    case "link": {
      const host = hostOf(token.href);
      if (!host || token.title) return token.raw;
      const link: Markup = { tag: "a", value: token.href, children: [token.text] };
      return token.raw.startsWith("[") ? [link, ` (${host})`] : link;
    }
    default:
      return token.raw;
  }
}

export function markupOf(typed: string): Markup[] {
  const text = withoutControls(typed);
  try {
    return all(tokensOf(text));
  } catch {
    return [paragraph(text)];
  }
}

export const textOf = (node: Markup): string =>
  typeof node === "string" ? node : node.children.map(textOf).join("") + (/^(p|pre)$/.test(node.tag) ? " " : "");

export const plainText = (text: string) => markupOf(text).map(textOf).join("").replace(/\s+/g, " ").trim();

export const linksOf = (nodes: Markup[]): string[] =>
  nodes.flatMap((node) =>
    typeof node === "string" ? [] : node.tag === "a" ? (node.value ?? []) : linksOf(node.children),
  );

const EMOJI =
  /\p{Regional_Indicator}{2}|(?:\p{Emoji}\uFE0F|\p{Emoji_Presentation})(?:\p{Emoji_Modifier}|\uFE0F|\u20E3|\u200D\p{Emoji})*/gu;

/** One to three emoji and nothing else. Hermes has no `Intl.Segmenter`. */
export const isLoneEmoji = (text: string) =>
  text.length < 100 && (text.match(EMOJI)?.length ?? Infinity) <= 3 && !text.replace(EMOJI, "").trim();
