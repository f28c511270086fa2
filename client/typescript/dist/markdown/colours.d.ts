/**
 * Strings and `token` nodes, whose texts add up to the code.
 * @param {string} code
 * @param {string} name of the language, or an alias
 * @param {import("./memo.js").Memo} memo
 * @returns {Markdown[]}
 */
export function coloured(code: string, name: string, memo: import("./memo.js").Memo): Markdown[];
export type TokenKind = "keyword" | "string" | "number" | "type" | "property" | "comment" | "inserted" | "deleted";
export type CodeToken = {
    type: string;
    text: string;
};
import type { Markdown } from "./tree.js";
