// Finds the events since this device last encrypted in a conversation. They show who has joined or left, and whether
// this device has sent messages that it does not remember. The client's window of the log is used only if it has them all.

import { codeOf } from "../errors.js";

/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("tertulia-client").EncryptionHost} Host */
/** @typedef {import("../rules/recipients.js").Mark} Mark */
/** @typedef {import("../rules/recipients.js").Unread} Unread */

const PAGE_EVENTS = 200;
/** A device that is further behind starts anew from the newest events. */
const PAGES_MAX = 10;
const RECENT_EVENTS = 20;

/**
 * `null` if the window does not have the mark and everything after it.
 * @param {import("tertulia-client").Conversation} conversation
 * @param {Mark | null} mark
 * @returns {Unread | null}
 */
export function heldSince({ log }, mark) {
  if (!mark?.id || log.hasGap || log.find(mark.id)?.seq !== mark.seq) return null;
  const events = log.events.filter((event) => event.seq > mark.seq);
  return { events, isContinued: true, end: markOf(events, mark) };
}

/**
 * Rejects if the server does not answer: nothing is encrypted from a stale log.
 * @param {Host} host
 * @param {import("tertulia-client").Conversation} conversation
 * @param {Mark | null} mark
 * @returns {Promise<Unread>}
 */
export async function fetchSince(host, conversation, mark) {
  const continued = mark && (await continuation(host, conversation.id, mark));
  if (continued) return { events: continued, isContinued: true, end: markOf(continued, mark) };
  const { events, last_seq } = await page(host, conversation.id, { limit: RECENT_EVENTS });
  const joint = events[0] && conversation.log.find(events[0].id);
  const earlier = joint ? conversation.log.events.filter((event) => event.seq < joint.seq) : [];
  return { events: [...earlier, ...events], isContinued: false, end: markOf(events, { seq: last_seq, id: null }) };
}

/**
 * All events after the mark. `null` if some cannot be read, there are too many, or a restore has replaced the mark.
 * @param {Host} host
 * @param {string} id
 * @param {Mark} mark
 */
async function continuation(host, id, mark) {
  /** @type {Event[]} */
  const events = [];
  for (let pages = 0; pages < PAGES_MAX; pages++) {
    const after_seq = events.at(-1)?.seq ?? Math.max(0, mark.seq - 1);
    const next = await page(host, id, { after_seq, limit: PAGE_EVENTS });
    for (const event of next.events) {
      if (event.seq === mark.seq + events.length + 1) events.push(event);
      else if (event.seq !== mark.seq || event.id !== (mark.id ?? event.id)) return null;
    }
    if (!next.has_more) return next.last_seq === mark.seq || events.length > 0 ? events : null;
  }
  return null;
}

/**
 * @param {Host} host
 * @param {string} id
 * @param {{ after_seq?: number, limit: number }} range
 * @returns {Promise<{ events: Event[], has_more: boolean, last_seq: number }>}
 */
async function page(host, id, range) {
  try {
    return await host.request("history", { conversation_id: id, ...range });
  } catch (error) {
    // A direct conversation begins with its first message.
    if (codeOf(error) === "not_found") return { events: [], has_more: false, last_seq: 0 };
    throw error;
  }
}

/**
 * @param {Event[]} events
 * @param {Mark} otherwise
 * @returns {Mark}
 */
function markOf(events, otherwise) {
  const last = events.at(-1);
  return last ? { seq: last.seq, id: last.id } : otherwise;
}
