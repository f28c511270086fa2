/**
 * As `blockTokens`. Every block begins on the same line as in `text`.
 * @param {string} text
 * @param {number} tokensLeft
 */
export function unfinishedBlockTokens(text: string, tokensLeft: number): import("./tokens.js").Token[][];
