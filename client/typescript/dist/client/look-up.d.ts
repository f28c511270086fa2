/**
 * @param {import("./core.js").Core} core
 * @param {string} id
 */
export function lookUp(core: import("./core.js").Core, id: string): Promise<import("../index.js").Conversation | null>;
