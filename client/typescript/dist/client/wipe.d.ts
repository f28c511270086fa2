export function isWipeUnfinished(core: Core): Promise<boolean>;
/**
 * @param {Core} core
 * @param {{ wipe?: () => unknown }} [encryption]
 */
export function wipe(core: Core, encryption?: {
    wipe?: () => unknown;
}): Promise<void>;
/**
 * Resolves with the work's result, or with `fallback` if it fails or takes longer.
 * @template T
 * @param {number} timeoutMs
 * @param {Promise<T>} work
 * @param {T} fallback
 */
export function within<T>(timeoutMs: number, work: Promise<T>, fallback: T): Promise<T>;
/** Finishes the key backup, signs out over REST, which also works in the background, and then wipes. */
export function signOutAndWipe(core: Core, timeoutMs: number): Promise<{
    isBackupUnfinished?: true | undefined;
    serverKnows: boolean;
}>;
export type Core = import("./core.js").Core;
