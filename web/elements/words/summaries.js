// Things in one line: for the list, a quote, a notification, a screen reader.

import { plainText, truncate } from "../tertulia-client/text/index.js";
import { groupText, names } from "./group-text.js";
import { isolated, nameOf } from "./names.js";

const PREVIEW_CHARACTERS_MAX = 160;

function cut(/** @type {string} */ text) {
  const start = truncate(text, PREVIEW_CHARACTERS_MAX);
  return start === text ? text : `${start}…`;
}

/** `1 reply`, `2 replies`. */
export const counted = (/** @type {number} */ count, one = "", many = `${one}s`) =>
  `${count.toLocaleString()} ${count === 1 ? one : many}`;

export function sizeText(/** @type {number} */ bytes) {
  const power = Math.min(3, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${(bytes / 1000 ** power).toLocaleString(undefined, { maximumFractionDigits: 1 })} ${["bytes", "kB", "MB", "GB"][power]}`;
}

export function messageText(/** @type {Partial<ChatEvent> & Partial<MessageItem>} */ message) {
  if (message.isDeleted || message.deleted_at_ms)
    return (message.event ?? message).timer ? "Message disappeared" : "Message deleted";
  const isDecrypted = message.decryptState === "decrypted";
  if (!isDecrypted && (message.isEncrypted || message.ciphertext)) return "Encrypted message";
  const text = message.text ?? message.content;
  if (text) return cut(plainText(text));
  if (message.link) return cut(message.link.title);
  const [attachment] = (isDecrypted ? message.files : message.attachments) ?? [];
  if (!attachment) return "";
  return `${attachment.content_type.startsWith("image/") ? "Picture" : "File"}: ${attachment.name}`;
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
  if (item.type === "change") return changeText(client, item.outgoing);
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
  return names(userIds, client.userId, (id) => isolated(nameOf(client, id)));
}

/**
 * A change of a conversation that is not confirmed yet.
 * @param {Client} client
 * @param {Outgoing} outgoing
 */
export function changeText(client, { type, data }) {
  const who = namesText(client, data.user_ids ?? (data.user_id ? [data.user_id] : []));
  const name = isolated(data.name ?? "");
  /** @type {Record<string, string>} */
  const texts = {
    "conversation:create": `Creating the group “${name}”…`,
    "conversation:rename": `Naming the group “${name}”…`,
    "conversation:add": `Adding ${who}…`,
    "conversation:remove": `Removing ${who}…`,
    "conversation:role": `Changing the role of ${who}…`,
    "conversation:join": "Joining the group…",
    "conversation:leave": "Leaving the group…",
  };
  return texts[type] ?? "Saving the change…";
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function typingText(client, conversation) {
  const userIds = client.typing.in(conversation.id);
  if (userIds.length === 0) return "";
  if (!conversation.isGroup) return "typing…";
  return `${namesText(client, userIds)} ${userIds.length > 1 ? "are" : "is"} typing…`;
}
