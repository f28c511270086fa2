// This device's own keys, the public keys that it publishes, and the exact bytes that devices sign.

import { framed, idBytes, toBase64, userBytes } from "../crypto/bytes.js";
import { accountOf, isWithin } from "./records.js";

/** @typedef {import("../crypto/vodozemac.js").PublicKey} PublicKey */
/** @typedef {import("./records.js").Address} Address */
/** @typedef {import("./records.js").Transaction} Transaction */

/** A fallback key is replaced after so long. Until then it may start any number of sessions. */
export const FALLBACK_MS = 7 * 24 * 60 * 60_000;
/** Keys that were claimed and never used stay, up to vodozemac's limit. */
const KEY_IDS_MAX = 5_000;

/**
 * @param {Address} address
 * @param {string} identityKey
 * @param {string} signingKey
 */
export function deviceMessage({ user, device }, identityKey, signingKey) {
  return toBase64(framed("tertulia/device/v1", [userBytes(user), idBytes(device), identityKey, signingKey]));
}

/**
 * @param {Address} address
 * @param {{ key_id: string, key: string, fallback: boolean }} key
 */
export function keyMessage({ user, device }, { key_id, key, fallback }) {
  const label = fallback ? "tertulia/fallback-key/v1" : "tertulia/one-time-key/v1";
  return toBase64(framed(label, [userBytes(user), idBytes(device), key_id, key]));
}

/** The device and the keys that the server does not have yet. Call `uploaded` before this is called again. */
export async function upload(/** @type {Transaction} */ tx) {
  const account = await accountOf(tx);
  const { identityKey, signingKey, oneTimeKeysMax } = tx.identity;
  const hasNewFallback = !isWithin(tx, account.fallbackAtMs ?? 0, FALLBACK_MS);
  const oneTimeKeys = account.fallbackAtMs === undefined ? oneTimeKeysMax : 0;
  const renewal = { account: account.pickle, arePublished: false, oneTimeKeys, hasNewFallback };
  const { pickle, oneTime, fallback } = await tx.vodozemac.call("renewKeys", renewal);
  account.pickle = pickle;
  const keyIds = [...Object.entries(account.keyIds ?? {}), ...oneTime.map(({ id, key }) => [key, id])];
  account.keyIds = Object.fromEntries(keyIds.slice(-KEY_IDS_MAX));
  if (hasNewFallback) account.fallbackAtMs = tx.nowMs;
  return signedUpload(tx, tx.me, { pickle, identityKey, signingKey, oneTime, fallback });
}

/**
 * The body of `PUT /v1/keys/devices/{device_id}`.
 * @param {Transaction} tx
 * @param {Address} address
 * @param {{ pickle: string, identityKey: string, signingKey: string, oneTime?: PublicKey[], fallback: PublicKey[] }} account
 */
export async function signedUpload(tx, address, { pickle, identityKey, signingKey, oneTime = [], fallback }) {
  const keys = [
    ...oneTime.map(({ id, key }) => ({ key_id: `o:${id}`, key, fallback: false })),
    ...fallback.map(({ id, key }) => ({ key_id: `f:${id}`, key, fallback: true })),
  ];
  const messages = [deviceMessage(address, identityKey, signingKey), ...keys.map((key) => keyMessage(address, key))];
  const [signature, ...signatures] = await tx.vodozemac.call("sign", { account: pickle, messages });
  const signed = keys.map(({ key_id, key }, place) => ({ key_id, key, signature: signatures[place] }));
  return {
    ...{ identity_key: identityKey, signing_key: signingKey, signature },
    one_time_keys: signed.slice(0, oneTime.length),
    fallback_key: signed[oneTime.length],
  };
}

/** This device's signature of its own keys. */
export async function ownSignature(/** @type {Transaction} */ tx) {
  const account = await accountOf(tx);
  account.signature ??= (
    await signedUpload(tx, tx.me, { ...tx.identity, pickle: account.pickle, fallback: [] })
  ).signature;
  return account.signature;
}

/**
 * Records a successful upload. Resolves with whether there is more to publish.
 * @param {Transaction} tx
 * @param {number} left the server's count of unclaimed one-time keys
 */
export async function uploaded(tx, left) {
  const account = await accountOf(tx);
  const wanted = tx.identity.oneTimeKeysMax;
  const oneTimeKeys = left < wanted / 2 ? wanted - left : 0;
  const renewal = { account: account.pickle, arePublished: true, oneTimeKeys, hasNewFallback: false };
  account.pickle = (await tx.vodozemac.call("renewKeys", renewal)).pickle;
  return oneTimeKeys > 0;
}
