// Removes a user from the device. A marker is stored first and removed last, so the next `open` finishes an interrupted
// wipe.

import { abortController } from "../environment.js";
import { StorageError } from "../errors.js";
import { userKey } from "../model/ids.js";
import { deadline } from "./timers.js";

/** @typedef {import("./core.js").Core} Core */

/** The marker's key has another form than the user's other keys, so that `Store.wipe` leaves it. */
const markOf = (/** @type {Core} */ core) => `tertulia.wiping-${userKey(core.userId)}`;

export async function isWipeUnfinished(/** @type {Core} */ core) {
  return (await core.store.get(markOf(core)).catch(() => null)) === "1";
}

async function begin(/** @type {Core} */ core) {
  core.isWiped = true;
  core.connection.stop();
  core.background.leave();
  core.disappearing.rest();
  await core.store.set(markOf(core), "1");
}

/**
 * @param {Core} core
 * @param {{ wipe?: () => unknown }} [encryption]
 */
export async function wipe(core, encryption = core.encryption) {
  core.rest.isClosed = true;
  await begin(core);
  for (const conversation of core.conversations.all) {
    conversation.reset();
    core.conversations.forget(conversation.id);
  }
  core.shown = null;
  core.user = { user_id: core.userId };
  core.stoppedBy = "signed_out";
  core.inbox.unreadTotal = 0;
  core.streams.clear();
  core.rooms?.end("signed_out");

  // If one part fails, the others must still be wiped.
  const errors = [];
  for (const part of [
    encryption,
    core.names,
    core.outbox,
    core.files,
    core.push,
    core.cache,
    ...new Set(core.stores),
  ]) {
    try {
      await part?.wipe?.(userKey(core.userId));
    } catch (error) {
      errors.push(error);
    }
  }
  core.changed();
  if (errors.length > 0 || !(await core.store.remove(markOf(core))))
    throw new StorageError("wipe", errors[0] ?? "not finished");
}

/**
 * Resolves with the work's result, or with `fallback` if it fails or takes longer.
 * @template T
 * @param {number} timeoutMs
 * @param {Promise<T>} work
 * @param {T} fallback
 */
export async function within(timeoutMs, work, fallback) {
  let cancel = () => {};
  /** @type {Promise<T>} */
  const late = new Promise((resolve) => (cancel = deadline(timeoutMs, () => resolve(fallback))));
  return Promise.race([work.catch(() => fallback), late]).finally(cancel);
}

/** Finishes the key backup, signs out over REST, which also works in the background, and then wipes. */
export async function signOutAndWipe(/** @type {Core} */ core, /** @type {number} */ timeoutMs) {
  await begin(core);
  const backingUp = core.encryption?.finishBackup?.({ isSigningOut: true });
  const isBackupUnfinished = backingUp !== undefined && (await within(timeoutMs, backingUp, 1)) > 0;
  const abort = abortController();
  const signal = /** @type {import("./rest.js").Cancellation | undefined} */ (abort?.signal);
  const remove = (/** @type {string} */ path, /** @type {string | null | undefined} */ id) =>
    !id ||
    core.rest.request("DELETE", path + id, undefined, signal).then(
      () => true,
      (error) => error.code === "not_found",
    );
  const signOut = async () => {
    await core.push?.settled();
    // A registration that was made with an earlier token may outlast the sign-in.
    const removed = await Promise.all([
      remove("/v1/devices/", core.push?.deviceId),
      remove("/v1/keys/devices/", core.encryption?.deviceId),
    ]);
    await core.rest.request("POST", "/v1/session/sign_out", { scope: "this" }, signal);
    return removed.every(Boolean);
  };
  const serverKnows = await within(timeoutMs, signOut(), false);
  abort?.abort();
  await wipe(core);
  return { serverKnows, ...(isBackupUnfinished && { isBackupUnfinished }) };
}
