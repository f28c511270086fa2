/** The earlier message that an event is about; `null` for none. */
export function targetOf(event: Event): {
    id: string;
    seq: number;
} | null;
/**
 * @param {Event} message
 * @param {Event} event
 * @param {string | null} me whose reactions are `mine`
 * @returns {Event}
 */
export function revise(message: Event, event: Event, me: string | null): Event;
/**
 * What stays of a message that is deleted or has disappeared.
 * @param {Event} message
 * @param {number} atMs
 * @returns {Event}
 */
export function emptied(message: Event, atMs: number): Event;
/**
 * What stays of an edit or a reaction whose message is gone, as on the server.
 * @param {Event} event
 * @returns {Event}
 */
export function withoutContent(event: Event): Event;
/**
 * The content that stays when an edit replaces a message's text.
 * @param {import("../protocol.js").Content} message
 * @returns {import("../protocol.js").Content}
 */
export function keptByEdit(message: import("../protocol.js").Content): import("../protocol.js").Content;
/**
 * The reactions after one more, or one less, in the order in which the server gives them.
 * @param {Reaction[]} reactions
 * @param {string} emoji
 * @param {"add" | "remove" | undefined} change
 * @param {boolean} isMine
 * @param {number} [total] the emoji's new count, if the server has given it
 * @returns {Reaction[]}
 */
export function changeReactions(reactions: Reaction[], emoji: string, change: "add" | "remove" | undefined, isMine: boolean, total?: number): Reaction[];
/** Spread over a copy of a message's content, which the server would refuse with those fields. */
export const WITHOUT_BACK_END_FIELDS: {
    [k: string]: undefined;
};
export function isVote(emoji: string): boolean;
export function hasContent(event: Event): boolean;
export type Event = import("../protocol.js").Event;
export type Reaction = import("../protocol.js").Reaction;
