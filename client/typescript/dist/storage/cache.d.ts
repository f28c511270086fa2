/**
 * How many of the newest `count` events fit into `room`, which shrinks by them.
 * @param {object[]} events
 * @param {number} count
 * @param {{ bytes: number }} room
 */
export function fitting(events: object[], count: number, room: {
    bytes: number;
}): number;
/**
 * @param {string | null | undefined} text
 * @returns {ConversationSnapshot | null}
 */
export function parsedSnapshot(text: string | null | undefined): ConversationSnapshot | null;
export function cachePrefix(userKey: string): string;
export class Cache {
    /**
     * @param {string} userKey
     * @param {{ store: import("./store.js").Store, all: () => Conversation[] }} parts
     */
    constructor(userKey: string, { store, all }: {
        store: import("./store.js").Store;
        all: () => Conversation[];
    });
    /**
     * Where something cannot be read, `rev` is 0: then everything is asked for.
     * @returns {Promise<{ rev: number, snapshots: ConversationSnapshot[] }>}
     */
    load(): Promise<{
        rev: number;
        snapshots: ConversationSnapshot[];
    }>;
    /** Something about it has changed, or it is gone. */
    touch(conversationId: string): void;
    /** All rows up to here have been touched. */
    synced(rev: number): void;
    /** The storage is full: half as much is kept from now on. */
    shrink(): void;
    /** Writes now what waits. */
    flush(): Promise<void>;
    /** The same, and after that nothing by itself: not even what failed. */
    rest(): Promise<void>;
    /** Writes nothing from now on. `Store.wipe` removes the keys. */
    wipe(): Promise<void>;
    #private;
}
export type Conversation = import("../model/conversation.js").Conversation;
export type ConversationSnapshot = import("../model/conversation.js").ConversationSnapshot;
