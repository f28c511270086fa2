// A conversation's pinned messages: the bar above the chat, and the list behind it.

import { isDeleted } from "./deleted.js";
import { showsMessage } from "./following.js";
import { NO_MESSAGES } from "./messages.js";
import { messageOf, quotesOf } from "./quotes.js";
import { loadMissing, localDayOf, rowsOf, withBlock, withUsualTypes } from "./rows.js";
import { select } from "./view.js";

/** @import { Client, Conversation, MessageItem } from "../index.js" */
/**
 * @typedef {object} PinnedBar
 * @property {string} messageId
 * @property {number} seq
 * @property {(MessageItem & import("./rows.js").Blocked) | null} message `null` until it is fetched
 * @property {number} number from 1, which is the one that was pinned last
 * @property {number} count
 */

/** The server's limit. */
const PINS_MAX = 50;

/**
 * Pins a message, or unpins it. If there is no room, the pin of a deleted message goes: no screen shows that.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {import("./rows.js").MessageRow} message
 */
export async function togglePin(client, conversation, message) {
  const { event, isPinned } = message;
  if (!event) return;
  const { pinned } = conversation.settings;
  for (const { message_id: id } of !isPinned && pinned.length >= PINS_MAX ? pinned : []) {
    if ((await quotesOf(client, conversation).load(id))?.deleted_at_ms === undefined) continue;
    await client.update(conversation, { unpin: id });
    break;
  }
  const pin = pinned.find((it) => showsMessage(message, it.message_id));
  await client.update(conversation, isPinned ? { unpin: pin?.message_id ?? event.id } : { pin: event.id });
}

/**
 * The pins that the user can read, the last one first. The server keeps the pin of a deleted message.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {import("./view.js").ExpireAt} [expireAt]
 */
function pinsOf(client, conversation, expireAt) {
  const { isMember, joinedSeq, settings } = conversation;
  const quotes = quotesOf(client, conversation);
  const pins = isMember ? settings.pinned.map((it) => ({ id: it.message_id, seq: it.message_seq })) : [];
  // A crowd has only the pins that the room's pushes bring, or each of its viewers would fetch the others.
  const fetches = !(conversation.isOnlyWatched && conversation.room?.isCrowded && client.features.hasReactionRules);
  return pins.reverse().filter((pin) => {
    const event = quotes.find(pin.id);
    const isGone = event ? event.deleted_at_ms !== undefined : !fetches || quotes.isUnreadable(pin.id);
    if (!isGone) expireAt?.(client.clock.onDevice(event?.disappears_at_ms ?? Infinity));
    return !isGone && pin.seq >= joinedSeq && !isDeleted(client, conversation, pin);
  });
}

/**
 * The pinned message to show above a chat; `null` without any. `next` moves on to the one that was pinned before it, as after a tap.
 * @param {Client} client
 * @param {string} id
 * @returns {import("./view.js").View<PinnedBar | null> & { next: () => void }}
 */
export function pinnedBarView(client, id) {
  /** @type {{ wanted?: string, newest?: string }} a new pin is shown at once */
  let turn = {};
  /** @type {import("./view.js").View<PinnedBar | null>} */
  const view = select(
    client,
    (expireAt) => {
      const conversation = client.conversation(id);
      const pins = conversation ? pinsOf(client, conversation, expireAt) : [];
      if (!conversation || pins.length === 0) return null;
      const wanted = turn.newest === pins[0].id ? pins.findIndex((it) => it.id === turn.wanted) : 0;
      const index = Math.max(0, wanted);
      const { id: messageId, seq } = pins[index];
      const item = messageOf(client, conversation, messageId);
      const message = item && withBlock(withUsualTypes(item), client, conversation);
      return { messageId, seq, message, number: index + 1, count: pins.length };
    },
    (isWatched) => {
      const [conversation, bar] = [client.conversation(id), view.getSnapshot()];
      if (isWatched && conversation && bar) quotesOf(client, conversation).want([bar.messageId], view.refresh);
    },
  );
  function next() {
    const [conversation, bar] = [client.conversation(id), view.getSnapshot()];
    if (!conversation || !bar) return;
    const pins = pinsOf(client, conversation);
    turn = { wanted: pins[bar.number % pins.length]?.id, newest: pins[0]?.id };
    view.refresh();
  }
  return { ...view, next };
}

/**
 * All pinned messages as rows, the oldest first.
 * @param {Client} client
 * @param {string} id
 * @returns {import("./view.js").View<import("./messages.js").Messages>}
 */
export function pinsView(client, id) {
  /** @type {import("./view.js").View<import("./messages.js").Messages>} */
  const view = select(
    client,
    (expireAt) => {
      const conversation = client.conversation(id);
      if (!conversation) return NO_MESSAGES;
      const pins = pinsOf(client, conversation, expireAt).sort((a, b) => a.seq - b.seq);
      const events = pins.flatMap((pin) => quotesOf(client, conversation).find(pin.id) ?? []);
      const apart = client
        .excerpt(conversation, events, { dayOf: localDayOf })
        .map((it) => (it.type === "message" ? { ...it, startsGroup: true, endsGroup: true } : it));
      const items = rowsOf(apart, client, conversation, expireAt);
      return { ...NO_MESSAGES, items, isLoading: events.length < pins.length };
    },
    (isWatched) => {
      const conversation = client.conversation(id);
      if (!isWatched || !conversation) return;
      const ids = pinsOf(client, conversation).map((pin) => pin.id);
      quotesOf(client, conversation).want(ids, view.refresh);
      loadMissing(client, conversation, view.getSnapshot().items, view.refresh);
    },
  );
  return view;
}
