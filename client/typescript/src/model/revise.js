// What an edit, a deletion, a reaction or a reply in a thread makes of the message that it is about. Pure: a message goes
// in, a new one comes out.

import { CONTENT } from "../fields.generated.js";
import { attachmentsOf } from "./placeholders.js";
import { withSource } from "./receipts.js";

/** @typedef {import("../protocol.js").Event} Event */
/** @typedef {import("../protocol.js").Reaction} Reaction */

const ENVELOPE = ["id", "conversation_id", "seq", "message_no", "kind", "sender_id", "created_at_ms", "temp_id", "silent"];
const THREAD = ["thread", "thread_seq", "replies"];
/** The text in either form, and what is derived from it. */
const TEXT = ["content", "ciphertext", "nonce", "tag", "key_version", "algorithm", "mentions", "mentions_all"];

/** The content that only the back end writes. An edit keeps it. */
const BACK_END_FIELDS = ["app_data", "locked"];
/** Spread over a copy of a message's content, which the server would refuse with those fields. */
export const WITHOUT_BACK_END_FIELDS = Object.fromEntries([...BACK_END_FIELDS, "markdown", "parts", "answer"].map((name) => [name, undefined]));

/** The earlier message that an event is about; `null` for none. */
export function targetOf(/** @type {Event} */ event) {
  if (event.kind === "message") return event.thread ? { id: event.thread, seq: event.thread_seq ?? 0 } : null;
  return event.message_id ? { id: event.message_id, seq: event.message_seq ?? 0 } : null;
}

/**
 * @param {Event} message
 * @param {Event} event
 * @param {string | null} me whose reactions are `mine`
 * @returns {Event}
 */
export function revise(message, event, me) {
  if (event.kind === "edit") return edited(message, event);
  if (event.kind === "delete") return emptied(message, event.created_at_ms);
  if (event.kind === "reaction") return reacted(message, event, event.sender_id === me);
  if (event.kind === "message") return replied(message, event);
  return message;
}

/**
 * What stays of a message that is deleted or has disappeared.
 * @param {Event} message
 * @param {number} atMs
 * @returns {Event}
 */
export function emptied(message, atMs) {
  return { ...pick(message, [...ENVELOPE, ...THREAD, "message_id", "message_seq", "timer", "on_behalf", "keeps_unread"]), deleted_at_ms: atMs };
}

/**
 * What stays of an edit or a reaction whose message is gone, as on the server.
 * @param {Event} event
 * @returns {Event}
 */
export function withoutContent(event) {
  return event.kind === "reaction" ? { ...omit(event, ["emoji", "change", "poll", "count"]), kind: "unknown" } : omit(event, CONTENT);
}

/**
 * The content that stays when an edit replaces a message's text.
 * @param {import("../protocol.js").Content} message
 * @returns {import("../protocol.js").Content}
 */
export function keptByEdit(message) {
  const attachments = withSource(attachmentsOf(message), message);
  return { ...omit(pick(message, CONTENT), [...TEXT, "placeholders", "media"]), attachments };
}

/** Whether a reaction has the form of a vote in a poll, such as `1. Pizza`. */
export const isVote = (/** @type {string} */ emoji) => /^[1-9]\d?\.( |$)/.test(emoji);

export const hasContent = (/** @type {Event} */ event) => CONTENT.some((name) => name in event);

/**
 * The reactions after one more, or one less, in the order in which the server gives them.
 * @param {Reaction[]} reactions
 * @param {string} emoji
 * @param {"add" | "remove" | undefined} change
 * @param {boolean} isMine
 * @param {number} [total] the emoji's new count, if the server has given it
 * @returns {Reaction[]}
 */
export function changeReactions(reactions, emoji, change, isMine, total) {
  const before = reactions.find((reaction) => reaction.emoji === emoji) ?? { emoji, count: 0, mine: false };
  const count = total ?? before.count + (change === "remove" ? -1 : 1);
  const mine = isMine ? change !== "remove" : before.mine;
  const others = reactions.filter((reaction) => reaction.emoji !== emoji);
  if (count <= 0) return others;
  return [...others, { emoji, count, mine }].sort((a, b) => (a.emoji < b.emoji ? -1 : 1));
}

/**
 * @param {Event} message
 * @param {Event} event
 */
function edited(message, event) {
  // An edit without content was emptied by the server, or the user may not read it.
  const content = pick(event, CONTENT);
  if (message.deleted_at_ms || Object.keys(content).length === 0) return message;
  // The edit names its own sender, who can be the back end.
  if (content.forwarded_from) content.forwarded_from = message.forwarded_from ?? content.forwarded_from;
  return { ...omit(message, CONTENT), ...pick(message, BACK_END_FIELDS), ...content, ...voided(message), edited_at_ms: event.created_at_ms };
}

/** An edit voids the votes that the server has counted. */
function voided(/** @type {Event} */ { poll, reactions = [] }) {
  if (!poll?.voters) return {};
  return { poll: { ...poll, voters: 0, was_reset: true }, reactions: reactions.filter((it) => !isVote(it.emoji)) };
}

/**
 * @param {Event} message
 * @param {Event} reply
 */
function replied(message, { id, seq, sender_id, created_at_ms }) {
  const last = { last_id: id, last_seq: seq, last_sender_id: sender_id, last_at_ms: created_at_ms };
  return { ...message, replies: { count: (message.replies?.count ?? 0) + 1, ...last } };
}

/**
 * @param {Event} message
 * @param {Event} event
 * @param {boolean} isMine
 */
function reacted(message, { emoji = "", change, count, poll }, isMine) {
  if (message.deleted_at_ms) return message;
  // The server first removes the vote that this one replaces, unless the user is shadowed.
  const takesSeveral = message.custom?.multiple || message.app_data?.multiple;
  const replaces = isMine && poll && change !== "remove" && isVote(emoji) && !takesSeveral;
  const replaced = (message.reactions ?? []).filter((it) => replaces && it.mine && isVote(it.emoji) && it.emoji !== emoji);
  const before = replaced.reduce((left, it) => changeReactions(left, it.emoji, "remove", true), message.reactions ?? []);
  const reactions = changeReactions(before, emoji, change, isMine, count ?? undefined);
  // After a vote that the server has not counted, the sums are no longer the result.
  return { ...(isVote(emoji) ? omit(message, ["poll"]) : message), reactions, ...(poll && { poll }) };
}

/**
 * @param {object} event
 * @param {string[]} names
 */
function pick(event, names) {
  return /** @type {Event} */ (Object.fromEntries(Object.entries(event).filter(([name]) => names.includes(name))));
}

/**
 * @param {Event} event
 * @param {string[]} names
 */
function omit(event, names) {
  return /** @type {Event} */ (Object.fromEntries(Object.entries(event).filter(([name]) => !names.includes(name))));
}
