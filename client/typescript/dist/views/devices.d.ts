/**
 * The user's other devices with keys, the oldest first.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 * @returns {Promise<OtherDevice[]>}
 */
export function otherDevices(client: Client, encryption: KeysEncryption): Promise<OtherDevice[]>;
/**
 * The user's other devices with keys, the sign-ins without keys, and the recovery device. Offline, sign-ins are left
 * out.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 * @returns {Promise<OwnDevice[]>}
 */
export function ownDevices(client: Client, encryption: KeysEncryption): Promise<OwnDevice[]>;
/** @returns {Removal} */
export function removalOf({ signIn, refreshPasses }: OwnDevice): Removal;
/**
 * Signs out the other devices, and resolves with whether all their sign-ins have ended. That requires tokens with an
 * `iat` claim. Without it, only the known sign-ins end.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
export function signOutOthers(client: Client, encryption: KeysEncryption): Promise<boolean>;
/**
 * Ends a device's sign-in, and then removes all keys that were published with it. In the other order it could publish new ones.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 * @param {string | OwnDevice} which as it was listed: it may have left the list since, and still be signed in
 * @param {{ signsOutOthers?: boolean }} options
 * @param {(removed: DeviceRemoved) => void} announce
 */
export function removeDevice(client: Client, encryption: KeysEncryption, which: string | OwnDevice, { signsOutOthers }: {
    signsOutOthers?: boolean;
}, announce: (removed: DeviceRemoved) => void): Promise<void>;
/**
 * The notice above a chat in which these users have new devices. The user's own comes first.
 * @param {string} me
 * @param {string[]} userIds
 * @returns {{ hint: "ownNewDevice" | "newDevice" | "newDevices", userIds: string[] } | null}
 */
export function newDeviceNotice(me: string, userIds: string[]): {
    hint: "ownNewDevice" | "newDevice" | "newDevices";
    userIds: string[];
} | null;
/**
 * The members who cannot read a message and have a device that the user has not verified. Ask the user before *Send
 * again* sends them a copy.
 * @param {Pick<KeysEncryption["devices"], "of">} devices
 * @param {{ unreadableBy?: string[] }} message
 */
export function withUnverifiedDevices(devices: Pick<KeysEncryption["devices"], "of">, { unreadableBy }: {
    unreadableBy?: string[];
}): Promise<string[]>;
export type DeviceSignIn = {
    sign_in_id: string;
    current: boolean;
    refresh_passes: boolean;
};
/**
 * `keys`: a device that encrypts. `signIn`: one that is signed in without keys. `recovery`: whoever has the recovery key.
 */
export type OwnDevice = OtherDevice & {
    kind: "keys" | "signIn" | "recovery";
    signIn?: DeviceSignIn;
    refreshPasses?: boolean;
};
/**
 * What the dialog that removes a device says. With `offersOthers` it also offers to sign out all other devices, as the default.
 */
export type Removal = {
    hints: ("removeHint" | "removeUnknown" | "removeShared" | "refreshPasses")[];
    offersOthers: boolean;
};
export type DeviceRemoved = {
    deviceId: string | null;
    signInId: string | null;
    signedOutOthers: boolean;
    refreshPasses: boolean;
};
import type { Client } from "../index.js";
import type { KeysEncryption } from "./keys.js";
import type { OtherDevice } from "./keys.js";
