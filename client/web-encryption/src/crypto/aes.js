// AES-256-GCM from WebCrypto.

import { concat, fromBase64, randomBytes, toBase64, utf8 } from "./bytes.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */

export const NONCE_BYTES = 12;
export const TAG_BYTES = 16;

export function aesKey(/** @type {Bytes} */ secret) {
  return crypto.subtle.importKey("raw", secret, "AES-GCM", false, ["encrypt", "decrypt"]);
}

/** A key whose bytes no script can read. */
export function newHiddenKey() {
  return crypto.subtle.generateKey({ name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]);
}

/**
 * @param {CryptoKey} key
 * @param {{ nonce: Bytes, about: string }} context `about` is the associated data
 * @param {Bytes} bytes
 */
export async function encrypt(key, { nonce, about }, bytes) {
  return new Uint8Array(
    await crypto.subtle.encrypt({ name: "AES-GCM", iv: nonce, additionalData: utf8(about) }, key, bytes),
  );
}

/**
 * `null` if the key, the context or any byte is wrong.
 * @param {CryptoKey} key
 * @param {{ nonce: Bytes, about: string }} context
 * @param {Bytes} bytes
 */
export function decrypt(key, { nonce, about }, bytes) {
  return crypto.subtle.decrypt({ name: "AES-GCM", iv: nonce, additionalData: utf8(about) }, key, bytes).then(
    (plain) => new Uint8Array(plain),
    () => null,
  );
}

/**
 * A random nonce and the ciphertext, in base64.
 * @param {CryptoKey} key
 * @param {Bytes} bytes
 * @param {string} about
 */
export async function seal(key, bytes, about) {
  const nonce = randomBytes(NONCE_BYTES);
  return toBase64(concat([nonce, await encrypt(key, { nonce, about }, bytes)]));
}

/**
 * @param {CryptoKey} key
 * @param {unknown} sealed
 * @param {string} about
 */
export async function unseal(key, sealed, about) {
  const bytes = fromBase64(sealed);
  return bytes && decrypt(key, { nonce: bytes.subarray(0, NONCE_BYTES), about }, bytes.subarray(NONCE_BYTES));
}
