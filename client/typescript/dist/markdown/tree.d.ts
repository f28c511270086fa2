/**
 * @param {Token[]} tokens of one top-level block
 * @param {string[]} mentions
 * @param {Memo} memo
 */
export function treeOf(tokens: Token[], mentions: string[], memo: Memo): MarkdownNode;
export function literal(text: string): MarkdownNode;
/**
 * | tag | children | value |
 * |---|---|---|
 * | `p` | inline | |
 * | `heading` | inline | the level, `"1"` to `"6"` |
 * | `hr` | none | |
 * | `blockquote` | blocks | |
 * | `ul`, `ol` | `li` | |
 * | `li` | blocks | the marker: `"•"`, or a number such as `"3."` |
 * | `table` | `tr`: the first has `th`, and the others as many `td` | |
 * | `th`, `td` | inline | `"left"`, `"center"` or `"right"`, if the column has an alignment |
 * | `pre` | strings and `token` | the language, if one is named |
 * | `token` | one string | a `TokenKind` |
 * | `strong`, `em`, `del`, `code`, `a`, `mention` | inline | as in `tertulia-client/text` |
 */
export type MarkdownNode = {
    tag: import("../text/tree.js").MarkupNode["tag"] | "heading" | "hr" | "ul" | "ol" | "table" | "tr" | "th" | "td" | "token";
    children: Markdown[];
    value?: string | undefined;
    /**
     * only in the `li` of a task
     */
    isChecked?: boolean | undefined;
    /**
     * the whole text of a `pre`, to copy
     */
    code?: string | undefined;
};
export type Markdown = string | MarkdownNode;
import type { Token } from "./tokens.js";
import type { Memo } from "./memo.js";
