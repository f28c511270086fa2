/** The outcome is unknown. */
export function lost(): CommandError;
/** An error of the client's own. */
export function failure(code: string, message: string, retryable?: boolean): CommandError;
/** What went wrong inside, of whatever type. */
export function asError(thrown: unknown): Error & Partial<CommandError>;
/** What the server answered a command with, or a code of this client's own. */
export class CommandError extends Error {
    /** @param {import("./protocol.js").Refusal} refusal */
    constructor({ code, message, retryable, retry_after_ms: retryAfterMs, moderation }: import("./protocol.js").Refusal);
    /** A code of docs/reference/protocol.md; or `lost`: the connection went before the answer came; or `too_large`, `encrypted` or `server_outdated`. */
    code: string;
    /** Whether the same command may work later. */
    retryable: boolean;
    retryAfterMs: number | undefined;
    /** With `forbidden`, if moderation stopped the command. */
    moderation: import("./schemas.generated.js").Moderation | undefined;
    /** @type {"file_type" | "too_large" | "people_per_day" | undefined} The rule for files, or the daily limit, that refused it. */
    detail: "file_type" | "too_large" | "people_per_day" | undefined;
}
/** There is no room in the outbox: nothing was written. */
export class OutboxFull extends Error {
    constructor();
}
/** What the storage did not do. */
export class StorageError extends Error {
    /**
     * @param {string} what
     * @param {unknown} cause
     */
    constructor(what: string, cause: unknown);
    /** @type {"full" | "corrupt" | "newer" | undefined} with SQLite, where the cause is one of these */
    code: "full" | "corrupt" | "newer" | undefined;
}
