// This device's keys: whether the server accepts them, and whether they are backed up.

import { asError, failure } from "../errors.js";
import * as devices from "./devices.js";
import { isSecretSupplied } from "./recovery.js";
import { select } from "./view.js";

/** @import { Client } from "../index.js" */
/** @import { RecoveryAction, RecoveryState } from "./recovery.js" */
/** @typedef {{ id: string, name: string | null, state: "known" | "gone" | "refused", isVerified: boolean, seenAtMs: number }} ListedDevice */
/**
 * Another device of the user. `setUpAtMs` is what the device claims, and is there only if that was well before it was first seen.
 * @typedef {ListedDevice & { name: string, setUpAtMs?: number }} OtherDevice
 */
/**
 * The calls of `tertulia-web-encryption` that the view needs.
 * @typedef {{
 *   hasSuppliedSecret: boolean,
 *   hasWrongSecret?: boolean,
 *   hasBackup(): Promise<boolean>,
 *   hasRecoveryKey(): Promise<boolean>,
 *   notInBackup(): Promise<number | null>,
 *   finishBackup?(): Promise<number>,
 *   pauseBackup?(): Promise<unknown>,
 *   isBackupPaused?(): Promise<boolean>,
 *   createBackup(): Promise<string>,
 *   createRecoveryKey?(): Promise<string>,
 *   unconfirmedRecoveryKey?(): Promise<string | null>,
 *   confirmRecoveryKey?(key: string): Promise<unknown>,
 *   restoreBackup(recoveryKey: string): Promise<unknown>,
 *   replaceSuppliedSecret(): Promise<boolean>,
 *   backupReplacement?(): Promise<Keys["replacement"]>,
 *   acceptReplacement?(id: string): Promise<unknown>,
 *   rejectReplacement?(): Promise<string | undefined>,
 *   deviceId?: string,
 *   published(): Promise<unknown>,
 *   on(name: "backup" | "backupInUse" | "devices" | "removed", listener: () => void): () => void,
 *   devices: { of(userId: string): Promise<ListedDevice[]>, forget(id: string): Promise<unknown>,
 *     signIns?(): Promise<Map<string, devices.DeviceSignIn>>, recovery?(): Promise<{ id: string, seenAtMs: number } | null> },
 * }} KeysEncryption
 */
/**
 * @typedef {object} Keys
 * @property {RecoveryState} recovery
 * @property {boolean} [isBackupUnfinished] this device has keys that the backup lacks. `finishBackup` finds that out
 * @property {boolean} [isBackupPaused] a device was removed, and new messages are not backed up until the key is replaced. Show
 *   `backupAdvice`
 * @property {boolean} [isKeyUnconfirmed] the user may not have saved their new recovery key. Show `backupAdvice`
 * @property {{ id: string, atMs: number } | null} [replacement] another device has replaced the backup. Ask whether that was the
 *   user, and call `answerReplacement`
 * @property {{ code: string } | null} refusal why this device cannot encrypt, such as `limit_reached`
 * @property {{ hint: "offerKey" | "offerRestore", button: "setUp" | "restore" } | null} offer for above an encrypted chat. Its
 *   button opens the recovery dialog
 */
/** @typedef {ReturnType<typeof newKeysView>} KeysView */

/** @type {Partial<Record<RecoveryState, Keys["offer"]>>} */
const OFFERS = { none: { hint: "offerKey", button: "setUp" }, locked: { hint: "offerRestore", button: "restore" } };

/** @type {WeakMap<KeysEncryption, KeysView>} */
const views = new WeakMap();

/**
 * The view of this device's keys. All screens share one, so that each sees the others' changes.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
export function keysView(client, encryption) {
  const view = views.get(encryption) ?? newKeysView(client, encryption);
  views.set(encryption, view);
  return view;
}

/**
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
function newKeysView(client, encryption) {
  /** @type {Keys} */
  const keys = { recovery: encryption.hasSuppliedSecret ? "supplied" : "unknown", refusal: null, offer: null };
  /** @type {(() => void)[]} */
  let endings = [];
  let loads = 0;
  const dismissed = new Set();
  /** @type {Set<(removed: devices.DeviceRemoved) => void>} */
  const removalListeners = new Set();

  const view = select(
    client,
    () => /** @type {Keys} */ ({ ...keys, offer: keys.refusal || dismissed.has(keys.offer?.hint) ? null : keys.offer }),
    (isWatched) => {
      if (isWatched && endings.length === 0) watch();
      if (!isWatched) for (const end of endings.splice(0)) end();
    },
  );

  function set(/** @type {Partial<Keys>} */ change) {
    Object.assign(keys, change);
    view.refresh();
  }

  function watch() {
    // Failures are ignored here, because the next connection loads again.
    const load = () => void Promise.all([reload().catch(() => {}), checkDevice()]);
    endings = [
      client.on("connection", (state) => state === "online" && load()),
      encryption.on("backup", load),
      encryption.on("backupInUse", load),
      encryption.on("devices", () => (keys.recovery === "locked" ? load() : checkDevice())),
      encryption.on("removed", () => set({ refusal: { code: "device_removed" } })),
    ];
    load();
  }

  async function checkDevice() {
    if (client.state !== "online" || keys.refusal?.code === "device_removed") return;
    try {
      await encryption.published();
      if (keys.refusal?.code !== "device_removed") set({ refusal: null });
    } catch (error) {
      const { code = "failed", retryable } = asError(error);
      if (retryable === false) set({ refusal: { code } });
    }
  }

  /** @returns {Promise<RecoveryState>} */
  async function fetchRecovery() {
    const isUsed = (await encryption.notInBackup()) !== null;
    const isSupplied = encryption.hasSuppliedSecret && !(await encryption.hasRecoveryKey().catch(() => false));
    if (isSupplied) return isUsed && !encryption.hasWrongSecret ? "supplied" : "awaited";
    if (isUsed) return "used";
    return (await encryption.hasBackup()) ? "locked" : "none";
  }

  /** Resolves with the current state of recovery. Rejects if that needs the server, and it cannot be asked. */
  async function reload() {
    const turn = ++loads;
    const recovery = await fetchRecovery();
    const offer = OFFERS[recovery] ?? null;
    if (offer && (await client.isDismissed(offer.hint))) dismissed.add(offer.hint);
    const replacement = (await encryption.backupReplacement?.().catch(() => keys.replacement)) ?? undefined;
    const isBackupPaused = await encryption.isBackupPaused?.().catch(() => keys.isBackupPaused);
    const isKeyUnconfirmed = (await unconfirmedKey()) !== null;
    if (turn !== loads) return recovery;
    set({
      recovery,
      offer,
      ...((replacement || keys.replacement) && { replacement }),
      ...((isBackupPaused || keys.isBackupPaused) && { isBackupPaused }),
      ...((isKeyUnconfirmed || keys.isKeyUnconfirmed) && { isKeyUnconfirmed }),
    });
    return recovery;
  }

  /** The new recovery key that the user has yet to confirm. That of a paused backup does not count, because it must be replaced. */
  async function unconfirmedKey() {
    const key = await encryption.unconfirmedRecoveryKey?.();
    return key && !(await encryption.isBackupPaused?.()) ? key : null;
  }

  /** Records that the user has saved this new recovery key. */
  async function confirmKey(/** @type {string} */ key) {
    await encryption.confirmRecoveryKey?.(key);
    await reload().catch(() => {});
  }

  /** Uploads the keys that the backup lacks, and updates `isBackupUnfinished`. For the sign-out dialog. */
  async function finishBackup() {
    const check = async () => set({ isBackupUnfinished: Boolean(await encryption.notInBackup()) });
    await check();
    await encryption.finishBackup?.();
    await check();
  }

  /** Dismisses the recovery offer for good on this device. */
  function dismiss() {
    if (!keys.offer) return;
    dismissed.add(keys.offer.hint);
    void client.dismiss(keys.offer.hint);
    view.refresh();
  }

  /**
   * Runs the action of a `RecoveryChoice`. Resolves with the new recovery key if it has made one.
   * @param {RecoveryAction} action
   * @param {string} [typedKey]
   * @param {{ keepsKey?: boolean }} [options] with `keepsKey`, a new key is the `unconfirmedKey()` until `confirmKey(key)`
   * @returns {Promise<string | undefined>}
   */
  async function run(action, typedKey = "", { keepsKey = false } = {}) {
    try {
      if (action === "create" && (await encryption.hasBackup()))
        throw failure("backup_exists", "another device has created a backup");
      if (action === "create" || action === "replace")
        return await ((keepsKey && encryption.createRecoveryKey?.()) || encryption.createBackup());
      if (action === "restore") await restore(typedKey);
      else if (!(await encryption.replaceSuppliedSecret()))
        throw failure("failed", "`recoverySecret` returned the same secret, although `replace` was set");
      return undefined;
    } finally {
      await reload().catch(() => {});
    }
  }

  async function restore(/** @type {string} */ typedKey) {
    await encryption.restoreBackup(typedKey);
    if ((await encryption.notInBackup()) === null)
      throw failure("key_replaced", "the recovery key is of an earlier backup");
  }

  /**
   * Answers whether it was the user who replaced the backup. *No* signs out all other devices, removes the unverified
   * ones, and replaces the recovery key. It then resolves with the new key, which awaits `confirmKey(key)`, unless the
   * app supplies the secret.
   * @param {"yes" | "no"} wasUser
   */
  async function answerReplacement(wasUser) {
    try {
      if (wasUser === "yes") return void (await encryption.acceptReplacement?.(keys.replacement?.id ?? ""));
      await signOutOthers();
      for (const { id, isVerified } of await devices.otherDevices(client, encryption))
        if (!isVerified) await encryption.devices.forget(id);
      const key = await encryption.rejectReplacement?.();
      // Refresh the device list, which would otherwise show the rejected backup's recovery device as new.
      await encryption.devices.of(client.userId).catch(() => {});
      return key;
    } finally {
      await reload().catch(() => {});
    }
  }

  /** Signs out all other devices, including those that no list shows. */
  async function signOutOthers() {
    const refreshPasses = [...((await encryption.devices.signIns?.())?.values() ?? [])].some((it) => it.refresh_passes);
    const signedOutOthers = await devices.signOutOthers(client, encryption);
    announce({ deviceId: null, signInId: null, signedOutOthers, refreshPasses });
  }

  /**
   * Adds a listener for removed devices, which can have the app's back end revoke refresh tokens. Returns a function
   * that removes the listener.
   */
  function onRemoved(/** @type {(removed: devices.DeviceRemoved) => void} */ listener) {
    removalListeners.add(listener);
    return () => void removalListeners.delete(listener);
  }

  function announce(/** @type {devices.DeviceRemoved} */ removed) {
    // A listener's failure must not keep the key from being replaced.
    for (const listener of removalListeners) Promise.resolve(removed).then(listener).catch(console.error);
  }

  /**
   * Removes a device's keys, ends its sign-in, and replaces a supplied secret, which the device may have had. Resolves with whether to
   * open the recovery dialog at the step `removed`: a recovery key needs the user, and a failed replacement another attempt.
   * @param {string | devices.OwnDevice} device
   * @param {{ signsOutOthers?: boolean }} [options]
   */
  async function removeDevice(device, options = {}) {
    await devices.removeDevice(client, encryption, device, options, announce);
    // The removal may have brought the user below the limit of devices, so check this device again.
    await checkDevice();
    const recovery = await reload().catch(() => keys.recovery);
    if (!isSecretSupplied(recovery)) return recovery !== "none";
    return run("replaceSecret").then(
      () => false,
      () => true,
    );
  }

  return {
    ...view,
    ...{
      reload,
      finishBackup,
      dismiss,
      run,
      unconfirmedKey,
      confirmKey,
      answerReplacement,
      removeDevice,
      signOutOthers,
      onRemoved,
    },
    otherDevices: () => devices.otherDevices(client, encryption),
    ownDevices: () => devices.ownDevices(client, encryption),
  };
}
