/** @typedef {import("../client/client.js").Client} Client */
/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("./view.js").ExpireAt} ExpireAt */
/** @typedef {ReturnType<typeof rowOf>} ConversationRow */
/** @typedef {ReturnType<typeof infoOf>} ConversationInfo */
/** @typedef {{ items: ConversationRow[], archivedCount: number, isLoading: boolean }} ConversationList */
/**
 * Pinned conversations first, then the most recent. Hidden ones are left out.
 * @param {Client} client
 * @param {{ archived?: boolean, type?: string }} [options]
 * @returns {import("./view.js").View<ConversationList>}
 */
export function listView(client: Client, { archived, type }?: {
    archived?: boolean;
    type?: string;
}): import("./view.js").View<ConversationList>;
/**
 * `null` while the conversation is unknown, and once it is deleted.
 * @param {Client} client
 * @param {string} id
 * @returns {import("./view.js").View<ConversationInfo | null>}
 */
export function conversationView(client: Client, id: string): import("./view.js").View<ConversationInfo | null>;
/**
 * The unread messages of one conversation, or of all that are not muted.
 * @param {Client} client
 * @param {string} [id]
 */
export function unreadView(client: Client, id?: string): import("./view.js").View<number>;
export type Client = import("../client/client.js").Client;
export type Conversation = import("../model/conversation.js").Conversation;
export type ExpireAt = import("./view.js").ExpireAt;
export type ConversationRow = ReturnType<typeof rowOf>;
export type ConversationInfo = ReturnType<typeof infoOf>;
export type ConversationList = {
    items: ConversationRow[];
    archivedCount: number;
    isLoading: boolean;
};
/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
declare function rowOf(client: Client, conversation: Conversation, expireAt: ExpireAt): {
    preview: import("../model/timeline.js").MessageItem | import("../model/timeline.js").LineItem | import("../model/timeline.js").ChangeItem | null;
    atMs: number;
    unread: number;
    mentions: number;
    isMarkedUnread: boolean;
    draft: string;
    typing: string[];
    isOnline: boolean;
    title: string | undefined;
    avatarUrl: string | undefined;
    type: string;
    isMuted: boolean;
    isPinned: boolean;
    isArchived: boolean;
    id: string;
    conversation: import("../model/conversation.js").Conversation;
    kind: "direct" | "group" | "large_group" | null;
    isGroup: boolean;
    isNotes: boolean;
    peerId: string | null;
};
/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
declare function infoOf(client: Client, conversation: Conversation, expireAt: ExpireAt): {
    may: {
        write: boolean;
        add: boolean;
        change: boolean;
        mentionAll: boolean;
        moderate: boolean;
    };
    needsEncryption?: boolean;
    isBlocked: boolean;
    readOnly: "left" | "merged" | "closed" | "role" | "blocked" | "not_opened" | null;
    exists: boolean;
    isMember: boolean;
    role: import("../schemas.generated.js").RoleName | null;
    memberCount: number | null;
    settings: import("../schemas.generated.js").ConversationSettings;
    slowModeS: number;
    title: string | undefined;
    avatarUrl: string | undefined;
    type: string;
    isMuted: boolean;
    isPinned: boolean;
    isArchived: boolean;
    id: string;
    conversation: import("../model/conversation.js").Conversation;
    kind: "direct" | "group" | "large_group" | null;
    isGroup: boolean;
    isNotes: boolean;
    peerId: string | null;
};
export {};
