// Confirms who added members to a group, so that the server cannot forge it (ADR 38).
//
// A device records its own command before sending it. Once the event is in the log and the group is encrypted, it sends
// the event's digest to the members' devices. It confirms only events that add nobody else.

import { internalUserId } from "tertulia-client";

import {
  bigEndian,
  concat,
  digest,
  idBytes,
  isId,
  isSameUser,
  isUser,
  toBase64,
  userBytes,
  utf8,
} from "../crypto/bytes.js";
import { write } from "./olm.js";
import { contactOf, pushBounded, removeWhere } from "./records.js";
import { isVerifiedDevice } from "./trust.js";

/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("./records.js").Transaction} Transaction */
/** `digest` is that of its event, once it is known. @typedef {{ group: string, tempId: string, users: string[], atMs: number, digest?: string }} OwnAddition */
/** @typedef {{ digest: string, device: string, atMs: number }} Confirmation */
/**
 * The device that an event provably comes from. Unless it is verified, the server may have made the device up.
 * @typedef {{ device: string, isVerified: boolean, addedAtMs?: number }} Authorship
 */

/** Own commands that wait for their group to be encrypted. Above it the oldest stay unconfirmed. */
export const OWN_MAX = 256;
/** Confirmations kept per user who sent them. */
export const CONFIRMED_MAX = 2_000;

export const ownAdditions = (/** @type {Transaction} */ tx) =>
  tx.record("own-additions", /** @type {OwnAddition[]} */ ([]));

/**
 * @param {Transaction} tx
 * @param {string} user
 */
const confirmationsBy = (tx, user) =>
  tx.record(`additions/${internalUserId(user)}`, /** @type {Confirmation[]} */ ([]));

/** Covers the group, the event's id and position, its sender and whom it adds. `null` for an event that adds nobody. */
async function digestOf(/** @type {Event} */ { kind, conversation_id, id, seq, sender_id, members = [] }) {
  const users = members.map((member) => member.user_id);
  const isValid = [conversation_id, id].every(isId) && Number.isSafeInteger(seq) && [sender_id, ...users].every(isUser);
  if ((kind !== "created" && kind !== "joined") || !isValid) return null;
  const added = [...new Set(users.map(internalUserId))].sort().map(idBytes);
  const event = [idBytes(conversation_id), idBytes(id), bigEndian(seq, 8), userBytes(sender_id)];
  return toBase64(await digest("SHA-256", concat([utf8(`tertulia/addition/v1${kind[0]}`), ...event, ...added])));
}

/**
 * Records a command of the user's before it is sent.
 * @param {Transaction} tx
 * @param {OwnAddition} addition
 */
export async function noteOwnAddition(tx, addition) {
  const own = await ownAdditions(tx);
  if (!own.some((it) => it.tempId === addition.tempId)) pushBounded(own, addition, OWN_MAX);
}

/**
 * Matches the recorded commands with their events. Resolves with those that can be confirmed.
 * @param {Transaction} tx
 * @param {(addition: OwnAddition) => Event | undefined} eventOf
 */
export async function confirmable(tx, eventOf) {
  const own = await ownAdditions(tx);
  for (const addition of own.filter((it) => !it.digest)) {
    const event = eventOf(addition);
    if (!event) continue;
    const meant = [...addition.users, tx.me.user];
    const isMeant = event.members?.every((member) => meant.some((user) => isSameUser(member.user_id, user)));
    const digest = isMeant && event.conversation_id === addition.group && (await digestOf(event));
    if (digest) addition.digest = digest;
    else removeWhere(own, (it) => it === addition);
  }
  return own.filter((it) => it.digest);
}

/**
 * Queues the confirmation of an own addition for these members' devices.
 * @param {Transaction} tx
 * @param {string} tempId
 * @param {string[]} members
 */
export async function confirm(tx, tempId, members) {
  const own = await ownAdditions(tx);
  const addition = own.find((it) => it.tempId === tempId);
  if (!addition?.digest) return;
  removeWhere(own, (it) => it === addition);
  const { group, digest, atMs } = addition;
  await keepConfirmation(tx, tx.me.user, { digest, device: tx.me.device, atMs });
  for (const user of members) {
    for (const { id } of (await contactOf(tx, user)).devices) {
      await write(tx, { user, device: id }, { type: "added", conversation_id: group, digest, at_ms: atMs });
    }
  }
}

/**
 * @param {Transaction} tx
 * @param {string} user
 * @param {Confirmation} confirmation
 */
export async function keepConfirmation(tx, user, confirmation) {
  const held = await confirmationsBy(tx, user);
  if (held.some((it) => it.digest === confirmation.digest && it.device === confirmation.device)) return;
  pushBounded(held, confirmation, CONFIRMED_MAX);
}

/**
 * `null` means that there is only the server's word for who created the group or added the members.
 * @param {Transaction} tx
 * @param {Event} event
 * @returns {Promise<Authorship | null>}
 */
export async function adderOf(tx, event) {
  const digest = await digestOf(event);
  let found = null;
  for (const { device, atMs } of digest
    ? (await confirmationsBy(tx, event.sender_id)).filter((it) => it.digest === digest)
    : []) {
    found = { device, isVerified: await isVerifiedDevice(tx, { user: event.sender_id, device }), addedAtMs: atMs };
    if (found.isVerified) break;
  }
  return found;
}
