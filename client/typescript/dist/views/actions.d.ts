/**
 * Which actions a message allows.
 * @param {Client} client
 * @param {ConversationInfo} chat
 * @param {MessageItem} message
 * @param {ContentRules & { canWrite?: boolean }} [options] `canWrite` tells whether the screen has a composer that can send here
 */
export function messageActions(client: Client, chat: ConversationInfo, message: MessageItem, options?: ContentRules & {
    canWrite?: boolean;
}): {
    reply: boolean;
    react: boolean;
    copy: boolean;
    forward: boolean;
    whoReacted: boolean;
    pin: boolean;
    edit: boolean;
    delete: boolean;
    report: boolean;
};
/**
 * Whether a message can be forwarded to a conversation. Files are not uploaded again, so they stay as encrypted or as plain as
 * they are.
 * @param {Client} client
 * @param {MessageItem} message
 * @param {Conversation} to
 */
export function mayForward(client: Client, message: MessageItem, to: Conversation): boolean;
/**
 * The members who have read one of the user's messages in a group.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export function readBy(client: Client, { members }: Conversation, { mine, event }: MessageItem): string[];
/**
 * Adds a reaction, or takes back the user's own.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 * @param {string} emoji
 */
export function toggleReaction(client: Client, conversation: Conversation, message: MessageItem, emoji: string): Promise<void>;
/**
 * Which actions a conversation allows, besides pinning, muting and archiving.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function conversationActions(client: Client, conversation: Conversation): {
    markUnread: boolean;
    clear: boolean;
    leave: boolean;
    block: boolean;
    report: boolean;
};
/** The choices for muting a conversation. */
export const MUTE_SECONDS: number[];
export function hasReacted({ reactions }: MessageItem, emoji: string): boolean;
export function mutedUntilMs(seconds: number): number;
import type { Client } from "../index.js";
import type { ConversationInfo } from "./conversations.js";
import type { MessageItem } from "../index.js";
import type { ContentRules } from "./content.js";
import type { Conversation } from "../index.js";
