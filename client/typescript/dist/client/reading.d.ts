/**
 * Marks the shown conversation as read up to `last`.
 * @param {import("./core.js").Core} core
 * @param {Conversation} conversation
 * @param {Event} last
 */
export function markRead(core: import("./core.js").Core, conversation: Conversation, last: Event, retries?: number): void;
export type Conversation = import("../model/conversation.js").Conversation;
export type Event = import("../protocol.js").Event;
