/**
 * @param {string} text
 * @param {string[]} mentions
 * @returns {import("./tree.js").Markdown[]}
 */
export function parseInline(text: string, mentions: string[]): import("./tree.js").Markdown[];
