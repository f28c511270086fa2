/**
 * The text that a node shows, with the markers of list items. Blocks are separated by line ends.
 * @param {Markup} node
 * @returns {string}
 */
export function textOf(node: Markup): string;
/** What follows a labelled link: a label can claim anything, so the host is shown too. Empty for other nodes. */
export function hostNoteOf(node: Markup | undefined): string;
/** Joins adjacent strings, and drops empty ones. */
export function joined(nodes: Markup[]): Markup[];
/**
 * Replaces each string that is prose: not code, a link, the host after one, or a mention.
 * @param {Markup[]} nodes
 * @param {(text: string) => Markup[]} replace
 * @returns {Markup[]}
 */
export function mapProse(nodes: Markup[], replace: (text: string) => Markup[]): Markup[];
/**
 * The values of all nodes with this tag, in order.
 * @param {Markup[]} nodes
 * @param {MarkupNode["tag"]} tag
 * @returns {string[]}
 */
export function valuesOf(nodes: Markup[], tag: MarkupNode["tag"]): string[];
export function isContainer({ tag }: MarkupNode): boolean;
export type MarkupNode = {
    tag: "p" | "blockquote" | "li" | "pre" | "strong" | "em" | "del" | "code" | "a" | "mention";
    /**
     * blocks in `blockquote` and `li`, otherwise text and inline nodes
     */
    children: Markup[];
    /**
     * a link's address, an item's marker as shown, a code block's language, or a mentioned name
     */
    value?: string | undefined;
};
export type Markup = string | MarkupNode;
