/** @import { ChangeOptions, Conversation, ConversationChange, Event, HistoryPage } from "./types.js" */
/** @import { Ban, ConversationSummary, Member, NewMessage, Role, TeamId, UserId } from "./types.js" */
export class ConversationCalls {
    /** @param {import("./api.js").Api} api */
    constructor(api: import("./api.js").Api);
    /**
     * Sends `to` a user, or in a conversation.
     * @param {NewMessage} message
     */
    send(message: NewMessage): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @param {string} messageId
     * @param {ChangeOptions} [options]
     */
    deleteMessage(conversationId: string, messageId: string, options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /** Every event of every conversation. After a `reset`, drop what you have: the feed goes on from its start. */
    feed(options?: import("./types.js").FeedOptions): AsyncGenerator<import("./types.js").FeedRecord, void, any>;
    /**
     * Sends a signal to the members who are online. It is not stored, and may be lost or arrive twice.
     * @param {string} conversationId
     * @param {string} name
     * @param {object} [data]
     * @param {{ user_ids?: readonly UserId[], as_user?: UserId }} [options]
     */
    signal(conversationId: string, name: string, data?: object, { user_ids, as_user, ...unknown }?: {
        user_ids?: readonly UserId[];
        as_user?: UserId;
    }): Promise<void>;
    /**
     * Streams `chunks` to the members, then sends them as a message and returns it. An error cancels the stream. Text
     * beyond 16 KiB continues in further messages, which inherit only `as_user`, `thread`, `silent`, `markdown`, `custom`
     * and `app_data`. Without text or files, nothing is sent and the result is `undefined`.
     * @param {string} conversationId
     * @param {import("./streams.js").Chunks} chunks
     * @param {Omit<NewMessage, "to" | "conversation_id" | "content">} [options]
     */
    stream(conversationId: string, chunks: import("./streams.js").Chunks, options?: Omit<NewMessage, "to" | "conversation_id" | "content">): Promise<import("./schemas.generated.js").Event>;
    /**
     * The text so far of each open stream.
     * @param {string} conversationId
     * @returns {Promise<import("./streams.js").Stream[]>}
     */
    streams(conversationId: string): Promise<import("./streams.js").Stream[]>;
    /**
     * One page, oldest event first. Without `after_seq` and `before_seq`, it is the newest page. With `for_user`, it has only what that user can read.
     * @param {string} conversationId
     * @param {{ after_seq?: number, before_seq?: number, limit?: number, for_user?: UserId }} [query]
     * @returns {Promise<HistoryPage>}
     */
    historyPage(conversationId: string, query?: {
        after_seq?: number;
        before_seq?: number;
        limit?: number;
        for_user?: UserId;
    }): Promise<HistoryPage>;
    /**
     * All events after `after_seq`, oldest first. Pages are fetched as you iterate.
     * @param {string} conversationId
     * @param {{ after_seq?: number, page_size?: number }} [options]
     * @returns {AsyncGenerator<Event, void>}
     */
    history(conversationId: string, { after_seq, page_size }?: {
        after_seq?: number;
        page_size?: number;
    }): AsyncGenerator<Event, void>;
    /**
     * Replaces the message's whole content. Its `app_data` stays, unless you give another. A lock stays.
     * @param {string} conversationId
     * @param {string} messageId
     * @param {import("./types.js").Content & ChangeOptions & { mentions?: readonly UserId[] }} message
     */
    editMessage(conversationId: string, messageId: string, message: import("./types.js").Content & ChangeOptions & {
        mentions?: readonly UserId[];
    }): Promise<import("./schemas.generated.js").Event>;
    /**
     * One message, as `history` returns it.
     * @param {string} conversationId
     * @param {string} messageId
     * @returns {Promise<Event>}
     */
    getMessage(conversationId: string, messageId: string): Promise<Event>;
    /**
     * Replaces the message's `app_data`, which users cannot write, and leaves the rest. Returns the edit.
     * @param {string} conversationId
     * @param {string} messageId
     * @param {import("./types.js").Custom} appData
     * @param {Pick<ChangeOptions, "temp_id">} [options]
     */
    setAppData(conversationId: string, messageId: string, appData: import("./types.js").Custom, { temp_id }?: Pick<ChangeOptions, "temp_id">): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @param {string} messageId
     * @param {string} emoji
     * @param {ChangeOptions & { change?: "add" | "remove" }} [options]
     */
    react(conversationId: string, messageId: string, emoji: string, { change, ...options }?: ChangeOptions & {
        change?: "add" | "remove";
    }): Promise<import("./schemas.generated.js").Event>;
    /**
     * Who has reacted, and how. Pages are fetched as you iterate.
     * @param {string} conversationId
     * @param {string} messageId
     * @returns {AsyncGenerator<{ user_id: string, emojis: string[] }, void>}
     */
    reactions(conversationId: string, messageId: string): AsyncGenerator<{
        user_id: string;
        emojis: string[];
    }, void>;
    /**
     * A message and its replies, oldest first. Pages are fetched as you iterate.
     * @param {string} conversationId
     * @param {string} messageId
     * @returns {AsyncGenerator<Event, void>}
     */
    thread(conversationId: string, messageId: string): AsyncGenerator<Event, void>;
    /**
     * @param {string} conversationId
     * @param {UserId} user
     * @param {number} seq
     */
    markDelivered(conversationId: string, user: UserId, seq: number): Promise<void>;
    /**
     * @param {string} conversationId
     * @param {UserId} user
     * @param {number} seq
     */
    markRead(conversationId: string, user: UserId, seq: number): Promise<void>;
    /**
     * Changes the user's own settings for a conversation, such as whether it is pinned or muted.
     * @param {string} conversationId
     * @param {UserId} user
     * @param {import("./types.js").KeptChange} change
     */
    keep(conversationId: string, user: UserId, change: import("./types.js").KeptChange): Promise<void>;
    /**
     * Sends a typing indicator. It lasts six seconds unless it is repeated.
     * @param {string} conversationId
     * @param {{ as_user?: UserId, typing?: boolean }} [options]
     */
    typing(conversationId: string, { as_user, ...body }?: {
        as_user?: UserId;
        typing?: boolean;
    }): Promise<void>;
    /**
     * Creates the two users' conversation if necessary, and applies `settings`. Each `key` names a separate conversation.
     * @param {UserId} user
     * @param {UserId} other
     * @param {{ key?: string, settings?: ConversationChange["settings"] }} [options]
     * @returns {Promise<Conversation>}
     */
    openDirect(user: UserId, other: UserId, options?: {
        key?: string;
        settings?: ConversationChange["settings"];
    }): Promise<Conversation>;
    /**
     * Ends all memberships, and removes the content from stores and devices. This cannot be undone.
     * @param {string} conversationId
     */
    deleteConversation(conversationId: string): Promise<void>;
    /**
     * The members who are online. Not for large groups.
     * @param {string} conversationId
     * @returns {Promise<string[]>}
     */
    online(conversationId: string): Promise<string[]>;
    /**
     * `as_user` owns the group. Without it the app does, and the group needs no members. The event has its
     * `conversation_id`.
     * @param {string} name
     * @param {readonly UserId[]} [users]
     * @param {ChangeOptions & { conversation_id?: string, settings?: ConversationChange["settings"] }} [options]
     */
    createGroup(name: string, users?: readonly UserId[], { conversation_id, settings, ...options }?: ChangeOptions & {
        conversation_id?: string;
        settings?: ConversationChange["settings"];
    }): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @returns {Promise<Conversation>}
     */
    getConversation(conversationId: string): Promise<Conversation>;
    /**
     * @param {string} conversationId
     * @param {string} name
     * @param {ChangeOptions} [options]
     */
    renameGroup(conversationId: string, name: string, options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @param {ConversationChange} change
     * @param {ChangeOptions} [options]
     */
    updateConversation(conversationId: string, change: ConversationChange, options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /**
     * All members. Pages are fetched as you iterate.
     * @param {string} conversationId
     * @param {{ page_size?: number }} [options]
     * @returns {AsyncGenerator<Member, void>}
     */
    members(conversationId: string, { page_size }?: {
        page_size?: number;
    }): AsyncGenerator<Member, void>;
    /**
     * @param {string} conversationId
     * @param {readonly UserId[]} users
     * @param {ChangeOptions} [options]
     */
    addMembers(conversationId: string, users: readonly UserId[], options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @param {readonly UserId[]} users
     * @param {ChangeOptions} [options]
     */
    removeMembers(conversationId: string, users: readonly UserId[], options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @param {UserId} user
     * @param {ChangeOptions} [options]
     */
    removeMember(conversationId: string, user: UserId, options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @param {UserId} user
     * @param {Role} role
     * @param {ChangeOptions} [options]
     */
    setRole(conversationId: string, user: UserId, role: Role, options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /**
     * Bans users, and removes those who are members. Until `unban` they can neither join nor be added. The group's
     * admins cannot lift a ban that is `locked`.
     * @param {string} conversationId
     * @param {readonly UserId[]} users
     * @param {ChangeOptions & { locked?: boolean }} [options]
     */
    ban(conversationId: string, users: readonly UserId[], { locked, ...options }?: ChangeOptions & {
        locked?: boolean;
    }): Promise<import("./schemas.generated.js").Event>;
    /**
     * @param {string} conversationId
     * @param {UserId} user
     * @param {ChangeOptions} [options]
     */
    unban(conversationId: string, user: UserId, options?: ChangeOptions): Promise<import("./schemas.generated.js").Event>;
    /**
     * All bans. Pages are fetched as you iterate.
     * @param {string} conversationId
     * @param {{ page_size?: number }} [options]
     * @returns {AsyncGenerator<Ban, void>}
     */
    bans(conversationId: string, { page_size }?: {
        page_size?: number;
    }): AsyncGenerator<Ban, void>;
    /**
     * Lets the user watch a room until this time. It replaces an earlier grant. If the user had 100, the grant for another room
     * ends: `onDisplaced` gets that room's id, and by default emits a warning.
     * @param {string} conversationId
     * @param {UserId} user
     * @param {{ expires_at_ms: number, onDisplaced?: (conversationId: string) => void }} grant
     */
    grant(conversationId: string, user: UserId, grant: {
        expires_at_ms: number;
        onDisplaced?: (conversationId: string) => void;
    }): Promise<void>;
    /**
     * Like `grant`, but for all rooms with this `room_set`.
     * @param {string} roomSet
     * @param {UserId} user
     * @param {{ expires_at_ms: number, onDisplaced?: (conversationId: string) => void }} grant
     */
    grantSet(roomSet: string, user: UserId, grant: {
        expires_at_ms: number;
        onDisplaced?: (conversationId: string) => void;
    }): Promise<void>;
    /**
     * @param {string} roomSet
     * @param {UserId} user
     */
    revokeSetGrant(roomSet: string, user: UserId): Promise<void>;
    /**
     * Makes a former member's devices delete the group's messages and remove the group from their list.
     * @param {string} conversationId
     * @param {UserId} user
     */
    clearForFormerMember(conversationId: string, user: UserId): Promise<void>;
    /**
     * @param {string} conversationId
     * @param {UserId} user
     */
    revokeGrant(conversationId: string, user: UserId): Promise<void>;
    /**
     * Makes users follow a room. Resolves with those who were left out because they have no access.
     * @param {string} conversationId
     * @param {readonly UserId[]} users
     * @returns {Promise<string[]>}
     */
    addFollowers(conversationId: string, users: readonly UserId[]): Promise<string[]>;
    /**
     * @param {string} conversationId
     * @param {UserId} user
     */
    removeFollower(conversationId: string, user: UserId): Promise<void>;
    /**
     * The ids of a room's followers. Pages are fetched as you iterate.
     * @param {string} conversationId
     * @param {{ page_size?: number }} [options]
     * @returns {AsyncGenerator<string, void>}
     */
    followers(conversationId: string, { page_size }?: {
        page_size?: number;
    }): AsyncGenerator<string, void>;
    /**
     * All conversations, or those of one type or team, in no useful order. Pages are fetched as you iterate.
     * @param {{ type?: string, team?: TeamId, page_size?: number }} [options]
     * @returns {AsyncGenerator<ConversationSummary, void>}
     */
    allConversations(options?: {
        type?: string;
        team?: TeamId;
        page_size?: number;
    }): AsyncGenerator<ConversationSummary, void>;
    #private;
}
import type { NewMessage } from "./types.js";
import type { ChangeOptions } from "./types.js";
import type { UserId } from "./types.js";
import type { HistoryPage } from "./types.js";
import type { Event } from "./types.js";
import type { ConversationChange } from "./types.js";
import type { Conversation } from "./types.js";
import type { Member } from "./types.js";
import type { Role } from "./types.js";
import type { Ban } from "./types.js";
import type { TeamId } from "./types.js";
import type { ConversationSummary } from "./types.js";
