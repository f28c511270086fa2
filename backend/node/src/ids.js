// User ids, the ids derived from them, and how ids are written in a path.

import { createHash } from "node:crypto";

/** @import { UserId } from "./types.js" */

/** The `sender_id` of what the app itself does. */
export const APP = "00000000000000000000000000";

const ID_BYTES = 128;
const ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const OWN_ULID = /^[0-3][0-9A-HJKMNP-TV-Z]{25}$/i;
const STAND_IN = /^tertulia:([4-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25})$/;
/** `fetch` and proxies resolve dots even if they are escaped, and `members/remove` is another route. */
const NO_SEGMENTS = [".", "..", "remove"];

/** The id as it is sent. Refuses what `String` would turn into somebody's id by accident, such as `undefined`. */
export function userText(/** @type {UserId} */ user) {
  return idText(user, "a user id");
}

export function teamText(/** @type {unknown} */ team) {
  return idText(team, "a team");
}

function idText(/** @type {unknown} */ id, /** @type {string} */ what) {
  if (typeof id !== "string" && typeof id !== "bigint" && !Number.isSafeInteger(id)) {
    throw new TypeError(`${what} must be a string, a safe integer or a bigint`);
  }
  const text = String(id);
  if (!text || Buffer.byteLength(text) > ID_BYTES || /[\p{Cc}\p{Cs}]/u.test(text)) {
    throw new RangeError(`${what} must have 1 to ${ID_BYTES} bytes and no control characters`);
  }
  return text;
}

/** The ULID under which the cluster stores and logs this user. */
export function internalUserId(/** @type {UserId} */ user) {
  const text = userText(user);
  const own = OWN_ULID.test(text) ? text : STAND_IN.exec(text)?.[1];
  return own?.toUpperCase() ?? derive("tertulia/user/v1", Buffer.from(text));
}

/**
 * The id of the conversation between two users, or between a user and the app.
 * @param {UserId} user
 * @param {UserId} other a user, or `APP`
 */
export function directConversationId(user, other) {
  return derive("tertulia/direct/v1", Buffer.concat([user, other].map(internalUserId).sort().map(bytesOf)));
}

/** A user id as one segment of a path. */
export function userSegment(/** @type {UserId} */ user) {
  const text = userText(user);
  return NO_SEGMENTS.includes(text) ? `tertulia:${internalUserId(text)}` : encodeURIComponent(text);
}

export function teamSegment(/** @type {unknown} */ team) {
  const text = teamText(team);
  if (text === "." || text === "..") throw new RangeError(`the team "${text}" cannot be written in a URL's path`);
  return encodeURIComponent(text);
}

/** Any other id, or a number, as one segment of a path. */
export function segment(/** @type {string | number} */ value) {
  if (value == null || !/^[0-9A-Za-z]+$/.test(String(value)))
    throw new RangeError(`${value} is not a valid Tertulia id`);
  return String(value);
}

function derive(/** @type {string} */ domain, /** @type {Uint8Array} */ data) {
  const digest = createHash("sha256").update(domain).update(data).digest("hex");
  const number = BigInt(`0x${digest.slice(0, 32)}`) | (1n << 127n);
  return [...number.toString(32)].map((digit) => ALPHABET[parseInt(digit, 32)]).join("");
}

function bytesOf(/** @type {string} */ ulid) {
  const number = [...ulid].reduce((sum, digit) => (sum << 5n) | BigInt(ALPHABET.indexOf(digit)), 0n);
  return Buffer.from(number.toString(16).padStart(32, "0"), "hex");
}
