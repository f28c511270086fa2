/**
 * @param {Core} core
 * @param {Outgoing} item
 * @param {Content} content
 */
export function editUnsent(core: Core, item: Outgoing, content: Content): Promise<import("./outbox.js").Outgoing>;
/**
 * @param {Core} core
 * @param {Outgoing} item
 */
export function withdraw(core: Core, item: Outgoing): Promise<void>;
/**
 * Runs before a replacement is sent. Resolves with whether it is a message that must still be sent.
 * @param {Core} core
 * @param {Outgoing} item
 */
export function settleReplacement(core: Core, item: Outgoing): Promise<boolean>;
export type Core = import("./core.js").Core;
export type Outgoing = import("./outbox.js").Outgoing;
export type Content = import("../protocol.js").Content & import("../protocol.js").WithPayload;
