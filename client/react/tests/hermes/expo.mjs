// Runs in Hermes: what the encryption uses of React Native and Expo, borrowed from encrypting-phone.mjs. That also sets the
// globals `hasModule`, and `random`, since random bytes cannot be waited for.

import { ask } from "./prelude.mjs";

const binary = (bytes) => Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
const bytesOf = (text) => Uint8Array.from(text, (character) => character.charCodeAt(0));
const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const regroup = (values, from, to) =>
  values
    .map((it) => it.toString(2).padStart(from, "0"))
    .join("")
    .match(new RegExp(`.{1,${to}}`, "g")) ?? [];

// React Native's Hermes and Expo's runtime have these.
Object.assign(globalThis, {
  AbortSignal: { timeout: () => undefined },
  TextEncoder: class {
    encode = (text) => bytesOf(unescape(encodeURIComponent(text)));
  },
  TextDecoder: class {
    decode = (bytes) => decodeURIComponent(escape(binary(bytes)));
  },
  btoa: (text) =>
    regroup([...bytesOf(text)], 8, 6)
      .map((bits) => DIGITS[parseInt(bits.padEnd(6, "0"), 2)])
      .join(""),
  atob(text) {
    const groups = regroup(
      [...text.replace(/=/g, "")].map((digit) => DIGITS.indexOf(digit)),
      6,
      8,
    );
    return binary(groups.filter((bits) => bits.length === 8).map((bits) => parseInt(bits, 2)));
  },
  structuredClone: (value) => JSON.parse(JSON.stringify(value)),
});

export const Platform = { OS: "android" };
export const AppState = { currentState: "active" };
export const EncryptionContext = null;
export const useContext = null;

export const requireOptionalNativeModule = () =>
  globalThis.hasModule ? { call: (request) => ask("engine", request), privateFolderWith: async () => "private" } : null;

export const defaultDatabaseDirectory = "usual";
export const deleteDatabaseAsync = null;
export const openDatabaseAsync = async (name) => ({
  getAllAsync: (sql, values) => ask("database", name, sql, values),
  runAsync: (sql, values) => ask("database", name, sql, values),
});

export const AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY = 0;
export const getItemAsync = (name) => ask("secret", name);
export const setItemAsync = (name, value) => ask("secret", name, value);
export const deleteItemAsync = (name) => ask("secret", name, null);

const crypto = async (name, ...values) => bytesOf(await ask("crypto", name, ...values.map(binary)));

export function getRandomValues(bytes) {
  if (globalThis.random.length < bytes.length) throw new Error("the test's random bytes are used up");
  bytes.set(globalThis.random.splice(0, bytes.length));
}
export const digest = async (algorithm, bytes) => (await crypto(algorithm, bytes)).buffer;
export const AESEncryptionKey = { import: async (secret) => secret };
export const AESSealedData = { fromParts: (nonce, bytes) => [nonce, bytes] };
export const aesEncryptAsync = async (plain, key, { nonce, additionalData }) => ({
  ciphertext: () => crypto("encrypt", key, additionalData, nonce.bytes, plain),
});
export const aesDecryptAsync = (sealed, key, { additionalData }) => crypto("decrypt", key, additionalData, ...sealed);
