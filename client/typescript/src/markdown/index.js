// `tertulia-client/markdown`: full Markdown, for what a back end writes. Pure. It is large, so load it with `import()`.
//
// The result is a tree to draw. It has no HTML and no images, and only the links that `tertulia-client/text` allows.

export { MarkdownParser, parseMarkdown } from "./parser.js";

/** @typedef {import("./tree.js").Markdown} Markdown */
/** @typedef {import("./tree.js").MarkdownNode} MarkdownNode */
/** @typedef {import("./parser.js").MarkdownOptions} MarkdownOptions */
/** @typedef {import("./colours.js").TokenKind} TokenKind */
