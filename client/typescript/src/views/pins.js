// A conversation's pinned messages: the bar above the chat, and the list behind it.

import { lost } from "../errors.js";
import { isDeleted } from "./deleted.js";
import { showsMessage } from "./following.js";
import { NO_MESSAGES } from "./messages.js";
import { currentPins, messageOf, quotesOf } from "./quotes.js";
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

/** The server's limit of pins in one conversation. */
const PINS_MAX = 50;

/**
 * Pins a message, or unpins it. At the limit, it first unpins a deleted message, whose pin no screen shows.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {import("./rows.js").MessageRow} message
 */
export async function togglePin(client, conversation, message) {
  const { event, isPinned } = message;
  if (!event) return;
  const pinned = currentPins(client, conversation);
  for (const { id } of !isPinned && pinned.length >= PINS_MAX ? pinned : []) {
    if ((await quotesOf(client, conversation).load(id))?.deleted_at_ms === undefined) continue;
    await client.update(conversation, { unpin: id });
    break;
  }
  const pin = pinned.find((it) => showsMessage(message, it.id));
  await client.update(conversation, isPinned ? { unpin: pin?.id ?? event.id } : { pin: event.id });
}

/**
 * The pins that the user can read, the last one first. The server keeps the pin of a deleted message.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {import("./view.js").ExpireAt} [expireAt]
 */
function pinsOf(client, conversation, expireAt) {
  const { isMember, joinedSeq } = conversation;
  const quotes = quotesOf(client, conversation);
  const pins = isMember ? currentPins(client, conversation) : [];
  // In a crowded room, use only the pins that pushes bring. Otherwise every viewer would fetch the rest.
  const fetches = !(conversation.isOnlyWatched && conversation.room?.isCrowded);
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
  /**
   * @type {{ wanted?: string, newest?: string }} the pin that the user has moved to; it applies only until there is a
   *   newer pin
   */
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
      if (!isWatched || !conversation || !bar) return;
      const quotes = quotesOf(client, conversation);
      // Fetch the other pins too, so that they are stored for offline use. A room's viewer stores nothing.
      const others = conversation.isOnlyWatched ? [] : pinsOf(client, conversation).filter((it) => !quotes.find(it.id));
      quotes.want([bar.messageId, ...others.map((it) => it.id)], view.refresh);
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
  const unreachable = lost();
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
      const lacksSome = events.length < pins.length;
      if (!lacksSome || client.state !== "offline") return { ...NO_MESSAGES, items, isLoading: lacksSome };
      return { ...NO_MESSAGES, items, error: unreachable };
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
