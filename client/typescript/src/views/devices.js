// The user's list of devices, what removing one does, and the notices of new ones. A text is named by its key in the
// section `encryption`.

import { asError } from "../errors.js";
import { timeOfUlid } from "../model/ids.js";
import { withoutControls } from "../text/index.js";

/** @import { Client } from "../index.js" */
/** @import { KeysEncryption, OtherDevice } from "./keys.js" */
/** @typedef {{ sign_in_id: string, current: boolean, refresh_passes: boolean }} DeviceSignIn */
/**
 * `keys`: a device that encrypts. `signIn`: one that is signed in without keys. `recovery`: whoever has the recovery key.
 * @typedef {OtherDevice & { kind: "keys" | "signIn" | "recovery", signIn?: DeviceSignIn, refreshPasses?: boolean }} OwnDevice
 */
/**
 * What the dialog that removes a device says. With `offersOthers` it also offers to sign out all other devices, as the default.
 * @typedef {{ hints: ("removeHint" | "removeUnknown" | "removeShared" | "refreshPasses")[], offersOthers: boolean }} Removal
 */
/** @typedef {{ deviceId: string | null, signInId: string | null, signedOutOthers: boolean, refreshPasses: boolean }} DeviceRemoved */

const DAY_MS = 86_400_000;

/**
 * The user's other devices with keys, the oldest first.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 * @returns {Promise<OtherDevice[]>}
 */
export async function otherDevices(client, encryption) {
  const listed = (await encryption.devices.of(client.userId)).filter((it) => it.state !== "gone");
  return listed
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map((device) => {
      const setUpAtMs = timeOfUlid(device.id);
      const isOlder = setUpAtMs < device.seenAtMs - DAY_MS;
      return { ...device, name: withoutControls(device.name ?? ""), ...(isOlder && { setUpAtMs }) };
    });
}

/**
 * The user's other devices with keys, the sign-ins without keys, and the recovery device. Offline, sign-ins are left
 * out.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 * @returns {Promise<OwnDevice[]>}
 */
export async function ownDevices(client, encryption) {
  const withKeys = await otherDevices(client, encryption);
  const signIns = client.state === "online" ? await encryption.devices.signIns?.() : undefined;
  const sessions = signIns?.size ? await client.sessions() : [];
  const refreshPasses = [...(signIns?.values() ?? [])].some((it) => it.current && it.refresh_passes);
  /** @type {OwnDevice[]} */
  const devices = withKeys.map((it) => {
    const signIn = signIns?.get(it.id);
    return { ...it, kind: "keys", signIn, refreshPasses: signIn?.refresh_passes ?? refreshPasses };
  });
  const bare = /** @type {const} */ ({ name: "", state: "known", isVerified: false });
  for (const { sign_in_id: id, current, platform, since_ms: seenAtMs } of sessions) {
    if (current || devices.some((it) => it.signIn?.sign_in_id === id)) continue;
    const signIn = { sign_in_id: id, current, refresh_passes: refreshPasses };
    devices.push({
      ...bare,
      kind: "signIn",
      id,
      name: withoutControls(platform ?? ""),
      seenAtMs,
      signIn,
      refreshPasses,
    });
  }
  const recovery = await encryption.devices.recovery?.();
  return recovery ? [...devices, { ...bare, ...recovery, kind: "recovery" }] : devices;
}

/** @returns {Removal} */
export function removalOf(/** @type {OwnDevice} */ { signIn, refreshPasses }) {
  if (signIn?.current) return { hints: ["removeShared"], offersOthers: false };
  if (refreshPasses) return { hints: ["removeUnknown", "refreshPasses"], offersOthers: true };
  return signIn ? { hints: ["removeHint"], offersOthers: false } : { hints: ["removeUnknown"], offersOthers: true };
}

/**
 * Signs out the other devices, and resolves with whether all their sign-ins have ended. That requires tokens with an
 * `iat` claim. Without it, only the known sign-ins end.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
export async function signOutOthers(client, encryption) {
  try {
    await client.signOut("others");
    return true;
  } catch (error) {
    if (asError(error).code !== "forbidden") throw error;
  }
  const known = [...(await client.sessions()), ...((await encryption.devices.signIns?.())?.values() ?? [])];
  for (const id of new Set(known.filter((it) => !it.current).map((it) => it.sign_in_id)))
    await client.request("session:sign_out", { sign_in_id: id });
  return false;
}

/**
 * Ends a device's sign-in, and then removes all keys that were published with it. In the other order it could publish new ones.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 * @param {string | OwnDevice} which as it was listed: it may have left the list since, and still be signed in
 * @param {{ signsOutOthers?: boolean }} options
 * @param {(removed: DeviceRemoved) => void} announce
 */
export async function removeDevice(client, encryption, which, { signsOutOthers = false }, announce) {
  const { id, listed } = typeof which === "string" ? { id: which } : { id: which.id, listed: which };
  const device = (await ownDevices(client, encryption)).find((it) => it.id === id) ?? listed;
  const signInId = device?.signIn?.current === false ? device.signIn.sign_in_id : null;
  if (signInId) await client.request("session:sign_out", { sign_in_id: signInId });
  const signedOutOthers = signsOutOthers && (await signOutOthers(client, encryption));
  const deviceId = device?.kind === "signIn" ? null : id;
  const ids = new Set(deviceId ? [deviceId] : []);
  for (const [other, signIn] of (signInId && (await encryption.devices.signIns?.())) || [])
    if (signIn.sign_in_id === signInId && other !== encryption.deviceId) ids.add(other);
  // A sign-in without keys may have the backup's key too: a thief can withdraw a device's keys.
  let isPausePending = false;
  try {
    await encryption.pauseBackup?.();
  } catch (error) {
    // If the pause is signed and only the server lacks it, the keys are removed first.
    if (!(await encryption.isBackupPaused?.())) throw error;
    isPausePending = true;
  }
  for (const it of ids) await encryption.devices.forget(it);
  announce({ deviceId, signInId, signedOutOthers, refreshPasses: device?.refreshPasses ?? false });
  if (isPausePending) await encryption.pauseBackup?.();
}

/**
 * The notice above a chat in which these users have new devices. The user's own comes first.
 * @param {string} me
 * @param {string[]} userIds
 * @returns {{ hint: "ownNewDevice" | "newDevice" | "newDevices", userIds: string[] } | null}
 */
export function newDeviceNotice(me, userIds) {
  if (userIds.includes(me)) return { hint: "ownNewDevice", userIds: [me] };
  return userIds.length === 0 ? null : { hint: userIds.length > 1 ? "newDevices" : "newDevice", userIds };
}

/**
 * The members who cannot read a message and have a device that the user has not verified. Ask the user before *Send
 * again* sends them a copy.
 * @param {Pick<KeysEncryption["devices"], "of">} devices
 * @param {{ unreadableBy?: string[] }} message
 */
export async function withUnverifiedDevices(devices, { unreadableBy = [] }) {
  const lists = await Promise.all(unreadableBy.map((user) => devices.of(user)));
  return unreadableBy.filter((_, place) => lists[place].some((it) => it.state === "known" && !it.isVerified));
}
