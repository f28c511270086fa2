// What a message holds besides text: its files, and the data of an app's own message type.

import { withoutControls } from "../tertulia-client/text/index.js";
import { contentRules } from "../words/texts.js";

/** An attachment, or a file that is being uploaded. `index` is its place among the message's files.
 * @typedef {Omit<Attachment, "key"> & { index: number, uri?: string | null, thumbnail?: ShownFile }} ShownFile */

/** A larger picture is downloaded only when the user asks. */
const PHOTO_BYTES_MAX = 20_000_000;

export function kindOf(/** @type {ShownFile} */ { content_type: type, size_bytes: bytes, waveform }) {
  if (/^image\/(avif|gif|jpeg|png|svg\+xml|webp)$/.test(type) && bytes <= PHOTO_BYTES_MAX) return "photo";
  if (type.startsWith("audio/")) return waveform ? "voice" : "audio";
  return type.startsWith("video/") ? "video" : "file";
}

/** @returns {ShownFile[]} */
function allFilesOf(
  /** @type {Partial<MessageItem>} */ { attachments = [], files = [], uploads, isEncrypted, decryptState },
) {
  const all = uploads ?? (isEncrypted || decryptState === "decrypted" ? files : attachments);
  return all.map((file, index) => ({ index, ...file, name: withoutControls(file.name) }));
}

export function cardPictureOf(/** @type {Partial<MessageItem>} */ message) {
  return allFilesOf(message).find((file) => file.index === message.link?.picture && kindOf(file) === "photo");
}

/** The files that are shown by themselves: not a video's thumbnail, or a link card's picture. */
export function filesOf(/** @type {Partial<MessageItem>} */ message) {
  const all = allFilesOf(message);
  for (const video of all.filter((file) => kindOf(file) === "video"))
    video.thumbnail = all.find((it) => it.thumbnail_of === video.index && kindOf(it) === "photo");
  const parts = [cardPictureOf(message)?.index, ...all.map((file) => file.thumbnail?.index)];
  return all.filter((file) => !parts.includes(file.index));
}

/**
 * Calls `use` with the message's registered type. Returns `undefined` if it has none, or if the app's code throws.
 * @template Result
 * @param {Partial<MessageItem>} message
 * @param {(type: import("../options.js").MessageType, data: object) => Result} use
 */
export function withType({ appData, custom, isDeleted }, use) {
  const types = contentRules.messageTypes ?? {};
  for (const data of isDeleted ? [] : [appData, custom]) {
    const type = typeof data?.type === "string" && Object.hasOwn(types, data.type) && types[data.type];
    try {
      if (type && (data === appData || type.fromUsers)) return use(type, data);
    } catch (error) {
      console.warn(`tertulia: the message type "${data?.type}" has failed:`, error);
    }
  }
  return undefined;
}
