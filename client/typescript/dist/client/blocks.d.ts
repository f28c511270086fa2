export class Blocks {
    /**
     * @param {{ connection: Pick<import("./connection.js").Connection, "request">, changed: (change?: BlockChange) => void,
     *   store?: import("../storage/store.js").Store, userKey?: string }} parts
     */
    constructor({ connection, changed, store, userKey }: {
        connection: Pick<import("./connection.js").Connection, "request">;
        changed: (change?: BlockChange) => void;
        store?: import("../storage/store.js").Store;
        userKey?: string;
    });
    /** A hash of the list, which shows whether a stored count was made with it. 0 for the empty list. */
    digest: number;
    /** What cannot be read comes with the next connection. */
    restore(): Promise<void>;
    /** Returns a function that gives the present `digest`, or -1 once the list has changed, even if it has changed back. */
    watch(): () => number;
    has(userId: string | number): boolean;
    apply(change: BlockChange): void;
    /**
     * Rejects with the command's error.
     * @param {string} userId
     * @param {boolean} blocked
     */
    set(userId: string, blocked: boolean): Promise<void>;
    /** @returns {Promise<void>} */
    load(): Promise<void>;
    #private;
}
export type BlockChange = {
    user_id: string;
    blocked: boolean;
};
