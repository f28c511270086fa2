/** @import { Client, Conversation } from "../index.js" */
/**
 * Why the user cannot write. The server enforces this; it is only for hiding actions that would be refused.
 * @param {Client} client
 * @param {Conversation} conversation
 * @returns {"left" | "closed" | "merged" | "blocked" | "not_opened" | "role" | null}
 */
export function whyReadOnly(client: Client, conversation: Conversation): "left" | "closed" | "merged" | "blocked" | "not_opened" | "role" | null;
import type { Client } from "../index.js";
import type { Conversation } from "../index.js";
