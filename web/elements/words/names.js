// What people and conversations are called here, even before their names are known.

import { APP_ID } from "../tertulia-client/index.js";
import { withoutControls } from "../tertulia-client/text/index.js";
import { format, t } from "./texts.js";

export { withoutControls };

/**
 * @param {Client} client
 * @param {string} userId
 */
export function nameOf(client, userId) {
  if (userId === APP_ID) return t.appName;
  const known = client.nameOf(userId);
  if (known) return known;
  return userId === client.userId ? t.you : format(t.unnamed, { id: shortId(userId) });
}

/** The end of a ULID or UUID. Other ids are made for people. */
export const shortId = (/** @type {string} */ id) =>
  /^[\dA-Z-]{26,}$/i.test(id) ? `…${id.slice(-4).toLowerCase()}` : withoutControls(id);

/** Letters that are written from right to left, and marks that turn the direction of what follows. */
const TURNS = /[\u0590-\u08ff\u200e\u200f\u202a-\u202e\u2066-\u2069\ufb1d-\ufdff\ufe70-\ufefc]/;

export const hasRightToLeft = (/** @type {string} */ text) => TURNS.test(text);

/** A name for the middle of a sentence: it cannot turn the direction of the rest. */
export function isolated(/** @type {string} */ name) {
  return hasRightToLeft(name) ? `\u2068${withoutControls(name)}\u2069` : name;
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function titleOf(client, conversation) {
  if (!conversation.isGroup && conversation.settings.title) return conversation.settings.title;
  if (conversation.isNotes) return t.notes;
  if (conversation.peerId) return nameOf(client, conversation.peerId);
  return conversation.name ?? (conversation.isGroup ? t.group : t.newChat);
}

/**
 * The title, with what tells it from others: the peer's name after the back end's title, or else the key.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function fullTitleOf(client, conversation) {
  const [title, { peerId, settings }] = [titleOf(client, conversation), conversation];
  const detail = settings.title ? peerId && nameOf(client, peerId) : settings.key;
  return detail ? `${isolated(title)} · ${isolated(detail)}` : title;
}

/**
 * @param {Client} client
 * @param {string} userId
 */
export const pictureOf = (client, userId) => (userId === APP_ID ? undefined : client.profileOf(userId)?.avatar_url);
