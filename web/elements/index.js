// Tertulia's custom elements. Importing this module defines them; on a server it does nothing.

import { TertuliaChat } from "./elements/chat.js";
import { TertuliaConversationList } from "./elements/conversation-list.js";
import { TertuliaLauncher } from "./elements/launcher.js";
import { TertuliaMessenger } from "./elements/messenger.js";
import { TertuliaUnread } from "./elements/unread.js";
import { provider as ownProvider } from "./model/provider.js";

export { TertuliaChat, TertuliaConversationList, TertuliaLauncher, TertuliaMessenger, TertuliaUnread };

/** @typedef {import("./options.js").ChatComposer} ChatComposer */
/** @typedef {import("./options.js").ChatPlace} ChatPlace */
/** @typedef {import("./options.js").LinkPreview} LinkPreview */
/** @typedef {import("./options.js").MenuEntry} MenuEntry */
/** @typedef {import("./options.js").MenuSubject} MenuSubject */
/** @typedef {import("./options.js").MessageType} MessageType */
/** @typedef {import("./options.js").PartProps} PartProps */
/** @typedef {import("./options.js").Options} Options */
/** @typedef {import("./options.js").Problem} Problem */
/** @typedef {import("./options.js").Status} Status */

// A page may load two copies, as from npm and from a router. The first defines the elements, so both use its provider.
const PROVIDER = Symbol.for("tertulia.provider");
/** @type {typeof ownProvider} */
const provider = Reflect.get(globalThis, PROVIDER) ?? ownProvider;

/**
 * Sets options for all elements of the page, and keeps those that are left out. Throws a `TypeError` for an invalid one.
 * @param {Options} options
 */
export function configure(options) {
  if (globalThis.customElements) provider.configure(options);
}

/**
 * Signs the user out in all tabs, and removes their messages, files and keys from this browser, unsent ones too. It also removes those of
 * earlier accounts, but asks before it removes their unsent messages and keys. `options.confirm(question)` replaces the browser's dialog.
 * @param {{ confirm?: (question: string) => boolean | Promise<boolean> }} [options]
 */
export function signOut(options) {
  return provider.signOut({ confirm: options?.confirm });
}

/** The client that the elements share; `null` unless their `status` is `ready`. */
export function getClient() {
  return provider.status === "ready" ? (provider.session?.client ?? null) : null;
}

if (globalThis.customElements && !customElements.get("tertulia-messenger")) {
  Reflect.set(globalThis, PROVIDER, provider);
  customElements.define("tertulia-messenger", TertuliaMessenger);
  customElements.define("tertulia-conversation-list", TertuliaConversationList);
  customElements.define("tertulia-chat", TertuliaChat);
  customElements.define("tertulia-unread", TertuliaUnread);
  customElements.define("tertulia-launcher", TertuliaLauncher);
}
