// Release 0.4.0 kept a thread's draft, and a very long one, in the tab. They move to the client's storage when their composer opens.

import { tabStorage } from "./storage.js";

const prefixOf = (/** @type {Client} */ client) => `tertulia.draft.${client.userId}.`;

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {string} [thread]
 */
export function takeTabDraft(client, conversation, thread = "") {
  const key = `${prefixOf(client)}${conversation.id}.${thread}`;
  const text = tabStorage.getItem(key);
  tabStorage.removeItem(key);
  return text;
}

export function forgetTabDrafts(/** @type {Client} */ client) {
  for (const key of Object.keys(tabStorage)) if (key.startsWith(prefixOf(client))) tabStorage.removeItem(key);
}
