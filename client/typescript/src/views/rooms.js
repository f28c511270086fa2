// What a room adds to a conversation's screen: the count of viewers, hearts, following, and the rights of its audience.

import { select } from "./view.js";

/** @import { Client, Conversation } from "../index.js" */
/**
 * @typedef {object} RoomInfo
 * @property {number | null} viewers `null` without a connection
 * @property {boolean} follows
 * @property {boolean} offersFollowing whether the user can change `follows`
 */

/** The most hearts that one update draws, and the most that are animated at once. */
const [BURST_MAX, FLYING_MAX] = [8, 24];
/** Hearts come in batches, which are spread over this time. */
const BURST_MS = 600;
export const HEART_FLIGHT_MS = 2_000;
const [FOLDED_LINES, FOLDED_LENGTH] = [6, 500];
/** The choices for slow mode. */
export const SLOW_MODE_SECONDS = [0, 5, 10, 30, 60, 300];

/**
 * Watches a room while it has subscribers. `null` for any other conversation, and without access. It needs the client's option `rooms`.
 * @param {Client} client
 * @param {string} id
 */
export function roomView(client, id) {
  /** @returns {RoomInfo | null} */
  function compute() {
    const conversation = client.conversation(id);
    if (!client.rooms || !conversation?.isRoom || !conversation.isMember) return null;
    const { room, follows } = conversation;
    return {
      // The server's count may not include this session yet.
      viewers: room?.isWatching ? Math.max(1, room.viewers) : null,
      follows,
      offersFollowing: follows || (conversation.isOnlyWatched && !client.rooms?.isVisitor),
    };
  }
  return {
    ...select(client, compute, keepingOpen(client, id)),
    heart: () => client.conversation(id)?.room?.heart(),
    toggleFollowing: async () => client.rooms?.[client.conversation(id)?.follows ? "unfollow" : "follow"](id),
  };
}

/**
 * A view's effect that keeps a room open. It returns whether the server's answer is pending.
 * @param {Client} client
 * @param {string} id
 */
export function keepingOpen(client, id) {
  /** @type {{ isPending: boolean, close(): void } | undefined} */
  let opened;
  return (/** @type {boolean} */ isWatched) => {
    if (!isWatched) opened?.close();
    opened = isWatched ? (opened ?? client.rooms?.open(id)) : undefined;
    return opened?.isPending === true;
  };
}

/**
 * The most that a room's rules for its audience allow the user. They do not limit members.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function audienceRightOf(client, { isInAudience, settings }) {
  if (client.rooms?.isVisitor) return "read";
  // After a start without a network the settings may be unknown. The server then decides.
  if (!isInAudience || settings.audience === "nobody") return "write";
  const right = settings.audience_may ?? "read";
  return right === "write" && settings.who_writes !== "member" ? "react" : right;
}

/**
 * The key of the text that replaces the composer in a room; `undefined` if that of `readOnly` applies.
 * @param {Client} client
 * @param {import("./conversations.js").ConversationInfo} chat
 */
export function roomNoticeOf(client, { conversation, readOnly, settings }) {
  if (!conversation.isInAudience) return undefined;
  if (readOnly === "left") return "accessEnded";
  const usersWrite = settings.audience_may === "write" && settings.who_writes === "member";
  return readOnly === "role" && client.rooms?.isVisitor && usersWrite ? "signInTitle" : undefined;
}

/**
 * The hearts to draw for an event `hearts`. `drift` is sideways, from -1 to 1.
 * @param {number} count
 * @param {number} flying how many are being drawn
 */
export function heartsToDraw(count, flying) {
  const length = Math.max(0, Math.min(count, BURST_MAX, FLYING_MAX - flying));
  return Array.from({ length }, (_, index) => ({ delayMs: (index * BURST_MS) / length, drift: 2 * Math.random() - 1 }));
}

/** Whether a live layout shows only the beginning of this message, until the user asks for more. */
export function isTooLong(
  /** @type {import("./rows.js").MessageRow} */ { text = "", poll, place, answer, isStreaming },
) {
  if (poll || place || answer || isStreaming) return false;
  return text.length > FOLDED_LENGTH || text.split("\n").length > FOLDED_LINES;
}
