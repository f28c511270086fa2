export class Presence {
    /**
     * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, changed: () => void,
     *   read?: (userId: string) => void }} parts
     */
    constructor({ connection, changed, read }: {
        connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
        changed: () => void;
        read?: (userId: string) => void;
    });
    /** `null` where nothing is known. */
    of(userId: string | number): import("../schemas.generated.js").PresenceState | null;
    /**
     * The members who are online at this moment, in a conversation that is not a large group. Needs a connection.
     * @param {{ id: string }} conversation
     * @returns {Promise<string[]>}
     */
    in({ id }: {
        id: string;
    }): Promise<string[]>;
    /** Whether the server has shown this user's presence, which it does only once they have accepted contact. */
    isShared(userId: string): boolean;
    apply(state: PresenceState): void;
    /** Forgets the subscriptions, because the session has ended, is new, or may have missed something. */
    begin(): void;
    /** Watches these users, the most important first, and nobody else. */
    watch(userIds: string[]): void;
    /** Asks again: presence is the first thing to be dropped under load. */
    refresh(userId: string): void;
    #private;
}
export type PresenceState = import("../protocol.js").PresenceState;
