/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */
export class Threads {
    /**
     * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, keeper: import("./keeper.js").Keeper,
     *   archive?: import("../sqlite/archive.js").Archive }} parts
     */
    constructor({ connection, keeper, archive }: {
        connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
        keeper: import("./keeper.js").Keeper;
        archive?: import("../sqlite/archive.js").Archive;
    });
    /**
     * A message and its replies, the oldest first: the newest page, unless `range` says otherwise. The message is missing
     * if the user cannot read it. Needs a connection, unless SQLite has the thread; if that may lack replies, the page is `incomplete`.
     * @param {Conversation} conversation
     * @param {string} messageId
     * @param {{ after_seq?: number, before_seq?: number, limit?: number }} [range]
     * @returns {Promise<{ messages: Event[], has_more: boolean, incomplete?: boolean }>}
     */
    page(conversation: Conversation, messageId: string, range?: {
        after_seq?: number;
        before_seq?: number;
        limit?: number;
    }): Promise<{
        messages: Event[];
        has_more: boolean;
        incomplete?: boolean;
    }>;
    /**
     * Those in which this user has written, the one with the newest reply first. Needs a connection.
     * @param {Conversation} conversation
     * @returns {Promise<{ message: Event, unread: number }[]>}
     */
    list(conversation: Conversation): Promise<{
        message: Event;
        unread: number;
    }[]>;
    /**
     * Marks a thread as read: up to this reply, or all replies that its first message tells of.
     * @param {Conversation} conversation
     * @param {Event} message
     */
    markRead(conversation: Conversation, { seq, thread_seq, replies }: Event): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Event = import("../protocol.js").Event;
