// Users' devices. A device is trusted on first use; if its keys change, it is refused from then on.

import { isSameUser } from "../crypto/bytes.js";
import { deviceMessage } from "./account.js";
import { addUser, contactOf, isKnown, isSameDevice, isWithin, untoldUsers } from "./records.js";
import { dropQueued, isRemoved } from "./statements.js";
import { afterChangesOf } from "./trust.js";

/** @typedef {import("./records.js").Address} Address */
/** @typedef {import("./records.js").Transaction} Transaction */
/**
 * An item of `POST /v1/keys/query`.
 * @typedef {{ user_id: string, device_id: string, name?: unknown, identity_key: string, signing_key: string,
 *   signature: string }} DeviceKeys
 */

/** The server's list of a user's devices is used for so long. */
const FRESH_MS = 5 * 60_000;
/** A device that had no key to start a session with is asked again after so long. */
export const CLAIM_AGAIN_MS = 60_000;
/** Users, or devices, in one request. */
const ASKED_MAX = 100;
/** Devices of one user. The rest of a longer list is ignored. */
const DEVICES_MAX = 64;

/**
 * What must be fetched before encrypting for all devices of these users: lists of devices first, then keys.
 * @param {Transaction} tx
 * @param {string[]} users
 * @returns {Promise<{ users: string[], keys: Address[] }>}
 */
export async function needs(tx, users) {
  const contacts = await Promise.all(users.map((user) => contactOf(tx, user)));
  const stale = contacts.filter((it) => it.isStale || !isWithin(tx, it.lookedAtMs ?? 0, FRESH_MS));
  const keys = contacts.flatMap(({ user, devices }) =>
    devices
      .filter((it) => isKnown(it) && (it.isBroken || it.sessions.length === 0))
      .filter((it) => !isWithin(tx, it.claimedAtMs, CLAIM_AGAIN_MS))
      .map((it) => ({ user, device: it.id })),
  );
  return { users: stale.slice(0, ASKED_MAX).map((it) => it.user), keys: keys.slice(0, ASKED_MAX) };
}

/**
 * Records the server's complete lists of these users' devices.
 * @param {Transaction} tx
 * @param {string[]} users
 * @param {DeviceKeys[]} listed
 */
export async function lookedAt(tx, users, listed) {
  const changed = [];
  for (const user of users) {
    const contact = await contactOf(tx, user);
    const named = listed.filter(
      (it) => isSameUser(it.user_id, user) && !isSameDevice({ user, device: it.device_id }, tx.me),
    );
    const current = named.slice(0, DEVICES_MAX).filter((it) => !isRemoved(contact, it.signing_key));
    const states = () => contact.devices.map((it) => `${it.id} ${it.state}`).join();
    const before = states();
    for (const keys of current) await meet(tx, contact, keys);
    for (const device of contact.devices.filter(isKnown)) {
      if (current.some((it) => it.device_id === device.id)) continue;
      Object.assign(device, { state: "gone", wasGone: true, told: 0 });
      await dropQueued(tx, contact, device.id);
    }
    contact.devices.sort((one, other) => (one.id < other.id ? -1 : 1));
    Object.assign(contact, { lookedAtMs: tx.nowMs, isStale: false });
    if (states() === before) continue;
    changed.push(user);
    addUser(await untoldUsers(tx), contact.user);
  }
  return afterChangesOf(tx, changed);
}

/**
 * @param {Transaction} tx
 * @param {import("./records.js").Contact} contact
 * @param {DeviceKeys} keys
 */
async function meet(
  tx,
  contact,
  { device_id: id, name: given, identity_key: identityKey, signing_key: signingKey, signature },
) {
  const name = typeof given === "string" ? given.slice(0, 256) : null;
  const absentAtMs = contact.lookedAtMs ?? tx.nowMs;
  const device = contact.devices.find((it) => it.id === id);
  if (device?.state === "refused") return;
  if (device) {
    if (device.state === "gone") device.absentAtMs = absentAtMs;
    device.name = name;
    device.state = device.identityKey === identityKey && device.signingKey === signingKey ? "known" : "refused";
    return;
  }
  const message = deviceMessage({ user: contact.user, device: id }, identityKey, signingKey);
  const isSound =
    (await tx.vodozemac.attempt("isIdentityKey", { key: identityKey })) &&
    (await tx.vodozemac.attempt("isSigned", { message, key: signingKey, signature }));
  contact.devices.push({
    ...{ id, name, identityKey, signingKey, seenAtMs: tx.nowMs, absentAtMs },
    state: isSound ? "known" : "refused",
    ...{ claimedAtMs: 0, isBroken: false, wasGone: false, sessions: [] },
    // A verified user's new device is written to at once, so that it knows whom to tell of a removal.
    told: contact.compared ? -1 : 0,
  });
}
