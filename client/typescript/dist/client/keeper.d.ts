export class Keeper {
    /**
     * @param {string} userKey
     * @param {KeeperParts} parts
     */
    constructor(userKey: string, parts: KeeperParts);
    /** Reads what an earlier life left. Rejects with a `StorageError`. */
    load(): Promise<void>;
    /**
     * Shown at once. Resolves once the storage has it.
     * @param {Conversation} conversation
     * @param {Partial<Keeping>} keeping
     */
    add(conversation: Conversation, keeping: Partial<Keeping>): Promise<void>;
    /**
     * @param {Conversation} conversation
     * @param {string} thread
     * @param {import("../model/fields.js").DraftDetails | undefined} details
     */
    setDetails(conversation: Conversation, thread: string, details: import("../model/fields.js").DraftDetails | undefined): Promise<void>;
    /** Drops the fields of a waiting change that another device has changed since. A draft's text stays on this device. */
    review(conversation: Conversation): void;
    /** Drops what this device has of it and the server does not. */
    forget(conversation: Conversation): void;
    /** For a room whose row ends. Its drafts stay on this device. */
    keepOnlyDrafts(conversation: Conversation): void;
    /** A change of a conversation that does not exist yet waits for it. */
    flush(): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type Keeping = import("../model/fields.js").Keeping;
export type KeeperParts = {
    connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
    conversations: import("./conversations.js").Conversations;
    inbox: Pick<import("./inbox.js").Inbox, "isSyncing" | "settled">;
    plaintext: Pick<import("./plaintext.js").PlaintextGuard, "check">;
    unreadable?: Pick<import("./unreadable.js").UnreadableReports, "passing" | "released"> | undefined;
    store: import("../storage/store.js").Store;
    updated: (conversation: Conversation) => void;
    notifyRefused: (error: import("../errors.js").CommandError, conversation: Conversation) => void;
};
