// The 60-digit numbers that people compare, as `safety.rs` of the Rust client computes them.

import { concat, digest, idBytes, numberOf, userBytes, utf8 } from "./bytes.js";

/** What one half of a number covers. @typedef {{ user: string, keys: { id: string, signingKey: string }[] }} Half */

const ROUNDS = 5_200;
/** Halves that are not computed again: a number is shown and then verified, and the user's own half is in all. */
const REMEMBERED_MAX = 32;

/** @type {Map<string, Promise<string[]>>} */
const remembered = new Map();

function halfOf(/** @type {Half} */ half) {
  const name = JSON.stringify(half);
  const digits = remembered.get(name) ?? digitsOf(half);
  if (remembered.size >= REMEMBERED_MAX) remembered.clear();
  remembered.set(name, digits);
  return digits;
}

async function digitsOf(/** @type {Half} */ { user, keys }) {
  const devices = keys.flatMap(({ id, signingKey }) => [idBytes(id), utf8(signingKey)]);
  const about = concat([utf8("tertulia/safety/v1"), userBytes(user), ...devices]);
  let hash = about;
  for (let round = 0; round < ROUNDS; round++) hash = await digest("SHA-512", concat([hash, about]));
  const five = (/** @type {number} */ start) =>
    String(numberOf(hash.subarray(start, start + 5)) % 100_000n).padStart(5, "0");
  return [0, 5, 10, 15, 20, 25].map(five);
}

/** In twelve groups of five. */
export async function safetyNumber(/** @type {Half[]} */ halves) {
  return (await Promise.all(halves.map(halfOf))).flat().join(" ");
}

/**
 * Ignores spaces.
 * @param {string} number
 * @param {string} said
 */
export function isSameNumber(number, said) {
  return number.replace(/\s/g, "") === said.replace(/\s/g, "");
}
