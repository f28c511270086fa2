// Validates a link card against the server's limits. Pure.

import { cutToBytes, utf8Bytes } from "../environment.js";

const URL_BYTES_MAX = 2_048;
const TITLE_BYTES_MAX = 256;
const DESCRIPTION_BYTES_MAX = 1_024;

const lineOf = (/** @type {string | undefined} */ text, /** @type {number} */ bytes) =>
  cutToBytes((text ?? "").replace(/[\s\p{Cc}]+/gu, " ").trim(), bytes) || undefined;

/**
 * Texts from a web page are cut to fit. A card without a text gets its address as the text, for clients without cards.
 * @param {import("../protocol.js").NewMessage} message
 * @returns {import("../protocol.js").NewMessage}
 */
export function withCheckedLink(message) {
  if (!message.link || message.ciphertext) return message;
  const { url, title, description, picture } = message.link;
  if (!/^https?:\/\/\S+$/i.test(url) || utf8Bytes(url) > URL_BYTES_MAX) {
    throw new TypeError(`link.url must be an http or https address of at most ${URL_BYTES_MAX} bytes`);
  }
  const link = {
    url,
    title: lineOf(title, TITLE_BYTES_MAX) ?? cutToBytes(url, TITLE_BYTES_MAX),
    description: lineOf(description, DESCRIPTION_BYTES_MAX),
    picture,
  };
  return { ...message, content: message.content || url, link };
}
