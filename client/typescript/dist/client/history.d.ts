export class History {
    /** @param {HistoryParts} parts */
    constructor(parts: HistoryParts);
    /**
     * Reads again the polls whose events have lost their content, as by an erasure. The totals in other votes included those.
     * @param {Conversation} conversation
     * @param {Event[]} events new ones
     */
    recount(conversation: Conversation, events: Event[]): Promise<void>;
    /** A screenful for a conversation that is shown. */
    fill(conversation: Conversation): void;
    /** The newest events of conversations: at once for the top of the list, then one by one. */
    preview(conversations: Conversation[]): Promise<void>;
    /** The page before the oldest event held. While one is under way, it waits for that. */
    loadOlder(conversation: Conversation, limit?: number): Promise<void> | undefined;
    /**
     * @param {Conversation} conversation
     * @param {{ seq?: number, id?: string }} wanted
     */
    loadUntil(conversation: Conversation, { seq, id }: {
        seq?: number;
        id?: string;
    }): Promise<import("../protocol.js").Event | null>;
    /** @returns {Promise<Event[]>} */
    around(conversation: Conversation, seq: number): Promise<Event[]>;
    /**
     * A page from the server, which is shorter on a slow network.
     * @param {Conversation} conversation
     * @param {{ before_seq?: number, after_seq?: number, limit: number }} range
     * @returns {Promise<import("../protocol.js").HistoryPage>}
     */
    request(conversation: Conversation, range: {
        before_seq?: number;
        after_seq?: number;
        limit: number;
    }): Promise<import("../protocol.js").HistoryPage>;
    /** Fills the hole between what is held and what is known to be there, in order. */
    repair(conversation: Conversation): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Event = import("../protocol.js").Event;
export type HistoryParts = {
    connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
    /**
     * events that became the newest of a window
     */
    absorb: (conversation: Conversation, events: Event[]) => void;
    /**
     * the same, where they came after what was held
     */
    arrived: (conversation: Conversation, events: Event[]) => void;
    changed: () => void;
    archive?: import("../sqlite/archive.js").Archive | undefined;
    /**
     * whether somebody looks at it
     */
    isShown: (conversation: Conversation) => boolean;
    /**
     * whether its row needs events for its preview; all do if left out
     */
    isListed?: ((conversation: Conversation) => boolean) | undefined;
    /**
     * whether its unread count should be exact by now
     */
    isCounted?: ((conversation: Conversation) => boolean) | undefined;
};
