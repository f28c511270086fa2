// What people and conversations are called, in the page's language.

import { infoOf } from "../model/rights.js";
import { APP_ID } from "../tertulia-client/index.js";
import * as views from "../tertulia-client/views/index.js";
import { words } from "./texts.js";

export const nameOf = (/** @type {Client} */ client, /** @type {string} */ userId) =>
  views.nameOf(client, words, userId);

export const titleOf = (/** @type {Client} */ client, /** @type {Conversation} */ conversation) =>
  views.titleOf(words, infoOf(client, conversation) ?? conversation);

/**
 * The title, with what tells it from others: the peer's name after the back end's title, or else the key.
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function fullTitleOf(client, conversation) {
  const [title, { peerId, settings }] = [titleOf(client, conversation), conversation];
  const detail = settings.title ? peerId && nameOf(client, peerId) : settings.key;
  return detail ? `${views.isolated(title)} · ${views.isolated(detail)}` : title;
}

export const pictureOf = (/** @type {Client} */ client, /** @type {string} */ userId) =>
  userId === APP_ID ? undefined : client.profileOf(userId)?.avatar_url;
