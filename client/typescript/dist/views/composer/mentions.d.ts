/**
 * @param {Client} client
 * @param {Conversation} group
 * @param {string} typed
 */
export function suggestionsFor(client: Client, group: Conversation, typed: string): import("./types.js").Suggestion[];
/**
 * "@Ana María" does not mention Ana. Of members with the same name, it means those that the user has picked.
 * @param {Client} client
 * @param {Conversation} group
 * @param {string} text
 * @param {MentionOptions} options
 * @returns {Mentions}
 */
export function mentionsOf(client: Client, group: Conversation, text: string, options: MentionOptions): Mentions;
/**
 * Somebody who has changed their name stays mentioned while the text has a name that is nobody's any more.
 * @param {Client} client
 * @param {Conversation} group
 * @param {MessageItem} message
 * @param {string} text
 * @param {MentionOptions} options
 * @returns {Mentions}
 */
export function mentionsAfterEdit(client: Client, group: Conversation, { text: before, event }: MessageItem, text: string, options: MentionOptions): Mentions;
export type MentionOptions = {
    picked: string[];
    markup: boolean;
};
export type Mentions = Pick<Content, "mentions" | "mentions_all">;
import type { Client } from "../../index.js";
import type { Conversation } from "../../index.js";
import type { MessageItem } from "../../index.js";
import type { Content } from "../../index.js";
