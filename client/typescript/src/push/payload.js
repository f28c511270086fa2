// Reads a notification's data. It has passed through a push service and the operating system, so every field is checked.

import { isCount, isId, isText, optional, shaped } from "./checks.js";
import { CONTENT_SHAPE } from "./content.generated.js";

/** @typedef {import("../protocol.js").Event} Event */
/**
 * @typedef {object} PushData
 * @property {"message" | "withdraw"} type
 * @property {string} conversationId
 * @property {string} [userId] the recipient
 * @property {string} [eventId] the message; of a withdrawal, the one that was deleted
 * @property {number} [seq]
 * @property {number} [upToSeq] of a withdrawal: messages up to this one were read
 * @property {number} [badge]
 * @property {Event} [event] the message, if the notification carries it
 */

/** A generous limit, since push services carry only 4 KB. */
const JSON_LENGTH_MAX = 16_384;
const WRAPPERS = ["dataString", "data", "body"];

/** @type {import("./checks.js").Shape} */
const MESSAGE = {
  kind: (it) => it === "message",
  id: isId,
  conversation_id: isId,
  seq: isCount,
  message_no: isCount,
  sender_id: isText,
  created_at_ms: isCount,
  temp_id: optional(isText),
  ...CONTENT_SHAPE,
  thread: optional(isId),
  thread_seq: optional(isCount),
  timer: optional(shaped({ after_s: isCount, from: isText })),
  edited_at_ms: optional(isCount),
  deleted_at_ms: optional(isCount),
};

/** The checked fields of a message; `undefined` if it is not one. */
export function messageOf(/** @type {any} */ value) {
  if (!shaped(MESSAGE)(value)) return undefined;
  const names = Object.keys(MESSAGE).filter((name) => value[name] !== undefined);
  return /** @type {Event} */ (Object.fromEntries(names.map((name) => [name, value[name]])));
}

function decoded(/** @type {any} */ value) {
  if (!isText(value)) return value;
  try {
    return value.length <= JSON_LENGTH_MAX ? JSON.parse(value) : null;
  } catch {
    return null;
  }
}

/** @returns {any} */
function unwrapped(/** @type {unknown} */ value, depth = 0) {
  const data = decoded(value);
  if (!data || depth > 2) return null;
  if (data.type !== undefined) return data;
  // A text in `body` can be what the sender wrote, so it is never parsed.
  const inner = WRAPPERS.filter((name) => name !== "body" || !isText(data.body));
  return inner.map((name) => unwrapped(data[name], depth + 1)).find(Boolean);
}

function countOf(/** @type {any} */ value) {
  const number = isText(value) && /^\d+$/.test(value) ? Number(value) : value;
  return isCount(number) ? number : undefined;
}

/**
 * Returns `null` if the notification is not about a conversation of Tertulia's.
 * @param {unknown} payload its data, or an object that has the data in `data`, `dataString` or `body`
 * @returns {PushData | null}
 */
export function parseNotification(payload) {
  const data = unwrapped(payload);
  if (!["message", "withdraw"].includes(data?.type) || !isId(data.conversation_id)) return null;
  if (!optional(isText)(data.user_id)) return null;
  const event = data.type === "message" ? messageOf(decoded(data.event)) : undefined;
  return {
    type: data.type,
    conversationId: data.conversation_id,
    userId: data.user_id,
    eventId: isId(data.event_id) ? data.event_id : undefined,
    seq: countOf(data.seq),
    upToSeq: countOf(data.up_to_seq),
    badge: countOf(data.badge),
    event: event?.conversation_id === data.conversation_id && event?.id === data.event_id ? event : undefined,
  };
}

/** Whether a withdrawal applies to a notification that is shown. */
export function withdraws(/** @type {PushData} */ withdrawal, /** @type {PushData} */ shown) {
  const { type, conversationId, userId, eventId, upToSeq = 0 } = withdrawal;
  if (type !== "withdraw" || shown.conversationId !== conversationId || (shown.userId ?? userId) !== userId)
    return false;
  return eventId ? shown.eventId === eventId : (shown.seq ?? Infinity) <= upToSeq;
}
