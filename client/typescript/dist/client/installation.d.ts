export class Installation {
    /**
     * @param {string} userKey
     * @param {import("./core.js").Core} core
     */
    constructor(userKey: string, core: import("./core.js").Core);
    load(): Promise<void>;
    get id(): string;
    /** The server refuses an installation that was signed out, so the next sign-in needs another. */
    end(): void;
    #private;
}
