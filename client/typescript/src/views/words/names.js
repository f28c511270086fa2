// What people and conversations are called, even before their names are known.

import { APP_ID } from "../../model/ids.js";
import { withoutControls } from "../../text/index.js";

/** @import { Words } from "./values.js" */
/** What these functions need of a client. @typedef {{ userId: string, nameOf(id: string): string | undefined, isNameLoading?(id: string): boolean }} Names */
/**
 * @typedef {Pick<import("../conversations.js").ConversationRow,
 *   "id" | "title" | "subtitle" | "isTitleLoading" | "isNotes" | "isGroup" | "peerId" | "avatarUrl">} Titled
 */

/** Stands for a name that is on its way, so that the app's ids do not show meanwhile. */
const LOADING = "…";
const RIGHT_TO_LEFT = /[\u0590-\u08ff\u200f\ufb1d-\ufdff\ufe70-\ufefc]/;

export const hasRightToLeft = (/** @type {string} */ text) => RIGHT_TO_LEFT.test(text);

/** A name for the middle of a sentence: it cannot turn the direction of the rest. */
export const isolated = (/** @type {string} */ name) =>
  hasRightToLeft(name) ? `\u2068${withoutControls(name)}\u2069` : withoutControls(name);

/**
 * A user without a name. Ids that are no ULID, UUID or number are made for people.
 * @param {Words} t
 * @param {string} id
 */
export const unnamed = (t, id) => (/^[\dA-Z-]{26,}$|^\d+$/i.test(id) ? t.unnamed(id.slice(-4).toLowerCase()) : id);

/**
 * @param {Names} client
 * @param {Words} t
 * @param {string} id
 */
export function nameOf(client, t, id) {
  if (id === APP_ID) return t.appName;
  return withoutControls(client.nameOf(id) || (client.isNameLoading?.(id) ? LOADING : unnamed(t, id)));
}

/**
 * Like `nameOf`, but "You" for the user.
 * @param {Names} client
 * @param {Words} t
 * @param {string} id
 */
export const senderOf = (client, t, id) => (id === client.userId ? t.you : nameOf(client, t, id));

/**
 * "Ana, Bruno and you".
 * @param {Names} client
 * @param {Words} t
 * @param {readonly string[]} ids
 * @param {number} [max] more names than this become a number
 */
export function namesOf(client, t, ids, max = 4) {
  const sorted = [...ids.filter((id) => id !== client.userId), ...ids.filter((id) => id === client.userId)];
  const shown = sorted.length > max ? sorted.slice(0, max - 1) : sorted;
  // Only English has one form of "you" for every place in a sentence.
  const names = shown.map((id) => (id === client.userId && t.you === "You" ? "you" : isolated(nameOf(client, t, id))));
  const last = sorted.length > shown.length ? t.others(sorted.length - shown.length) : (names.pop() ?? "");
  return names.length > 0 ? t.and(names.join(", "), last) : last;
}

/**
 * @param {Words} t
 * @param {Titled} chat
 */
export function titleOf(t, { title, isTitleLoading, isNotes, isGroup, peerId }) {
  if (isNotes) return t.notes;
  if (title) return withoutControls(title);
  return isTitleLoading ? LOADING : peerId ? unnamed(t, peerId) : isGroup ? t.group : t.newChat;
}

/** The other person, if the back end has given the chat a title. */
export const subtitleOf = (/** @type {Titled} */ { subtitle }) => subtitle && withoutControls(subtitle);

/**
 * @param {Names} client
 * @param {Words} t
 * @param {{ isGroup: boolean }} chat
 * @param {readonly string[]} ids of those who are typing
 */
export function typingText(client, t, { isGroup }, ids) {
  if (ids.length === 0) return "";
  return isGroup ? t.typingInGroup(namesOf(client, t, ids), ids.length) : t.typing;
}
