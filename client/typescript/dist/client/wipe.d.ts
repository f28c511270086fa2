export function isWipeUnfinished(core: Core): Promise<boolean>;
/**
 * @param {Core} core
 * @param {{ wipe?: () => unknown }} [encryption]
 */
export function wipe(core: Core, encryption?: {
    wipe?: () => unknown;
}): Promise<void>;
/** Over REST, which works in the background too. */
export function signOutAndWipe(core: Core, timeoutMs: number): Promise<{
    serverKnows: boolean;
}>;
export type Core = import("./core.js").Core;
