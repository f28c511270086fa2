// The recovery key and the header of a key backup, as `backup/recovery.rs` and `backup/header.rs` of the Rust client
// have them.

import { refused } from "../errors.js";
import { aesKey, seal, unseal } from "./aes.js";
import { CROCKFORD, bigEndian, concat, digest, fromBase64, fromCrockford, isText } from "./bytes.js";
import { numberOf, parsed, randomBytes, toBase64, utf8 } from "./bytes.js";
import { primitives } from "./primitives.js";

/** @typedef {import("./bytes.js").Bytes} Bytes */
/** `key` is its entry key, sealed with that of the next backup. @typedef {{ salt: string, check: string, key?: string }} Replaced */
/** `salt` is also the backup's id. @typedef {{ version: 1, salt: string, check: string, replaced: Replaced[] }} Header */
/** The key of one backup's entries. @typedef {{ backup: string, key: Bytes }} EntryKey */

const SECRET_BYTES = 32;
const CHECK_BYTES = 3;
const LETTERS = 56;
const CHECK = "tertulia/backup/v1/check";
const REPLACED = "tertulia/backup/v1/replaced";
const REPLACED_MAX = 8;

/** 14 groups of four letters: the secret, and the start of its hash. */
async function written(/** @type {Bytes} */ secret) {
  const value = numberOf(concat([secret, (await digest("SHA-256", secret)).subarray(0, CHECK_BYTES)]));
  const letter = (/** @type {number} */ place) => CROCKFORD[Number((value >> BigInt(5 * (LETTERS - 1 - place))) & 31n)];
  return Array.from({ length: LETTERS }, (_, place) => (place > 0 && place % 4 === 0 ? "-" : "") + letter(place)).join(
    "",
  );
}

/** Case, spaces and dashes do not matter; `O`, `I` and `L` count as the digits that they look like. */
async function secretOf(/** @type {string} */ recoveryKey) {
  const letters = recoveryKey.toUpperCase().replace(/[\s-]/g, "").replace(/O/g, "0").replace(/[IL]/g, "1");
  const secret = bigEndian(fromCrockford(letters.slice(0, LETTERS)), SECRET_BYTES + CHECK_BYTES).slice(0, SECRET_BYTES);
  if ((await written(secret)).replaceAll("-", "") === letters) return secret;
  throw refused("wrong_recovery_key", "invalid recovery key: a character is wrong or missing");
}

/**
 * The first block of HKDF with SHA-256 (RFC 5869).
 * @param {Bytes} secret
 * @param {Bytes} salt
 */
async function derived(secret, salt) {
  const extracted = await primitives.hmac(salt.length > 0 ? salt : new Uint8Array(32), secret);
  return primitives.hmac(extracted, concat([utf8("tertulia/backup/v1/entries"), Uint8Array.of(1)]));
}

/**
 * `null` if this version cannot read it.
 * @returns {Header | null}
 */
export function readHeader(/** @type {string} */ body) {
  const { version, salt, check, replaced = [] } = parsed(body) ?? {};
  const isLink = (/** @type {any} */ it) => isText(it?.salt) && isText(it.check);
  const isValid = version === 1 && Array.isArray(replaced) && [{ salt, check }, ...replaced].every(isLink);
  return isValid ? { version, salt, check, replaced } : null;
}

/**
 * @param {Header | null} older the backup that it replaces
 * @param {EntryKey | null} known the key that this device has used so far
 */
export async function newBackup(older, known) {
  const [secret, salt] = [randomBytes(SECRET_BYTES), randomBytes(16)];
  const key = await derived(secret, salt);
  const sealing = await aesKey(key);
  /** @type {Header} */
  const header = {
    version: 1,
    salt: toBase64(salt),
    check: await seal(sealing, new Uint8Array(), CHECK),
    replaced: [],
  };
  if (older) {
    const link = known?.backup === older.salt ? await seal(sealing, known.key, REPLACED) : undefined;
    header.replaced = [{ salt: older.salt, check: older.check, key: link }, ...older.replaced].slice(0, REPLACED_MAX);
  }
  return { recoveryKey: await written(secret), header, entryKey: { backup: header.salt, key } };
}

/**
 * The keys that entries may be sealed with, the newest first. The recovery key of a replaced backup opens only the
 * entries that are still sealed with it.
 * @param {Header} header
 * @param {string} recoveryKey
 */
export async function entryKeys({ salt, check, replaced }, recoveryKey) {
  const secret = await secretOf(recoveryKey);
  /** @type {EntryKey[]} */
  const keys = [];
  for (const link of [{ salt, check, key: undefined }, ...replaced]) {
    const newer = keys.at(-1);
    if (newer) {
      const key = await unseal(await aesKey(newer.key), link.key, REPLACED);
      if (key?.length !== SECRET_BYTES) break;
      keys.push({ backup: link.salt, key });
    } else {
      const key = await derived(secret, fromBase64(link.salt) ?? new Uint8Array());
      if (await unseal(await aesKey(key), link.check, CHECK)) keys.push({ backup: link.salt, key });
    }
  }
  if (keys.length === 0) throw refused("wrong_recovery_key", "the recovery key belongs to another backup");
  return keys;
}
