// What people and conversations are called here, even before their names are known.

import { APP_ID, isDirectId } from "../tertulia-client/model/ids.js";
import { withoutControls } from "../tertulia-client/text/characters.js";

export { withoutControls };

/** The sender of the app's own messages and changes. */
export const APP_NAME = "Tertulia";

/**
 * @param {Client} client
 * @param {string} userId
 */
export function nameOf(client, userId) {
  if (userId === APP_ID) return APP_NAME;
  const known = client.nameOf(userId);
  if (known) return known;
  return userId === client.userId ? "you" : `user ${shortId(userId)}`;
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
  if (conversation.isNotes) return "Notes to myself";
  if (conversation.peerId) return nameOf(client, conversation.peerId);
  if (isDirectId(conversation.id)) return "New conversation";
  return conversation.name ?? `Group ${shortId(conversation.id)}`;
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

/** Only the back end's picture: a member could set a group's to an address that tracks who looks. */
export const pictureOf = (/** @type {Conversation} */ { isGroup, settings }) => (isGroup ? "" : settings.picture_url);
