export class Background {
    /** @param {import("./core.js").Core} core */
    constructor(core: import("./core.js").Core);
    isActive: boolean;
    /** Whether `flush` has connected a client that the app has not started. */
    isBorrowed: boolean;
    /** Whether running uploads go on although the connection is stopped. */
    get allowsUploads(): boolean;
    /** Resolves with what is still unsent. */
    enter(timeoutMs: number, keepsUploads: boolean): Promise<import("./outbox.js").Outgoing[]>;
    /** Sends in any state, and returns to that state. Resolves with what is still unsent. */
    flush(timeoutMs: number): Promise<import("./outbox.js").Outgoing[]>;
    /** An upload has ended. If it has outlasted the connection, its message needs another. */
    uploaded(): void;
    /** Returns whether the client was started, and has not been stopped since. */
    leave(): boolean;
    #private;
}
