// Ids of the protocol: ULIDs, users' ids, and the id of a direct conversation, which is derived from its two users.

import { fillRandom } from "../environment.js";

const ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const OWN_ULID = /^[0-3][0-9A-HJKMNP-TV-Z]{25}$/i;
const STAND_IN = /^tertulia:([4-7][0-9A-HJKMNP-TV-Za-hjkmnp-tv-z]{25})$/;

/** The `sender_id` of the app's own events. No user can have it. */
export const APP_ID = "00000000000000000000000000";

/** The ids of direct conversations have their top bit set. */
export const isDirectId = (/** @type {string} */ id) => id >= "4";

/** @typedef {string | number} UserId the app's own id: `42` and `"42"` are the same user */

/** The id as the server writes it: text, and a ULID in upper case. */
export function userText(/** @type {UserId} */ id) {
  const text = String(id);
  return OWN_ULID.test(text) ? text.toUpperCase() : text;
}

/** The same, but throws a `TypeError` for what is no user's id. */
export function checkedUser(/** @type {UserId} */ id) {
  const text = typeof id === "string" || Number.isSafeInteger(id) ? userText(id) : "";
  if (!text || /[\p{Cc}\p{Cs}]/u.test(text) || utf8(text).length > 128) throw new TypeError(`invalid user id: ${id}`);
  return text;
}

/** The ULID under which the server stores and logs a user. */
export function internalUserId(/** @type {UserId} */ id) {
  const text = userText(id);
  return OWN_ULID.test(text) ? text : (STAND_IN.exec(text)?.[1].toUpperCase() ?? derive(utf8(`tertulia/user/v1${text}`)));
}

/** A user in storage keys. It has no dot, so that no user's prefix begins another's. ULIDs stay as they were stored. */
export function userKey(/** @type {string} */ id) {
  return /^[0-9A-Z]{26}$/.test(id) ? id : `_${internalUserId(id)}`;
}

/** A new ULID: 48 bits of milliseconds, 80 random bits. */
export function newUlid(nowMs = Date.now(), random = fillRandom) {
  const bytes = new Uint8Array(16);
  random(bytes);
  let time = Math.max(0, nowMs);
  for (let i = 5; i >= 0; i--) {
    bytes[i] = time % 256;
    time = Math.floor(time / 256);
  }
  return toText(bytes);
}

/** When a ULID says that it was made. */
export const timeOfUlid = (/** @type {string} */ id) => [...id.slice(0, 10)].reduce((ms, digit) => ms * 32 + ALPHABET.indexOf(digit), 0);

/**
 * @param {UserId} userA
 * @param {UserId} userB
 */
export function directConversationId(userA, userB) {
  return derive([...utf8("tertulia/direct/v1"), ...pairBytes([userA, userB])]);
}

/**
 * Whether a conversation's id is derived from these two users, and from this key of the app's if there is one.
 * @param {string} id
 * @param {UserId} userA
 * @param {UserId} userB
 * @param {string} [key]
 */
export function isDirectBetween(id, userA, userB, key) {
  if (key === undefined) return directConversationId(userA, userB) === id;
  const derived = toBytes(derive([...utf8("tertulia/direct/keyed/v1"), ...pairBytes([userA, userB]), ...utf8(key)]));
  // The last three bytes only select the slot.
  derived.set(toBytes(id).slice(13), 13);
  return toText(derived) === id;
}

function pairBytes(/** @type {UserId[]} */ users) {
  return users.map(internalUserId).sort().flatMap((id) => [...toBytes(id)]);
}

/** The `temp_id` under which a failed command is tried again. Every window gets the same one. */
export function retryId(/** @type {string} */ tempId) {
  return derive(utf8(`tertulia/retry/v1${tempId}`));
}

/** The first 16 bytes of SHA-256, with the top bit set. */
function derive(/** @type {number[]} */ input) {
  const bytes = sha256(Uint8Array.from(input)).slice(0, 16);
  bytes[0] |= 0x80;
  return toText(bytes);
}

/** Older React Native has no `TextEncoder`. */
function utf8(/** @type {string} */ text) {
  return [...unescape(encodeURIComponent(text))].map((byte) => byte.charCodeAt(0));
}

/** 26 characters of Crockford base32 hold 130 bits: the first one only 3. */
function toText(/** @type {Uint8Array} */ bytes) {
  let value = 0n;
  for (const byte of bytes) value = (value << 8n) | BigInt(byte);
  let text = "";
  for (let i = 0; i < 26; i++) {
    text = ALPHABET[Number(value & 31n)] + text;
    value >>= 5n;
  }
  return text;
}

function toBytes(/** @type {string} */ text) {
  let value = 0n;
  for (const character of text) value = (value << 5n) | BigInt(ALPHABET.indexOf(character));
  const bytes = new Uint8Array(16);
  for (let i = 15; i >= 0; i--) {
    bytes[i] = Number(value & 255n);
    value >>= 8n;
  }
  return bytes;
}

/** FIPS 180-4. The platform's own is asynchronous in browsers (and absent on plain HTTP), and missing in React Native. */
function sha256(/** @type {Uint8Array} */ message) {
  const { initial, rounds } = sha256Constants();
  const state = Uint32Array.from(initial);
  const length = message.length;
  const padded = new Uint8Array(Math.ceil((length + 9) / 64) * 64);
  padded.set(message);
  padded[length] = 0x80;
  const view = new DataView(padded.buffer);
  view.setUint32(padded.length - 4, length * 8);
  const w = new Uint32Array(64);
  const rotate = (/** @type {number} */ x, /** @type {number} */ n) => (x >>> n) | (x << (32 - n));
  for (let block = 0; block < padded.length; block += 64) {
    for (let i = 0; i < 16; i++) w[i] = view.getUint32(block + i * 4);
    for (let i = 16; i < 64; i++) {
      const s0 = rotate(w[i - 15], 7) ^ rotate(w[i - 15], 18) ^ (w[i - 15] >>> 3);
      const s1 = rotate(w[i - 2], 17) ^ rotate(w[i - 2], 19) ^ (w[i - 2] >>> 10);
      w[i] = w[i - 16] + s0 + w[i - 7] + s1;
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let i = 0; i < 64; i++) {
      const s1 = rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25);
      const t1 = (h + s1 + ((e & f) ^ (~e & g)) + rounds[i] + w[i]) >>> 0;
      const s0 = rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22);
      const t2 = (s0 + ((a & b) ^ (a & c) ^ (b & c))) >>> 0;
      [a, b, c, d, e, f, g, h] = [(t1 + t2) >>> 0, a, b, c, (d + t1) >>> 0, e, f, g];
    }
    [a, b, c, d, e, f, g, h].forEach((value, i) => (state[i] += value));
  }
  const digest = new Uint8Array(32);
  state.forEach((word, i) => new DataView(digest.buffer).setUint32(i * 4, word));
  return digest;
}

/** @type {{ initial: number[], rounds: number[] } | undefined} */
let constants;

/** The first 32 bits of the fractions of the square and cube roots of the first primes. */
function sha256Constants() {
  if (constants) return constants;
  /** @type {number[]} */
  const primes = [];
  for (let n = 2; primes.length < 64; n++) if (primes.every((p) => n % p)) primes.push(n);
  const fraction = (/** @type {number} */ x) => Math.floor((x - Math.floor(x)) * 2 ** 32) >>> 0;
  const initial = primes.slice(0, 8).map((p) => fraction(Math.sqrt(p)));
  constants = { initial, rounds: primes.map((p) => fraction(Math.cbrt(p))) };
  return constants;
}
