/**
 * Which actions a message allows.
 * @param {Client} client
 * @param {ConversationInfo} chat
 * @param {MessageItem & { poll?: import("./polls/index.js").Poll }} message
 * @param {ContentRules & { canWrite?: boolean }} [options] `canWrite` tells whether the screen has a composer that can send here
 */
export function messageActions(client: Client, chat: ConversationInfo, message: MessageItem & {
    poll?: import("./polls/index.js").Poll;
}, options?: ContentRules & {
    canWrite?: boolean;
}): {
    regenerate?: boolean;
    block?: boolean;
    ban?: boolean;
    reply: boolean;
    react: boolean;
    vote: boolean;
    closePoll: boolean;
    copy: boolean;
    forward: boolean;
    whoReacted: boolean;
    pin: boolean;
    edit: boolean;
    delete: boolean;
    report: boolean;
};
/**
 * Deletes a message for everybody, whether it is sent or not. For an answer, it deletes all of its messages.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {MessageItem} message
 */
export function deleteMessage(client: Client, conversation: Conversation, message: MessageItem): Promise<void>;
/** @typedef {(typeof COMPOSER_FEATURES)[number]} ComposerFeature */
/**
 * What the composer offers besides text.
 * @param {Client} client
 * @param {Pick<ConversationInfo, "isGroup">} chat
 * @param {readonly string[]} [without] what the app has turned off
 * @returns {Record<ComposerFeature, boolean>}
 */
export function composerOffers(client: Client, { isGroup }: Pick<ConversationInfo, "isGroup">, without?: readonly string[]): Record<ComposerFeature, boolean>;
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
export function readBy(client: Client, { members, kept }: Conversation, { mine, event, unreadableBy }: MessageItem): string[];
/**
 * Which of a person's reactions the user can take away with `client.removeReaction`. Votes are not offered.
 * @param {Pick<ConversationInfo, "may">} chat
 * @param {import("../index.js").Event} message
 * @param {string[]} emojis
 */
export function removableReactions({ may }: Pick<ConversationInfo, "may">, { poll }: import("../index.js").Event, emojis: string[]): string[];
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
    unfollow?: boolean;
    markUnread: boolean;
    clear: boolean;
    leave: boolean;
    remove: boolean;
    block: boolean;
    report: boolean;
    markRead?: boolean;
};
/**
 * The menu's "Mark as read". It also passes messages that the user has not seen, and starts their timers.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function markAsRead(client: Client, conversation: Conversation): Promise<void>;
/**
 * The roles that the user can give to a member, each with the key of its text. A group that the app owns cannot get a
 * new owner, and a guest cannot be promoted.
 * @param {Conversation} group
 * @param {import("../protocol.js").Role | undefined} present
 * @param {{ client: Client, userId: string }} [member]
 */
export function roleChoices(group: Conversation, present: import("../protocol.js").Role | undefined, member?: {
    client: Client;
    userId: string;
}): ({
    readonly role: "owner";
    readonly label: "makeOwner";
} | {
    readonly role: "admin";
    readonly label: "makeAdmin";
} | {
    readonly role: "member";
    readonly label: "makeMember";
})[];
/**
 * The key of the text that tells a member who leaves how to come back.
 * @param {Client} client
 * @param {Conversation} group
 */
export function leaveHintOf({ features, user }: Client, { settings, memberCount }: Conversation): "leaveOpenHint" | "leaveHint";
/**
 * Takes a group that the user is no longer in off the list, with its messages, on all of the user's devices.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function removeConversation(client: Client, conversation: Conversation): Promise<void>;
/** The choices for muting a conversation. */
export const MUTE_SECONDS: number[];
export function maySendAgain(chat: Pick<ConversationInfo, "readOnly" | "isEncrypted" | "isEncryptionRefused">): boolean;
export function mayReact({ readOnly, mayOnlyRead }: Pick<ConversationInfo, "readOnly" | "mayOnlyRead">): boolean;
export function mayVote(chat: Pick<ConversationInfo, "readOnly" | "mayOnlyRead">, { event, poll }: MessageItem & {
    poll?: import("./polls/index.js").Poll;
}): boolean;
/** What an app can take out of the composer. */
export const COMPOSER_FEATURES: readonly ["files", "voice", "emoji", "polls", "places"];
export function hasReacted({ reactions }: MessageItem, emoji: string): boolean;
export function reactionChoices({ settings }: Pick<Conversation, "settings">, ofApp?: string[]): string[] | undefined;
export function mayOpenGroup({ features, user }: Client, { conversation, may }: Pick<ConversationInfo, "conversation" | "may">): boolean;
export function mayLiftBan({ locked }: {
    locked?: boolean;
}): boolean;
/** The values of `notify` that a menu offers. Each is a key of the texts' section `notifyChoices`. */
export const NOTIFY_CHOICES: readonly ["all", "mentions", "nothing"];
export function mutedUntilMs(seconds: number, client?: Client): number;
export type ComposerFeature = (typeof COMPOSER_FEATURES)[number];
import type { Client } from "../index.js";
import type { ConversationInfo } from "./conversations.js";
import type { MessageItem } from "../index.js";
import type { ContentRules } from "./content.js";
import type { Conversation } from "../index.js";
