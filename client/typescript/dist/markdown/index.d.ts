export type Markdown = import("./tree.js").Markdown;
export type MarkdownNode = import("./tree.js").MarkdownNode;
export type MarkdownOptions = import("./parser.js").MarkdownOptions;
export type TokenKind = import("./colours.js").TokenKind;
export { MarkdownParser, parseMarkdown } from "./parser.js";
