export class Names {
    /**
     * @param {string} userKey
     * @param {{ me?: string, connection: Pick<import("./connection.js").Connection, "isOnline" | "request">,
     *   conversations: import("./conversations.js").Conversations,
     *   store: import("../storage/store.js").Store, changed: () => void,
     *   screen?: Pick<import("./screen.js").Screen, "isActive" | "isPeeking">,
     *   inRooms?: (userId: string) => Profile | undefined }} parts `inRooms` has the writers of watched rooms, who are neither fetched nor stored
     */
    constructor(userKey: string, { me, connection, conversations, store, changed, screen, inRooms }: {
        me?: string;
        connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
        conversations: import("./conversations.js").Conversations;
        store: import("../storage/store.js").Store;
        changed: () => void;
        screen?: Pick<import("./screen.js").Screen, "isActive" | "isPeeking">;
        inRooms?: (userId: string) => Profile | undefined;
    });
    /** Whether the last attempt to connect has failed. */
    isUnreachable: boolean;
    /** What cannot be read is asked for again. */
    load(): Promise<void>;
    /** `undefined` while it is not known: then it is asked for. */
    of(userId: string): import("../schemas.generated.js").Profile | undefined;
    /** Fetches an unknown name before it is shown, which may be offline. */
    prefetch(userId: string | null | undefined): void;
    isLoading(userId: string): boolean;
    /** What the app knows of a user, for as long as the server has no name. */
    suggest(profile: Profile): void;
    wipe(): void;
    /** Something came from a user: if nobody knew a name before, now somebody may. */
    heardFrom(userId: string): void;
    /** Fetches a profile whole, because it has changed or the server now shows more of it. */
    renew(userId: string): void;
    welcomed(): void;
    /** Resolves once the profiles that are wanted now are answered, or cannot be. */
    settled(): Promise<void>;
    /** Writes down what it learned. */
    keep(): Promise<void>;
    /** The server's answer. It takes back a name that it gave, as after an erasure, but not one that the app suggested. */
    learn(profile: Profile): void;
    #private;
}
export type Profile = import("../protocol.js").Profile;
