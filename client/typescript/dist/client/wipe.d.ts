export function isWipeUnfinished(core: Core): Promise<boolean>;
export function wipe(core: Core): Promise<void>;
/** Over REST, which works in the background too. */
export function signOutAndWipe(core: Core, timeoutMs: number): Promise<{
    serverKnows: boolean;
}>;
export type Core = import("./core.js").Core;
