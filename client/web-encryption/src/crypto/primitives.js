// The platform's random numbers, hashes and AES. Browsers have WebCrypto; a phone passes its own to `setPrimitives`.

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** Whatever the platform's AES takes as a key. @typedef {unknown} AesKey */
/** @typedef {{ nonce: Bytes, associatedData: Bytes }} AesContext */

/**
 * @typedef {object} Primitives
 * @property {(bytes: Bytes) => unknown} fillRandom from the system's secure source, or it throws
 * @property {(algorithm: "SHA-256" | "SHA-512", bytes: Bytes) => Promise<Bytes>} digest
 * @property {(key: Bytes, bytes: Bytes) => Promise<Bytes>} hmac with SHA-256
 * @property {(secret: Bytes) => Promise<AesKey>} aesKey
 * @property {() => Promise<AesKey>} newHiddenKey a random key that the `KeyStore` can keep, and no script can read if possible
 * @property {(key: any, context: AesContext, bytes: Bytes) => Promise<Bytes>} encrypt AES-256-GCM, with the tag at the end
 * @property {(key: any, context: AesContext, bytes: Bytes) => Promise<Bytes>} decrypt rejects if the tag is wrong
 */

const gcm = (/** @type {AesContext} */ { nonce, associatedData }) => ({
  name: "AES-GCM",
  iv: nonce,
  additionalData: associatedData,
});

/** @type {Primitives} */
export let primitives = {
  fillRandom: (bytes) => crypto.getRandomValues(bytes),
  digest: async (algorithm, bytes) => new Uint8Array(await crypto.subtle.digest(algorithm, bytes)),
  async hmac(secret, bytes) {
    const key = await crypto.subtle.importKey("raw", secret, { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
    return new Uint8Array(await crypto.subtle.sign("HMAC", key, bytes));
  },
  aesKey: (secret) => crypto.subtle.importKey("raw", secret, "AES-GCM", false, ["encrypt", "decrypt"]),
  newHiddenKey: () => crypto.subtle.generateKey({ name: "AES-GCM", length: 256 }, false, ["encrypt", "decrypt"]),
  encrypt: async (key, context, bytes) => new Uint8Array(await crypto.subtle.encrypt(gcm(context), key, bytes)),
  decrypt: async (key, context, bytes) => new Uint8Array(await crypto.subtle.decrypt(gcm(context), key, bytes)),
};

/** Replaces the primitives for the whole process. Call it before an encryption is opened. */
export function setPrimitives(/** @type {Primitives} */ platform) {
  primitives = platform;
}
