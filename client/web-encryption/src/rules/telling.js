// Passes the statements about this user's devices to the devices that lack them.

import { isSameUser } from "../crypto/bytes.js";
import { CLAIM_AGAIN_MS } from "./devices.js";
import { write } from "./olm.js";
import { contactOf, isKnown, isWithin, removeWhere, untoldUsers } from "./records.js";
import { oneLetterOf } from "./statements.js";

/** @typedef {import("./records.js").Transaction} Transaction */

/** Users who are written to in one turn. */
const USERS_MAX = 50;

/** Users with a device that should be sent statements now. Prepare their sessions, then call `tell`. */
export async function toBeTold(/** @type {Transaction} */ tx) {
  const { statements } = await contactOf(tx, tx.me.user);
  const untold = await untoldUsers(tx);
  const [due, done] = [/** @type {string[]} */ ([]), new Set()];
  for (const user of untold) {
    const { devices, compared } = await contactOf(tx, user);
    // Sessions are started for this only with the devices of this user and of verified ones.
    const isClose = compared !== null || isSameUser(user, tx.me.user);
    const behind = devices.filter(
      (it) => isKnown(it) && it.told < statements.length && (isClose || it.sessions.length > 0),
    );
    if (behind.length === 0) done.add(user);
    if (behind.some((it) => it.sessions.length > 0 || !isWithin(tx, it.claimedAtMs, CLAIM_AGAIN_MS))) due.push(user);
  }
  removeWhere(untold, (user) => done.has(user));
  return due.slice(0, USERS_MAX);
}

/**
 * Queues one letter for each device of these users that lacks statements. Resolves with whether there was any.
 * @param {Transaction} tx
 * @param {string[]} users
 */
export async function tell(tx, users) {
  const { statements } = await contactOf(tx, tx.me.user);
  let isQueued = false;
  for (const user of users) {
    for (const device of (await contactOf(tx, user)).devices.filter((it) => it.told < statements.length)) {
      const from = Math.max(0, device.told);
      const letter = oneLetterOf(statements.slice(from));
      if (!(await write(tx, { user, device: device.id }, { type: "statements" }, { statements: letter }))) continue;
      device.told = from + letter.length;
      isQueued = true;
    }
  }
  return isQueued;
}
