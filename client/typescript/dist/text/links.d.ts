/**
 * The text with its links as nodes.
 * @param {string} text
 * @returns {Markup[]}
 */
export function withLinks(text: string): Markup[];
export type Markup = import("./tree.js").Markup;
export type Link = {
    start: number;
    end: number;
    url: string;
};
