/** @returns {Markup[]} */
export function parseLine(text: string): Markup[];
export type Markup = import("./tree.js").Markup;
