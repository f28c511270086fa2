// What an app asks about devices: listing, verifying, approving and removing them.

import { isSameUser } from "./crypto/bytes.js";
import { isSameNumber, safetyNumber } from "./crypto/numbers.js";
import { codeOf, refused } from "./errors.js";
import { contactOf, isKnown, withRecovery } from "./rules/records.js";
import { isRemoved } from "./rules/statements.js";
import * as trust from "./rules/trust.js";

/** @typedef {import("./crypto/numbers.js").Half} Half */
/** @typedef {import("./rules/records.js").Transaction} Transaction */
/** @typedef {import("tertulia-client").UserId} UserId */
/**
 * `refused`: its keys changed, or it did not sign them. `gone`: it was removed, or the server no longer lists it.
 * @typedef {{ id: string, name: string | null, signingKey: string, state: "known" | "gone" | "refused",
 *   isVerified: boolean, seenAtMs: number }} KnownDevice
 */
/** @typedef {{ sign_in_id: string, current: boolean, refresh_passes: boolean }} DeviceSignIn */

export class Devices {
  #vault;
  #parts;

  /**
   * @param {import("./storage/vault.js").Vault} vault
   * @param {() => import("./client/parts.js").Parts} parts
   */
  constructor(vault, parts) {
    this.#vault = vault;
    this.#parts = parts;
  }

  /**
   * A user's devices, except this one. It asks the server if there is a connection.
   * @returns {Promise<KnownDevice[]>}
   */
  async of(/** @type {UserId} */ userId) {
    const user = String(userId);
    await this.#look(user);
    return this.#vault.transact(async (tx) => {
      const verified = await trust.verifiedDevices(tx, user);
      const contact = await contactOf(tx, user);
      return contact.devices.map(({ id, name, signingKey, state: held, seenAtMs }) => {
        // A refused device stays so in the record, and could otherwise never leave the list.
        const state = isRemoved(contact, signingKey) ? "gone" : held;
        return { id, name, signingKey, state, seenAtMs, isVerified: verified.includes(id) };
      });
    });
  }

  /**
   * The sign-ins of this user's devices, by the devices' ids, as far as the server knows them. It needs a connection.
   * @returns {Promise<Map<string, DeviceSignIn>>}
   */
  async signIns() {
    const devices = await this.#parts().shared.server.ownDevices();
    return new Map(devices.flatMap(({ device_id: id, sign_in: signIn }) => (signIn ? [[id, signIn]] : [])));
  }

  /** This user's recovery device, as the server last listed it. Whoever has its secret can read. */
  recovery() {
    return this.#vault.transact(async (tx) => {
      const { recovery } = await contactOf(tx, tx.me.user);
      return recovery ? { id: recovery.id, seenAtMs: recovery.seenAtMs } : null;
    });
  }

  /**
   * Those of these users who have an unverified device that came after their first ones, and after `acknowledge`. A recovery
   * device counts unless one of their devices has approved it. It does not ask the server.
   */
  withNewDevices(/** @type {UserId[]} */ userIds) {
    return this.#vault.transact(async (tx) => {
      const users = [];
      for (const user of userIds.map(String)) {
        const contact = await contactOf(tx, user);
        // The user's own first device is this one, so any that an earlier list lacked is new.
        const since = isSameUser(user, tx.me.user) ? "absentAtMs" : "seenAtMs";
        const sinceMs = contact.acknowledgedAtMs ?? Math.min(...withRecovery(contact).map((it) => it[since]));
        const isApproved = trust.isRecoveryApproved(tx, contact);
        const devices = isApproved ? contact.devices : withRecovery(contact);
        const later = devices.filter((it) => (isKnown(it) || it.wasNeverListed) && it.seenAtMs > sinceMs);
        const verified = later.length > 0 ? await trust.verifiedDevices(tx, user) : [];
        if (later.some((it) => !verified.includes(it.id))) users.push(user);
      }
      return users;
    });
  }

  /** Notes that the user has seen these users' new devices. */
  acknowledge(/** @type {UserId[]} */ userIds) {
    return this.#vault.transact(async (tx) => {
      for (const user of userIds.map(String)) {
        const contact = await contactOf(tx, user);
        contact.acknowledgedAtMs = Math.max(0, ...withRecovery(contact).map((it) => it.seenAtMs));
      }
    });
  }

  /** The 60 digits that this user and the other one both see, unless the server shows them different devices. */
  async safetyNumber(/** @type {UserId} */ userId) {
    await this.#look(String(userId));
    return safetyNumber(await this.#vault.transact((tx) => trust.userHalves(tx, String(userId))));
  }

  /**
   * Marks another user as verified. Rejects with `mismatch` unless the number is the current one.
   * @param {UserId} userId
   * @param {string} number
   */
  async verify(userId, number) {
    const user = String(userId);
    if (isSameUser(user, this.#vault.me.user))
      throw new TypeError("cannot verify yourself: approve your other devices instead");
    await this.#ifSame(
      number,
      (tx) => trust.userHalves(tx, user),
      (tx) => trust.verify(tx, user),
    );
  }

  unverify(/** @type {UserId} */ userId) {
    return this.#vault.transact((tx) => trust.unverify(tx, String(userId)));
  }

  verification(/** @type {UserId} */ userId) {
    return this.#vault.transact((tx) => trust.verification(tx, String(userId)));
  }

  /** The 60 digits that this device and another one of the same user both show. */
  async deviceNumber(/** @type {string} */ deviceId) {
    await this.#look(this.#vault.me.user);
    const halves = await this.#vault.transact((tx) => trust.deviceHalves(tx, deviceId));
    if (!halves) throw refused("not_found", "the user has no such device");
    return safetyNumber(halves);
  }

  /**
   * Signs another device of this user, given the number that it shows. Do it on both devices.
   * @param {string} deviceId
   * @param {string} number
   */
  async approve(deviceId, number) {
    const changes = await this.#ifSame(
      number,
      (tx) => trust.deviceHalves(tx, deviceId),
      (tx) => trust.approve(tx, deviceId),
    );
    this.#parts().shared.notices.announce(changes);
  }

  /**
   * Removes a device of this user for good. If it is this one, its keys are erased. It needs a connection. For a lost or
   * stolen device, call the encryption's `pauseBackup` first.
   */
  async forget(/** @type {string} */ deviceId) {
    const { chores, shared } = this.#parts();
    const { notices, server } = shared;
    const { device } = this.#vault.me;
    if (deviceId === device) {
      await server.remove(device).catch((error) => {
        if (codeOf(error) !== "not_found") throw error;
      });
      notices.isRemoved = true;
      await this.#vault.erase();
      return notices.announce({ isErased: true });
    }
    await this.#parts().fetchBeforeRemoval();
    // Signed first, so that it holds even if the server refuses or only pretends.
    notices.announce(await this.#vault.transact((tx) => trust.remove(tx, deviceId)));
    // There may also be room for this device now.
    await server.remove(deviceId).finally(() => chores.fetch());
  }

  /** Sets whether only verified devices are given keys. The setting is stored. */
  setVerifiedOnly(/** @type {boolean} */ isOn) {
    return this.#vault.transact(async (tx) => void ((await trust.policyOf(tx)).isVerifiedOnly = isOn));
  }

  isVerifiedOnly() {
    return this.#vault.transact(async (tx) => (await trust.policyOf(tx)).isVerifiedOnly);
  }

  /** Fetches the devices of this user and another, if there is a connection. */
  async #look(/** @type {string} */ user) {
    const { chores, shared } = this.#parts();
    if (shared.client.state !== "online") return;
    // A device that cannot be published must still list the others, to remove one.
    await shared.exchange.publish().catch(() => {});
    await shared.exchange.look([...new Set([this.#vault.me.user, user])]);
    chores.wake();
  }

  /**
   * Acts only if the number is that of the devices which are stored at that moment. It is computed outside the lock.
   * @template T
   * @param {string} number
   * @param {(tx: Transaction) => Promise<Half[] | null>} halvesOf
   * @param {(tx: Transaction) => Promise<T>} act
   */
  async #ifSame(number, halvesOf, act) {
    const halves = await this.#vault.transact(halvesOf);
    const isSame = halves !== null && isSameNumber(await safetyNumber(halves), number);
    const result = await this.#vault.transact(async (tx) => {
      const now = await halvesOf(tx);
      if (!isSame || !now || trust.coveredBy(now) !== trust.coveredBy(halves))
        throw refused("mismatch", "the safety numbers do not match");
      return act(tx);
    });
    this.#parts().chores.wake();
    return result;
  }
}
