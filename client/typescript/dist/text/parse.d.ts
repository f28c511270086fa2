/**
 * The blocks of a text. Only the delimiters of markup and the addresses of labelled links are left out.
 * @param {string} text
 * @param {object} [options]
 * @param {boolean} [options.markup] with `false` there are only paragraphs, links and mentions
 * @param {string[]} [options.mentions] the names that the message mentions, with "all" for everybody
 * @param {boolean} [options.isUnfinished] more text may follow, so a code block needs no closing fence
 * @returns {Markup[]}
 */
export function parse(text: string, { markup, mentions, isUnfinished }?: {
    markup?: boolean | undefined;
    mentions?: string[] | undefined;
    isUnfinished?: boolean | undefined;
}): Markup[];
/**
 * The text as it is read, on one line: for a preview, a quote or a notification.
 * @param {string} text
 * @param {{ markup?: boolean }} [options]
 */
export function plainText(text: string, { markup }?: {
    markup?: boolean;
}): string;
export function linksOf(nodes: Markup[]): string[];
export type Markup = import("./tree.js").Markup;
export type MarkupNode = import("./tree.js").MarkupNode;
