/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("./core.js").Core} Core */
/**
 * Applies a push. Unknown types are ignored.
 * @param {Core} core
 * @param {string} type
 * @param {any} data
 */
export function applyPush(core: Core, type: string, data: any): void;
export function took(core: Core, event: Event): void;
/**
 * Handles the events that were appended to a conversation's window.
 * @param {Core} core
 * @param {import("../model/conversation.js").Conversation} conversation
 * @param {Event[]} events
 */
export function arrived(core: Core, conversation: import("../model/conversation.js").Conversation, events: Event[]): void;
export type Event = import("../protocol.js").Event;
export type Core = import("./core.js").Core;
