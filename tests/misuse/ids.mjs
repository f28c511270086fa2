// Unique texts, and the ids that anybody can compute ("Derived ids" in docs/reference/protocol.md).

import { hash, randomBytes } from "node:crypto";

const BASE32 = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/** Finds what `newMarker` makes. */
export const MARKERS = /zq[0-9a-f]{14}/g;

/** One word that occurs nowhere else. */
export const newMarker = () => `zq${randomBytes(7).toString("hex")}`;

export const newAddress = () => `${newMarker()}@example.org`;

export const newUlid = () => ulid(Buffer.concat([Buffer.of(1), randomBytes(15)]));

/** @param {string} user */
export const pseudonym = (user) => `tertulia:${ulid(userBytes(user))}`;

/** The direct conversation of two users. @param {string[]} users */
export const directId = (...users) => ulid(derive("tertulia/direct/v1", ...users.map(userBytes).sort(Buffer.compare)));

const userBytes = (user) => derive("tertulia/user/v1", Buffer.from(user));

function derive(label, ...parts) {
  const bytes = hash("sha256", Buffer.concat([Buffer.from(label), ...parts]), "buffer").subarray(0, 16);
  bytes[0] |= 0x80;
  return bytes;
}

function ulid(bytes) {
  const digits = BigInt(`0x${bytes.toString("hex")}`).toString(32);
  return Array.from(digits.padStart(26, "0"), (digit) => BASE32[parseInt(digit, 32)]).join("");
}
