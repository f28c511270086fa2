// Things in one line: for the list, a quote, a notification, a screen reader.

import { filesOf, kindOf, withType } from "../model/content.js";
import { plainText, truncate, withoutControls } from "../tertulia-client/text/index.js";
import { groupText, listOfNames } from "./group-text.js";
import { isolated, nameOf } from "./names.js";
import { contentRules, currentLocale, format, t } from "./texts.js";

const PREVIEW_CHARACTERS_MAX = 160;

function cut(/** @type {string} */ text) {
  const start = truncate(text, PREVIEW_CHARACTERS_MAX);
  return start === text ? text : `${start}…`;
}

export function sizeText(/** @type {number} */ bytes) {
  const power = Math.min(3, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${(bytes / 1000 ** power).toLocaleString(currentLocale, { maximumFractionDigits: 1 })} ${["B", "kB", "MB", "GB"][power]}`;
}

/** What stands in for a message that cannot be read; empty for any other. */
export function placeholderOf(/** @type {Partial<MessageItem>} */ message) {
  if (message.isDeleted) return message.event?.timer ? t.disappeared : t.deleted;
  const state = message.decryptState ?? (message.isEncrypted && "key_missing");
  if (state === "key_missing") return t.web.keyMissing;
  return state === "failed" ? t.cannotDecrypt : state === "waiting" ? t.encrypted : "";
}

export function fileLabel(/** @type {import("../model/content.js").ShownFile} */ file) {
  const kind = kindOf(file);
  return kind === "voice" ? t.voiceMessage : `${t[kind === "audio" ? "file" : kind]}: ${file.name}`;
}

export function messageText(/** @type {Partial<MessageItem>} */ message) {
  const [file] = filesOf(message);
  return cut(
    placeholderOf(message) ||
      withType(message, (type, data) => withoutControls(type.preview(data))) ||
      plainText(message.text ?? "", contentRules) ||
      message.link?.title ||
      (file ? fileLabel(file) : t.message),
  );
}

/**
 * The same for an event, with its decrypted text and its unsent edits.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ChatEvent} event
 */
export function eventText(client, conversation, event) {
  return messageText(
    client.excerpt(conversation, [event]).find((it) => it.type === "message") ?? { event, isDeleted: true },
  );
}

/**
 * The newest thing in a conversation.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ReturnType<Client["preview"]>} item
 */
export function previewText(client, conversation, item) {
  if (!item) return "";
  if (item.type === "line") return lineText(client, item.event);
  if (item.type === "change") return t.saving;
  const sender =
    item.fromApp || (conversation.isGroup && !item.mine) ? `${isolated(nameOf(client, item.sender))}: ` : "";
  return sender + messageText(item);
}

/**
 * What happened to a group.
 * @param {Client} client
 * @param {ChatEvent} event
 */
export function lineText(client, event) {
  return groupText(event, { me: client.userId, nameOf: (id) => isolated(nameOf(client, id)) });
}

/**
 * @param {Client} client
 * @param {string[]} userIds
 */
export function namesText(client, userIds) {
  return listOfNames(userIds, client.userId, (id) => isolated(nameOf(client, id)));
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function typingText(client, conversation) {
  const ids = client.typing.in(conversation.id);
  if (ids.length === 0) return "";
  return conversation.isGroup
    ? format(t.typingInGroup, { names: namesText(client, ids), count: ids.length })
    : t.typing;
}
/** A count that fits a badge; empty for 0. */
export const badgeText = (/** @type {number} */ count) => (count > 999 ? "999+" : String(count || ""));
