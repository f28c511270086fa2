/**
 * @param {import("./core.js").Core} core
 * @param {string} id
 * @param {{ seq: number, isReopened: boolean }} deletion its event, and whether the conversation was reopened since
 */
export function applyDeletion(core: import("./core.js").Core, id: string, { seq, isReopened }: {
    seq: number;
    isReopened: boolean;
}): void;
