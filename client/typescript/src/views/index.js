// `tertulia-client/views`: subscriptions whose items keep their identity while they are unchanged.

export { conversationView, listView, unreadView } from "./conversations.js";
export { contextView, threadView } from "./excerpts.js";
export { lookUpView } from "./look-up.js";
export { messagesView } from "./messages.js";
export { messageOf } from "./quotes.js";
export { share } from "./share.js";
export { showing } from "./showing.js";
export { select } from "./view.js";

/** @typedef {import("./conversations.js").ConversationInfo} ConversationInfo */
/** @typedef {import("./conversations.js").ConversationList} ConversationList */
/** @typedef {import("./conversations.js").ConversationRow} ConversationRow */
/** @typedef {import("./look-up.js").LookUpState} LookUpState */
/** @typedef {import("./messages.js").Messages} Messages */
/** @typedef {import("./rows.js").MessageRow} MessageRow */
/** @typedef {import("./rows.js").Quoted} Quoted */
/** @typedef {import("./rows.js").RepliesRow} RepliesRow */
/** @typedef {import("./rows.js").Row} Row */
/**
 * @template T
 * @typedef {import("./view.js").View<T>} View
 */
