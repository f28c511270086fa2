// AES-256-GCM.

import { concat, fromBase64, randomBytes, toBase64, utf8 } from "./bytes.js";
import { primitives } from "./primitives.js";

/** @typedef {import("./primitives.js").AesKey} AesKey */
/** @typedef {import("./bytes.js").Bytes} Bytes */

export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;

export const aesKey = (/** @type {Bytes} */ secret) => primitives.aesKey(secret);

/**
 * @param {AesKey} key
 * @param {{ nonce: Bytes, about: string }} context `about` is the associated data
 * @param {Bytes} bytes
 */
export function encrypt(key, { nonce, about }, bytes) {
  return primitives.encrypt(key, { nonce, associatedData: utf8(about) }, bytes);
}

/**
 * `null` if the key, the context or any byte is wrong.
 * @param {AesKey} key
 * @param {{ nonce: Bytes, about: string }} context
 * @param {Bytes} bytes
 */
export function decrypt(key, { nonce, about }, bytes) {
  return primitives.decrypt(key, { nonce, associatedData: utf8(about) }, bytes).catch(() => null);
}

/**
 * A random nonce and the ciphertext, in base64.
 * @param {AesKey} key
 * @param {Bytes} bytes
 * @param {string} about
 */
export async function seal(key, bytes, about) {
  const nonce = randomBytes(NONCE_BYTES);
  return toBase64(concat([nonce, await encrypt(key, { nonce, about }, bytes)]));
}

/**
 * @param {AesKey} key
 * @param {unknown} sealed
 * @param {string} about
 */
export async function unseal(key, sealed, about) {
  const bytes = fromBase64(sealed);
  return bytes && decrypt(key, { nonce: bytes.subarray(0, NONCE_BYTES), about }, bytes.subarray(NONCE_BYTES));
}
