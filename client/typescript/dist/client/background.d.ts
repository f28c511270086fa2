export class Background {
    /** @param {import("./core.js").Core} core */
    constructor(core: import("./core.js").Core);
    isActive: boolean;
    /** Resolves with what is still unsent. */
    enter(timeoutMs: number): Promise<import("./outbox.js").Outgoing[]>;
    /** Returns whether the client was started, and has not been stopped since. */
    leave(): boolean;
    #private;
}
