// A search within the conversations of one `type`. The server searches all of them, so its hits are filtered here.

import { hasType } from "./conversations.js";

/** @import { Client, FoundMessage } from "../index.js" */

/** Each page counts against the user's rate limit. */
const PAGES_MAX = 5;

/**
 * The next page that has a hit of this type. After several without one, it is empty and still has `next`.
 * @template {{ hits: FoundMessage[], next?: string }} Page
 * @param {Client} client
 * @param {{ type?: string, cursor?: string }} options
 * @param {(cursor?: string) => Promise<Page>} search
 * @returns {Promise<Page>}
 */
export async function searchInType(client, { type, cursor }, search) {
  if (type === undefined) return search(cursor);
  for (let pages = 1; ; pages++) {
    const page = await search(cursor);
    const hits = page.hits.filter(({ conversation_id: id }) => {
      const conversation = client.conversation(id);
      return conversation && hasType(conversation, type);
    });
    if (hits.length > 0 || !page.next || pages === PAGES_MAX) return { ...page, hits };
    cursor = page.next;
  }
}
