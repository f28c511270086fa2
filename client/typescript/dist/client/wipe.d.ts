export function isWipeUnfinished(core: Core): Promise<boolean>;
/**
 * @param {Core} core
 * @param {{ wipe?: () => unknown }} [encryption]
 */
export function wipe(core: Core, encryption?: {
    wipe?: () => unknown;
}): Promise<void>;
/** Finishes the key backup, signs out over REST, which also works in the background, and then wipes. */
export function signOutAndWipe(core: Core, timeoutMs: number): Promise<{
    isBackupUnfinished?: true | undefined;
    serverKnows: boolean;
}>;
export type Core = import("./core.js").Core;
