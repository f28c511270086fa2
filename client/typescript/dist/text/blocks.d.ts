/**
 * The blocks of a text, with inline markup but without bare links and mentions.
 * @param {string} text
 * @param {boolean} markup without it, there are only paragraphs
 * @param {{ isUnfinished?: boolean }} [options] as for `parse`
 * @returns {MarkupNode[]}
 */
export function parseBlocks(text: string, markup: boolean, { isUnfinished }?: {
    isUnfinished?: boolean;
}): MarkupNode[];
export type MarkupNode = import("./tree.js").MarkupNode;
/**
 * a block, and the first line after it
 */
export type Found = {
    block: MarkupNode;
    end: number;
} | undefined;
