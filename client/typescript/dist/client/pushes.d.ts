/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("./core.js").Core} Core */
/**
 * What this version does not know is passed over.
 * @param {Core} core
 * @param {string} type
 * @param {any} data
 */
export function applyPush(core: Core, type: string, data: any): void;
export function took(core: Core, event: Event): void;
/**
 * Events that came after what was held.
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Event[]} events
 */
export function arrived(core: Core, conversation: import("../model/conversation.js").Conversation, events: Event[]): void;
export type Event = import("../protocol.js").Event;
export type Core = import("./core.js").Core;
