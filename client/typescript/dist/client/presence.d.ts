export class Presence {
    /**
     * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">, changed: () => void }} parts
     */
    constructor({ connection, changed }: {
        connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
        changed: () => void;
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
    apply(state: PresenceState): void;
    /** Of a new session, or of one that may have missed something: what was subscribed is to be so again. */
    begin(): void;
    /** Watches these users, the most important first, and nobody else. */
    watch(userIds: string[]): void;
    /** Asks again: presence is the first thing to be dropped under load. */
    refresh(userId: string): void;
    #private;
}
export type PresenceState = import("../protocol.js").PresenceState;
