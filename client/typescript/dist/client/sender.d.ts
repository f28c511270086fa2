/**
 * Makes the daily limit of new people a failure. Waiting for it would hold the conversation back for hours, unexplained.
 * @param {Outgoing} item
 * @param {unknown} thrown
 */
export function asFinal({ type, conversationId }: Outgoing, thrown: unknown): unknown;
/**
 * @typedef {object} SenderParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {import("./outbox.js").Outbox} outbox
 * @property {(item: Outgoing) => Promise<Outgoing["data"]>| undefined} [prepare] the data to send, if not the item's own
 * @property {(item: Outgoing, data: Outgoing["data"]) => Promise<void>} [check] before each attempt: rejects if it must not be sent
 * @property {(event: import("../protocol.js").Event, item: Outgoing) => void} acked what was committed
 * @property {(item: Outgoing) => void} failed refused for good
 * @property {() => Promise<void>} reload brings the outbox up to date with its storage
 * @property {() => void} changed
 * @property {(conversationId: string) => number | undefined} [newestSeq]
 * @property {(conversationId: string) => number | undefined} [readSeq] how far the user has read
 * @property {(conversationId: string) => boolean} [mayBeSlow] whether it may be in slow mode
 */
export class Sender {
    /** @param {SenderParts} parts */
    constructor(parts: SenderParts);
    /** What was written before the connection went goes out before anything newer. */
    flushAll(): Promise<void>;
    /**
     * Ends the wait for slow mode. If it is still too early, the server says so again.
     * @param {string} [conversationId] all if left out
     */
    release(conversationId?: string): void;
    /** Another window may have left something older. */
    flush(conversationId: string): Promise<void>;
    #private;
}
export type Outgoing = import("./outbox.js").Outgoing;
export type SenderParts = {
    connection: Pick<import("./connection.js").Connection, "isOnline" | "request">;
    outbox: import("./outbox.js").Outbox;
    /**
     * the data to send, if not the item's own
     */
    prepare?: ((item: Outgoing) => Promise<Outgoing["data"]> | undefined) | undefined;
    /**
     * before each attempt: rejects if it must not be sent
     */
    check?: ((item: Outgoing, data: Outgoing["data"]) => Promise<void>) | undefined;
    /**
     * what was committed
     */
    acked: (event: import("../protocol.js").Event, item: Outgoing) => void;
    /**
     * refused for good
     */
    failed: (item: Outgoing) => void;
    /**
     * brings the outbox up to date with its storage
     */
    reload: () => Promise<void>;
    changed: () => void;
    newestSeq?: ((conversationId: string) => number | undefined) | undefined;
    /**
     * how far the user has read
     */
    readSeq?: ((conversationId: string) => number | undefined) | undefined;
    /**
     * whether it may be in slow mode
     */
    mayBeSlow?: ((conversationId: string) => boolean) | undefined;
};
