// Encodings, and checks of values that come from the server or from other devices.

import { internalUserId } from "tertulia-client";

import { primitives } from "./primitives.js";

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

export const CROCKFORD = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

export const utf8 = (/** @type {string} */ text) => new TextEncoder().encode(text);

export function randomBytes(/** @type {number} */ length) {
  const bytes = new Uint8Array(length);
  primitives.fillRandom(bytes);
  return bytes;
}

/** @type {import("./primitives.js").Primitives["digest"]} */
export const digest = (algorithm, bytes) => primitives.digest(algorithm, bytes);

export function concat(/** @type {Uint8Array[]} */ parts) {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let start = 0;
  for (const part of parts) {
    whole.set(part, start);
    start += part.length;
  }
  return whole;
}

/** Without padding. */
export function toBase64(/** @type {Uint8Array} */ bytes) {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join("")).replace(/=+$/, "");
}

/** Accepts only what `toBase64` writes, as the server does in a disclosure. */
export function fromBase64(/** @type {unknown} */ text) {
  if (typeof text !== "string" || !/^[A-Za-z0-9+/]*$/.test(text) || text.length % 4 === 1) return null;
  const bytes = Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  return toBase64(bytes) === text ? bytes : null;
}

/**
 * @param {number | bigint} number
 * @param {number} length in bytes
 */
export function bigEndian(number, length) {
  return Uint8Array.from({ length }, (_, place) => Number((BigInt(number) >> BigInt(8 * (length - 1 - place))) & 255n));
}

export const numberOf = (/** @type {Uint8Array} */ bytes) =>
  bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);

/** The value of a text in Crockford's base 32. */
export function fromCrockford(/** @type {string} */ text) {
  return [...text].reduce((sum, letter) => (sum << 5n) | BigInt(CROCKFORD.indexOf(letter)), 0n);
}

export const idBytes = (/** @type {string} */ ulid) => bigEndian(fromCrockford(ulid), 16);

export const userBytes = (/** @type {string} */ user) => idBytes(internalUserId(user));

/**
 * A label, then each part after its length, so that different parts never give the same bytes.
 * @param {string} label
 * @param {(Uint8Array | string)[]} parts
 */
export function framed(label, parts) {
  const encoded = parts.map((part) => (typeof part === "string" ? utf8(part) : part));
  return concat([utf8(label), ...encoded.flatMap((part) => [bigEndian(part.length, 4), part])]);
}

/**
 * Whether it is a text that UTF-8 can encode, in at most so many bytes.
 * @param {unknown} value
 * @returns {value is string}
 */
export function isText(value, maxBytes = Infinity) {
  return typeof value === "string" && !/\p{Cs}/u.test(value) && utf8(value).length <= maxBytes;
}

/**
 * Whether it is a ULID in its one usual spelling.
 * @param {unknown} value
 * @returns {value is string}
 */
export function isId(value) {
  return typeof value === "string" && /^[0-7][0-9A-HJKMNP-TV-Z]{25}$/.test(value);
}

/**
 * @param {unknown} value
 * @returns {value is string}
 */
export function isUser(value) {
  return isText(value, 128) && value !== "";
}

/**
 * A user's id has several spellings.
 * @param {unknown} value
 * @param {string} user
 */
export function isSameUser(value, user) {
  return value === user || (isUser(value) && internalUserId(value) === internalUserId(user));
}

/**
 * `null` if it is not JSON.
 * @param {string} text
 * @returns {any}
 */
export function parsed(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
