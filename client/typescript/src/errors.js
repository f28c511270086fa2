// What a command can fail with.

/** What the server answered a command with, or a code of this client's own. */
export class CommandError extends Error {
  /** @param {import("./protocol.js").Refusal} refusal */
  constructor({ code, message, retryable, retry_after_ms: retryAfterMs, moderation }) {
    super(message);
    this.name = "CommandError";
    /** A code of docs/reference/protocol.md; or `lost`: the connection went before the answer came; or `too_large`, `encrypted` or `server_outdated`. */
    this.code = code;
    /** Whether the same command may work later. */
    this.retryable = retryable;
    this.retryAfterMs = retryAfterMs;
    /** With `forbidden`, if moderation stopped the command. */
    this.moderation = moderation;
    /** @type {"file_type" | "too_large" | "people_per_day" | undefined} The rule for files, or the daily limit, that refused it. */
    this.detail = undefined;
  }
}

/** The outcome is unknown. */
export function lost() {
  return failure("lost", "the connection closed before the response arrived", true);
}

/** An error of the client's own. */
export function failure(/** @type {string} */ code, /** @type {string} */ message, retryable = false) {
  return new CommandError({ code, message, retryable });
}

/** There is no room in the outbox: nothing was written. */
export class OutboxFull extends Error {
  constructor() {
    super("the outbox is full: retry after pending messages are sent");
    this.name = "OutboxFull";
  }
}

/** What the storage did not do. */
export class StorageError extends Error {
  /**
   * @param {string} what
   * @param {unknown} cause
   */
  constructor(what, cause) {
    super(`${what}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
    this.name = "StorageError";
    /** @type {"full" | "corrupt" | "newer" | undefined} with SQLite, where the cause is one of these */
    this.code = cause instanceof StorageError ? cause.code : undefined;
  }
}

/** What went wrong inside, of whatever type. */
export function asError(/** @type {unknown} */ thrown) {
  return /** @type {Error & Partial<CommandError>} */ (thrown instanceof Error ? thrown : new Error(String(thrown)));
}
