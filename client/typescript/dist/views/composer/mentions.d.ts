/**
 * @param {Client} client
 * @param {Conversation} group
 * @param {string} typed
 */
export function suggestionsFor(client: Client, group: Conversation, typed: string): import("./types.js").Suggestion[];
/**
 * Fetches more names of a large group if there are few suggestions. Resolves with whether there are more names now.
 * @param {Client} client
 * @param {Conversation} group
 * @param {string} typed
 * @param {string[]} picked
 */
export function searchFurther(client: Client, group: Conversation, typed: string, picked: string[]): Promise<boolean>;
/**
 * Looks for the names in a text that are not known yet in a large group, for a moment. `undefined` if there are none.
 * @param {Client} client
 * @param {Conversation} group
 * @param {string} text
 * @param {MentionOptions} options
 * @returns {Promise<unknown> | undefined}
 */
export function searchNames(client: Client, group: Conversation, text: string, options: MentionOptions): Promise<unknown> | undefined;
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
/** More words after an `@` are not looked for in a large group, or in the app's directory. */
export const NAME_WORDS_MAX: 3;
export type MentionOptions = {
    picked: string[];
    markup: boolean;
};
export type Mentions = Pick<Content, "mentions" | "mentions_all">;
import type { Client } from "../../index.js";
import type { Conversation } from "../../index.js";
import type { MessageItem } from "../../index.js";
import type { Content } from "../../index.js";
