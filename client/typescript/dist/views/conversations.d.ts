/** @typedef {import("../client/client.js").Client} Client */
/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("./view.js").ExpireAt} ExpireAt */
/** @typedef {ReturnType<typeof rowOf>} ConversationRow */
/** @typedef {ReturnType<typeof infoOf>} ConversationInfo */
/**
 * @typedef {object} ConversationList
 * @property {ConversationRow[]} items
 * @property {number} archivedCount
 * @property {number} [archivedUnread] what the archived conversations add to the badge
 * @property {boolean} isLoading
 */
/**
 * Pinned conversations first, then the most recent. Hidden ones are left out.
 * @param {Client} client
 * @param {{ archived?: boolean, type?: string, windowed?: boolean }} [options] with `windowed`, a row counts as on screen only
 *   while `client.screen.show` reports it
 * @returns {import("./view.js").View<ConversationList>}
 */
export function listView(client: Client, { archived, type, windowed }?: {
    archived?: boolean;
    type?: string;
    windowed?: boolean;
}): import("./view.js").View<ConversationList>;
/**
 * `null` while the conversation is unknown, and once it is deleted.
 * @param {Client} client
 * @param {string} id
 * @returns {import("./view.js").View<ConversationInfo | null>}
 */
export function conversationView(client: Client, id: string): import("./view.js").View<ConversationInfo | null>;
/**
 * The unread messages of one conversation, or of all as `client.badge` counts them.
 * @param {Client} client
 * @param {string} [id]
 * @param {{ type?: string }} [options] without `id`, only conversations of this type count
 */
export function unreadView(client: Client, id?: string, { type }?: {
    type?: string;
}): import("./view.js").View<number>;
export function hasType({ settings }: Conversation, type: string | undefined): boolean;
export type Client = import("../client/client.js").Client;
export type Conversation = import("../model/conversation.js").Conversation;
export type ExpireAt = import("./view.js").ExpireAt;
export type ConversationRow = ReturnType<typeof rowOf>;
export type ConversationInfo = ReturnType<typeof infoOf>;
export type ConversationList = {
    items: ConversationRow[];
    archivedCount: number;
    /**
     * what the archived conversations add to the badge
     */
    archivedUnread?: number | undefined;
    isLoading: boolean;
};
/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ExpireAt} expireAt
 */
declare function rowOf(client: Client, conversation: Conversation, expireAt: ExpireAt): {
    preview: import("../model/timeline.js").LineItem | import("../model/timeline.js").ChangeItem | (import("../model/timeline.js").MessageItem & import("./rows.js").Blocked) | null;
    atMs: number;
    unread: number;
    mentions: number;
    isMarkedUnread: boolean;
    draft: string;
    typing: string[];
    isOnline: boolean;
    isPreviewLoading?: boolean;
    hasFailures?: boolean;
    isPinned: boolean;
    isArchived: boolean;
    notify?: import("../model/conversation.js").NotifyChoice;
    avatarUrl: string | undefined;
    type: string;
    isMuted: boolean;
    title: string | undefined;
    subtitle?: string;
    isTitleLoading?: boolean;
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
        mentionAll: boolean;
        moderate: boolean;
        pin?: boolean;
        setTimer?: boolean;
        write: boolean;
        add: boolean;
        change: boolean;
    };
    isEncrypted?: boolean;
    needsEncryption?: boolean;
    mayEncrypt?: boolean;
    isEncryptionRefused?: boolean;
    mayOnlyRead?: boolean;
    appData?: import("../protocol.js").Custom;
    isBlocked: boolean;
    readOnly: "left" | "blocked" | "merged" | "closed" | "role" | "not_opened" | null;
    exists: boolean;
    isMember: boolean;
    role: import("../schemas.generated.js").RoleName | null;
    memberCount: number | null;
    settings: import("../schemas.generated.js").ConversationSettings;
    slowModeS: number;
    isPinned: boolean;
    isArchived: boolean;
    notify?: import("../model/conversation.js").NotifyChoice;
    avatarUrl: string | undefined;
    type: string;
    isMuted: boolean;
    title: string | undefined;
    subtitle?: string;
    isTitleLoading?: boolean;
    id: string;
    conversation: import("../model/conversation.js").Conversation;
    kind: "direct" | "group" | "large_group" | null;
    isGroup: boolean;
    isNotes: boolean;
    peerId: string | null;
};
export {};
