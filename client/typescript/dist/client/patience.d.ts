/** Full jitter: anything from 0 to a limit that doubles with each attempt. */
export function fullJitterMs(attempt: number): number;
/** The pause before a retry. A delay that the server names is its least, and repeated refusals lengthen it. */
export function retryDelayMs({ retryAfterMs }: {
    retryAfterMs?: number;
}, attempt: number): number;
/**
 * Repeats a command until it works, is refused for good, or the connection goes.
 * @template T
 * @param {() => Promise<T>} attempt
 * @returns {Promise<T>}
 */
export function patiently<T>(attempt: () => Promise<T>): Promise<T>;
/**
 * What nobody waits for is logged; a connection that went is no news.
 * @param {string} what
 * @param {unknown} thrown
 */
export function report(what: string, thrown: unknown): void;
export function sleep(ms: number): Promise<void>;
