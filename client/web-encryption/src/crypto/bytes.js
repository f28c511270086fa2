// Encodings, and checks of values that come from the server or from other devices.

import { internalUserId as deriveUserId } from "tertulia-client";

import { primitives } from "./primitives.js";

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

export const CROCKFORD = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/** Engines limit the number of a call's arguments. */
const ARGUMENTS_MAX = 4_096;
const CACHED_IDS_MAX = 2_000;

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
  let binary = "";
  for (let start = 0; start < bytes.length; start += ARGUMENTS_MAX)
    binary += Reflect.apply(String.fromCharCode, null, bytes.subarray(start, start + ARGUMENTS_MAX));
  return btoa(binary).replace(/=+$/, "");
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
  const bytes = new Uint8Array(length);
  for (let place = length - 1, rest = BigInt(number); place >= 0 && rest !== 0n; place--, rest >>= 8n)
    bytes[place] = Number(rest & 255n);
  return bytes;
}

export const numberOf = (/** @type {Uint8Array} */ bytes) =>
  bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);

/** The value of a text in Crockford's base 32. */
export function fromCrockford(/** @type {string} */ text) {
  return [...text].reduce((sum, letter) => (sum << 5n) | BigInt(CROCKFORD.indexOf(letter)), 0n);
}

export const idBytes = (/** @type {string} */ ulid) => bigEndian(fromCrockford(ulid), 16);

/** @type {Map<string, string>} */
const internalIds = new Map();

/** The client's, cached: it hashes in JavaScript, and each message needs it several times for every member. */
export function internalUserId(/** @type {string} */ user) {
  const id = internalIds.get(user) ?? deriveUserId(user);
  if (internalIds.size >= CACHED_IDS_MAX) internalIds.clear();
  internalIds.set(user, id);
  return id;
}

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
