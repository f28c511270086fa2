// Decides which devices and users are verified, without relying on the server (ADR 38).
//
// A device of this user is verified if a chain of approvals leads to it from this device. A matching safety number
// proves only that one of the devices in it is the other user's. So a device of another user is verified if a chain
// leads to it from every device in that number.

import { internalUserId } from "tertulia-client";

import { isSameUser } from "../crypto/bytes.js";
import { isRecovery } from "../crypto/recovery.js";
import { SETTINGS } from "../storage/vault.js";
import {
  addUser,
  comparedUsers,
  contactOf,
  deviceOf,
  isKnown,
  isSameDevice,
  removeWhere,
  untoldUsers,
} from "./records.js";
import { isInDoubt } from "./recovery.js";
import { KEEPS_MAX, approvedBy, isRemoved, reach, removalsOf, signStatement } from "./statements.js";

/** @typedef {import("../crypto/numbers.js").Half} Half */
/** @typedef {import("./records.js").Changes} Changes */
/** @typedef {import("./records.js").Contact} Contact */
/** @typedef {import("./records.js").Transaction} Transaction */
/** @typedef {"unverified" | "verified" | "changed"} Verification */

export const policyOf = (/** @type {Transaction} */ tx) => tx.record(`${SETTINGS}policy`, { isVerifiedOnly: false });

const ownKey = (/** @type {Transaction} */ tx) => ({ id: tx.me.device, signingKey: tx.identity.signingKey });

const byId = (/** @type {{ id: string }} */ one, /** @type {{ id: string }} */ other) => (one.id < other.id ? -1 : 1);

/**
 * The signing keys that chains of approvals lead to.
 * @param {Transaction} tx
 * @param {Contact} contact
 */
function approvedKeys(tx, contact) {
  const roots = isSameUser(contact.user, tx.me.user)
    ? [ownKey(tx)]
    : contact.compared?.theirs.filter((it) => it.isCounted);
  const [first = [], ...others] = (roots ?? []).map((root) => reach(contact, root.signingKey));
  return new Set([...first].filter((key) => others.every((reached) => reached.has(key))));
}

/**
 * The ids of a user's current devices that are verified, except this one.
 * @param {Transaction} tx
 * @param {string} user
 */
export async function verifiedDevices(tx, user) {
  const contact = await contactOf(tx, user);
  const approved = approvedKeys(tx, contact);
  return contact.devices.filter((it) => isKnown(it) && !it.wasGone && approved.has(it.signingKey)).map((it) => it.id);
}

/**
 * @param {Transaction} tx
 * @param {import("./records.js").Address} address
 */
export async function isVerifiedDevice(tx, address) {
  return isSameDevice(address, tx.me) || (await verifiedDevices(tx, address.user)).includes(address.device);
}

/**
 * The ids of a user's devices that may be given keys, with the recovery device and without this one.
 * @param {Transaction} tx
 * @param {string} user
 */
export async function readers(tx, user) {
  const [contact, { isVerifiedOnly }] = [await contactOf(tx, user), await policyOf(tx)];
  const devices = isVerifiedOnly ? await verifiedDevices(tx, user) : contact.devices.filter(isKnown).map((it) => it.id);
  const { recovery } = contact;
  if (!recovery || !isKnown(recovery) || isRemoved(contact, recovery.identityKey)) return devices;
  const isOwn = isSameUser(user, tx.me.user);
  if (isOwn && (await isInDoubt(tx, recovery.id))) return devices;
  // It is in no safety number. So once a number was compared, it needs the approval of a device that gets keys itself.
  const isCompared = isOwn ? (await comparedUsers(tx)).length > 0 : contact.compared !== null;
  const isAccepted =
    isVerifiedOnly || (isOwn && isCompared)
      ? approvedKeys(tx, contact).has(recovery.identityKey)
      : !isCompared || isRecoveryApproved(tx, contact);
  return isAccepted ? [...devices, recovery.id] : devices;
}

/**
 * Whether a chain of approvals leads to the user's recovery device from a current or a compared device.
 * @param {Transaction} tx
 * @param {Contact} contact
 */
export function isRecoveryApproved(tx, contact) {
  const own = isSameUser(contact.user, tx.me.user) ? [ownKey(tx)] : [];
  const roots = [
    ...own,
    ...contact.devices.filter(isKnown),
    ...(contact.compared?.theirs.filter((it) => it.isCounted) ?? []),
  ];
  return roots.some((root) => reach(contact, root.signingKey).has(contact.recovery?.identityKey ?? ""));
}

/**
 * This user has a device that no safety number has shown. From now on an unchanged number is no proof.
 * @param {Transaction} tx
 * @param {string} user
 */
export async function doubtNumbers(tx, user) {
  for (const other of isSameUser(user, tx.me.user) ? await comparedUsers(tx) : [user]) {
    const { compared } = await contactOf(tx, other);
    if (compared?.covered) compared.covered = "";
  }
}

/**
 * What the safety number with another user covers now.
 * @param {Transaction} tx
 * @param {string} other
 * @returns {Promise<Half[]>}
 */
export async function userHalves(tx, other) {
  const halves = [];
  for (const user of [tx.me.user, other]) {
    const keys = (await contactOf(tx, user)).devices.filter(isKnown).map(({ id, signingKey }) => ({ id, signingKey }));
    if (isSameUser(user, tx.me.user)) keys.push(ownKey(tx));
    halves.push({ id: internalUserId(user), user, keys: keys.sort(byId) });
  }
  return halves.sort(byId).map(({ user, keys }) => ({ user, keys }));
}

/**
 * What the number of this device and another of its user covers; `null` if that one is not current.
 * @param {Transaction} tx
 * @param {string} id
 * @returns {Promise<Half[] | null>}
 */
export async function deviceHalves(tx, id) {
  const device = await deviceOf(tx, { user: tx.me.user, device: id });
  if (!device || !isKnown(device) || isRecovery(id)) return null;
  return [ownKey(tx), { id, signingKey: device.signingKey }]
    .sort(byId)
    .map((key) => ({ user: tx.me.user, keys: [key] }));
}

/** Equal texts mean equal numbers, which take long to compute. */
export const coveredBy = (/** @type {Half[]} */ halves) => JSON.stringify(halves.map((half) => half.keys));

/**
 * Records that the user has compared the current number with another user.
 * @param {Transaction} tx
 * @param {string} other
 */
export async function verify(tx, other) {
  const [own, theirs] = [await contactOf(tx, tx.me.user), await contactOf(tx, other)];
  const listed = (/** @type {Contact} */ { devices }) =>
    devices.map((it) => ({ id: it.id, signingKey: it.signingKey, isCounted: isKnown(it) }));
  theirs.compared = { own: listed(own), theirs: listed(theirs), covered: coveredBy(await userHalves(tx, other)) };
  // Writing to them makes them answer with their statements.
  for (const device of theirs.devices.filter(isKnown)) Object.assign(device, { wasGone: false, told: -1 });
  addUser(await comparedUsers(tx), theirs.user);
  addUser(await untoldUsers(tx), theirs.user);
}

/**
 * @param {Transaction} tx
 * @param {string} other
 */
export async function unverify(tx, other) {
  (await contactOf(tx, other)).compared = null;
  removeWhere(await comparedUsers(tx), (user) => isSameUser(user, other));
}

/**
 * @param {Transaction} tx
 * @param {string} other
 * @returns {Promise<Verification>}
 */
export async function verification(tx, other) {
  const contact = await contactOf(tx, other);
  if (!contact.compared) return contact.devices.some((it) => it.state === "refused") ? "changed" : "unverified";
  const isSame = contact.compared.covered === coveredBy(await userHalves(tx, other));
  return isSame || (await areChangesSigned(tx, contact)) ? "verified" : "changed";
}

/**
 * Whether verified devices have signed every change to both users' devices since their number was compared.
 * @param {Transaction} tx
 * @param {Contact} other
 */
async function areChangesSigned(tx, other) {
  const areSigned = (
    /** @type {Contact} */ contact,
    /** @type {import("./records.js").ComparedDevice[]} */ compared,
  ) => {
    const approved = approvedKeys(tx, contact);
    return contact.devices.every((device) => {
      const isCounted = compared.find((it) => it.id === device.id)?.isCounted;
      const isAccepted = isCounted === true || approved.has(device.signingKey);
      if (isKnown(device)) return isAccepted && !device.wasGone;
      if (isCounted === false) return true;
      return (
        device.state === "gone" &&
        isAccepted &&
        removalsOf(contact, device.signingKey).some((it) => approved.has(it.by))
      );
    });
  };
  const { compared } = other;
  return (
    compared !== null && areSigned(await contactOf(tx, tx.me.user), compared.own) && areSigned(other, compared.theirs)
  );
}

/**
 * Records which verifications a change of these users' devices has ended or restored.
 * @param {Transaction} tx
 * @param {string[]} users
 * @returns {Promise<Changes>}
 */
export async function afterChangesOf(tx, users) {
  const unverified = [];
  for (const user of users.length > 0 ? await comparedUsers(tx) : []) {
    const contact = await contactOf(tx, user);
    const { compared } = contact;
    if (compared?.covered === null) {
      if (await areChangesSigned(tx, contact)) compared.covered = coveredBy(await userHalves(tx, user));
    } else if (compared && (await verification(tx, user)) !== "verified") {
      compared.covered = null;
      unverified.push(user);
    }
  }
  return { users, unverified };
}

/**
 * Signs another device of this user, whose number the user has compared.
 * @param {Transaction} tx
 * @param {string} id
 */
export async function approve(tx, id) {
  const device = await deviceOf(tx, { user: tx.me.user, device: id });
  if (!device) return afterChangesOf(tx, []);
  device.wasGone = false;
  await signStatement(tx, device.signingKey);
  return afterChangesOf(tx, [tx.me.user]);
}

/**
 * Signs the permanent removal of another device of this user. An unknown device is ignored.
 * @param {Transaction} tx
 * @param {string} id
 */
export async function remove(tx, id) {
  const own = await contactOf(tx, tx.me.user);
  const device = own.devices.find((it) => it.id === id);
  if (!device) return afterChangesOf(tx, []);
  // An approval of a device that the server hides from this user must not survive.
  const isSeen = (/** @type {string} */ key) =>
    key === tx.identity.signingKey || own.devices.some((it) => it.signingKey === key) || isRemoved(own, key);
  await signStatement(tx, device.signingKey, approvedBy(own, device.signingKey).filter(isSeen).slice(0, KEEPS_MAX));
  return afterChangesOf(tx, [tx.me.user]);
}
