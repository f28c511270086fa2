/**
 * The marks from `start` to `end`, and what their neighbours allow them to do.
 * @param {string[]} line code points
 * @param {number} start
 * @param {number} end
 * @returns {Cluster}
 */
export function clusterAt(line: string[], start: number, end: number): Cluster;
/** Pairs the delimiters among the tokens of a line or a label. Marks without a partner become text. */
export function emphasize(tokens: (Markup | Cluster)[]): import("./tree.js").Markup[];
export type Markup = import("./tree.js").Markup;
/**
 * adjacent marks, such as `**_`
 */
export type Cluster = {
    marks: string;
    opens: boolean;
    closes: boolean;
};
