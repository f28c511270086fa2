// Users' devices. A device is trusted on first use; if its keys change, it is refused from then on.

import { internalUserId } from "tertulia-client";

import { isSameUser } from "../crypto/bytes.js";
import { isRecovery } from "../crypto/recovery.js";
import { deviceMessage } from "./account.js";
import { addUser, contactOf, isKnown, isSameDevice, isWithin, untoldUsers, withRecovery } from "./records.js";
import { dropQueued, endSessionsOf, isRemoved } from "./statements.js";
import { afterChangesOf, doubtNumbers } from "./trust.js";

/** @typedef {import("./records.js").Address} Address */
/** @typedef {import("./records.js").Contact} Contact */
/** @typedef {import("./records.js").Device} Device */
/** @typedef {import("./records.js").Transaction} Transaction */
/**
 * An item of `POST /v1/keys/query`.
 * @typedef {{ user_id: string, device_id: string, name?: unknown, identity_key: string, signing_key: string,
 *   signature: string, closed_recovery_id?: unknown }} DeviceKeys
 */
/**
 * An item of `POST /v1/keys/device-ids`.
 * @typedef {{ user_id: string, device_ids: string[], closed_recovery_id?: unknown }} DeviceIds
 */

/** The server's list of a user's devices is used for so long. */
export const FRESH_MS = 5 * 60_000;
/** In a conversation of at most so many members, the lists are fetched for each message. Otherwise only their ids are. */
export const SMALL_MEMBERS_MAX = 20;
/** A device that had no key to start a session with is asked again after so long. */
export const CLAIM_AGAIN_MS = 60_000;
/** Users, or devices, in one request. */
const ASKED_MAX = 100;
/** Devices of one user. The rest of a longer list is ignored. */
export const DEVICES_MAX = 64;
/** Devices of one user that are known only from their letters. */
export const NEVER_LISTED_MAX = 256;

/**
 * What must be fetched before encrypting for all devices of these users: lists of devices first, then keys.
 * @param {Transaction} tx
 * @param {string[]} users
 * @param {number} [sinceMs] lists from before then are stale: in a large conversation only those without a device
 * @returns {Promise<{ users: string[], keys: Address[] }>}
 */
export async function needs(tx, users, sinceMs = 0) {
  const contacts = await Promise.all(users.map((user) => contactOf(tx, user)));
  const mustBeNew = (/** @type {Contact} */ it) => users.length <= SMALL_MEMBERS_MAX || !withRecovery(it).some(isKnown);
  const stale = contacts.filter(
    (it) =>
      it.isStale || !isWithin(tx, it.lookedAtMs ?? 0, FRESH_MS) || ((it.lookedAtMs ?? 0) < sinceMs && mustBeNew(it)),
  );
  const keys = contacts.flatMap((contact) =>
    withRecovery(contact)
      .filter((it) => isKnown(it) && (it.isBroken || it.sessions.length === 0))
      .filter((it) => !isWithin(tx, it.claimedAtMs, CLAIM_AGAIN_MS))
      .map((it) => ({ user: contact.user, device: it.id })),
  );
  return { users: stale.slice(0, ASKED_MAX).map((it) => it.user), keys: keys.slice(0, ASKED_MAX) };
}

/**
 * Marks as stale each of these users' lists that differs from what the server lists now.
 * @param {Transaction} tx
 * @param {string[]} users
 * @param {DeviceIds[]} listed
 */
export async function expireChanged(tx, users, listed) {
  const byUser = new Map(listed.map((it) => [internalUserId(it.user_id), it]));
  for (const contact of await Promise.all(users.map((user) => contactOf(tx, user)))) {
    const { user } = contact;
    const item = byUser.get(internalUserId(user));
    const ids = (item?.device_ids ?? []).filter((device) => !isSameDevice({ user, device }, tx.me));
    const known = withRecovery(contact).filter(isKnown);
    if (known.length !== ids.length || !known.every((it) => ids.includes(it.id))) contact.isStale = true;
    if (closedRecoveryIn(item) !== contact.closedRecovery) contact.isStale = true;
  }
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
    const current = named
      .slice(0, DEVICES_MAX)
      .filter((it) => !isRecovery(it.device_id) && !isRemoved(contact, it.signing_key));
    const states = () =>
      withRecovery(contact)
        .map((it) => `${it.id} ${it.state}`)
        .join();
    const before = states();
    for (const keys of current) await meet(tx, contact, keys);
    await meetRecovery(
      tx,
      contact,
      named.find((it) => isRecovery(it.device_id)),
    );
    for (const device of contact.devices.filter(isKnown)) {
      if (current.some((it) => it.device_id === device.id)) continue;
      Object.assign(device, { state: "gone", wasGone: true, told: 0 });
      await dropQueued(tx, contact, device.id);
    }
    await noteClosedRecovery(tx, contact, closedRecoveryIn(listed.find((it) => isSameUser(it.user_id, user))));
    contact.devices.sort(byId);
    Object.assign(contact, { lookedAtMs: tx.nowMs, isStale: false });
    if (states() === before) continue;
    changed.push(user);
    addUser(await untoldUsers(tx), contact.user);
  }
  return afterChangesOf(tx, changed);
}

/**
 * @param {Transaction} tx
 * @param {Contact} contact
 * @param {DeviceKeys} keys
 */
async function meet(tx, contact, keys) {
  const device = contact.devices.find((it) => it.id === keys.device_id);
  if (!device) return void contact.devices.push(await newDevice(tx, contact, keys));
  if (device.state === "refused") return;
  if (device.state === "gone") device.absentAtMs = contact.lookedAtMs ?? tx.nowMs;
  device.name = nameIn(keys);
  device.state = hasKeys(device, keys) ? "known" : "refused";
}

/**
 * A user has one recovery device at a time, and nothing is kept of an earlier one.
 * @param {Transaction} tx
 * @param {Contact} contact
 * @param {DeviceKeys | undefined} keys
 */
async function meetRecovery(tx, contact, keys) {
  const held = contact.recovery;
  if (held && held.id === keys?.device_id) {
    if (!hasKeys(held, keys)) held.state = "refused";
    return;
  }
  if (held) await dropQueued(tx, contact, held.id);
  contact.recovery = keys && (await newDevice(tx, contact, keys));
}

/**
 * A change ends the sessions that the user has. Between two lists, they may have set up recovery, restored those sessions on a
 * new device, and removed that one.
 * @param {Transaction} tx
 * @param {Contact} contact
 * @param {string | undefined} id
 */
async function noteClosedRecovery(tx, contact, id) {
  if (id === contact.closedRecovery) return;
  contact.closedRecovery = id;
  await endSessionsOf(tx, contact.user);
}

/**
 * Records a device that has written to this one and is not listed, as after its sign-out. It is gone from the start, so it
 * gets nothing and is not verified. Resolves with `null` if it has not signed its keys, or another device has removed it.
 * @param {Transaction} tx
 * @param {DeviceKeys} keys
 */
export async function meetUnlisted(tx, keys) {
  const contact = await contactOf(tx, keys.user_id);
  const isFull = contact.devices.filter((it) => it.wasNeverListed).length >= NEVER_LISTED_MAX;
  const device = isFull || isRemoved(contact, keys.signing_key) ? null : await newDevice(tx, contact, keys);
  if (!device || !isKnown(device)) return null;
  Object.assign(device, { state: "gone", wasGone: true, wasNeverListed: true, told: 0 });
  contact.devices.push(device);
  contact.devices.sort(byId);
  await doubtNumbers(tx, keys.user_id);
  return device;
}

const byId = (/** @type {Device} */ one, /** @type {Device} */ other) => (one.id < other.id ? -1 : 1);

const closedRecoveryIn = (/** @type {DeviceKeys | DeviceIds | undefined} */ item) =>
  typeof item?.closed_recovery_id === "string" ? item.closed_recovery_id.slice(0, 26) : undefined;

const nameIn = (/** @type {DeviceKeys} */ { name }) => (typeof name === "string" ? name.slice(0, 256) : null);

/**
 * @param {Device} device
 * @param {DeviceKeys} keys
 */
const hasKeys = (device, keys) => device.identityKey === keys.identity_key && device.signingKey === keys.signing_key;

/**
 * @param {Transaction} tx
 * @param {Contact} contact
 * @param {DeviceKeys} keys
 * @returns {Promise<Device>}
 */
async function newDevice(tx, contact, keys) {
  const { device_id: id, identity_key: identityKey, signing_key: signingKey, signature } = keys;
  const message = deviceMessage({ user: contact.user, device: id }, identityKey, signingKey);
  const isSound =
    (await tx.vodozemac.attempt("isIdentityKey", { key: identityKey })) &&
    (await tx.vodozemac.attempt("isSigned", { message, key: signingKey, signature }));
  return {
    ...{
      id,
      name: nameIn(keys),
      identityKey,
      signingKey,
      seenAtMs: tx.nowMs,
      absentAtMs: contact.lookedAtMs ?? tx.nowMs,
    },
    state: isSound ? "known" : "refused",
    ...{ claimedAtMs: 0, isBroken: false, wasGone: false, sessions: [] },
    // A verified user's new device is written to at once, so that it knows whom to tell of a removal.
    told: contact.compared ? -1 : 0,
  };
}
