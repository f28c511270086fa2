/**
 * The view of this device's keys. All screens share one, so that each sees the others' changes.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
export function keysView(client: Client, encryption: KeysEncryption): {
    otherDevices: () => Promise<OtherDevice[]>;
    ownDevices: () => Promise<devices.OwnDevice[]>;
    reload: () => Promise<RecoveryState>;
    finishBackup: () => Promise<void>;
    dismiss: () => void;
    run: (action: RecoveryAction, typedKey?: string, { keepsKey }?: {
        keepsKey?: boolean;
    }) => Promise<string | undefined>;
    unconfirmedKey: () => Promise<string | null>;
    confirmKey: (key: string) => Promise<void>;
    answerReplacement: (wasUser: "yes" | "no") => Promise<string | undefined>;
    removeDevice: (device: string | devices.OwnDevice, options?: {
        signsOutOthers?: boolean;
    }) => Promise<boolean>;
    signOutOthers: () => Promise<void>;
    onRemoved: (listener: (removed: devices.DeviceRemoved) => void) => () => undefined;
    /**
     * the listener is called when there is a new snapshot
     */
    subscribe: (listener: () => void) => () => void;
    getSnapshot: () => Keys;
    /**
     * computes it again, after a change outside the client
     */
    refresh: () => void;
};
export type ListedDevice = {
    id: string;
    name: string | null;
    state: "known" | "gone" | "refused";
    isVerified: boolean;
    seenAtMs: number;
};
/**
 * Another device of the user. `setUpAtMs` is what the device claims, and is there only if that was well before it was first seen.
 */
export type OtherDevice = ListedDevice & {
    name: string;
    setUpAtMs?: number;
};
/**
 * The calls of `tertulia-web-encryption` that the view needs.
 */
export type KeysEncryption = {
    hasSuppliedSecret: boolean;
    hasWrongSecret?: boolean;
    hasBackup(): Promise<boolean>;
    hasRecoveryKey(): Promise<boolean>;
    notInBackup(): Promise<number | null>;
    finishBackup?(): Promise<number>;
    pauseBackup?(): Promise<unknown>;
    isBackupPaused?(): Promise<boolean>;
    createBackup(): Promise<string>;
    createRecoveryKey?(): Promise<string>;
    unconfirmedRecoveryKey?(): Promise<string | null>;
    confirmRecoveryKey?(key: string): Promise<unknown>;
    restoreBackup(recoveryKey: string): Promise<unknown>;
    replaceSuppliedSecret(): Promise<boolean>;
    backupReplacement?(): Promise<Keys["replacement"]>;
    acceptReplacement?(id: string): Promise<unknown>;
    rejectReplacement?(): Promise<string | undefined>;
    deviceId?: string;
    published(): Promise<unknown>;
    on(name: "backup" | "backupInUse" | "devices" | "removed", listener: () => void): () => void;
    devices: {
        of(userId: string): Promise<ListedDevice[]>;
        forget(id: string): Promise<unknown>;
        signIns?(): Promise<Map<string, devices.DeviceSignIn>>;
        recovery?(): Promise<{
            id: string;
            seenAtMs: number;
        } | null>;
    };
};
export type Keys = {
    recovery: RecoveryState;
    /**
     * this device has keys that the backup lacks. `finishBackup` finds that out
     */
    isBackupUnfinished?: boolean | undefined;
    /**
     * a device was removed, and new messages are not backed up until the key is replaced. Show
     * `backupAdvice`
     */
    isBackupPaused?: boolean | undefined;
    /**
     * the user may not have saved their new recovery key. Show `backupAdvice`
     */
    isKeyUnconfirmed?: boolean | undefined;
    /**
     * another device has replaced the backup. Ask whether that was the
     * user, and call `answerReplacement`
     */
    replacement?: {
        id: string;
        atMs: number;
    } | null | undefined;
    /**
     * why this device cannot encrypt, such as `limit_reached`
     */
    refusal: {
        code: string;
    } | null;
    /**
     * for above an encrypted chat. Its
     * button opens the recovery dialog
     */
    offer: {
        hint: "offerKey" | "offerRestore";
        button: "setUp" | "restore";
    } | null;
};
export type KeysView = ReturnType<typeof newKeysView>;
import type { Client } from "../index.js";
import * as devices from "./devices.js";
import type { RecoveryState } from "./recovery.js";
import type { RecoveryAction } from "./recovery.js";
/**
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
declare function newKeysView(client: Client, encryption: KeysEncryption): {
    otherDevices: () => Promise<OtherDevice[]>;
    ownDevices: () => Promise<devices.OwnDevice[]>;
    reload: () => Promise<RecoveryState>;
    finishBackup: () => Promise<void>;
    dismiss: () => void;
    run: (action: RecoveryAction, typedKey?: string, { keepsKey }?: {
        keepsKey?: boolean;
    }) => Promise<string | undefined>;
    unconfirmedKey: () => Promise<string | null>;
    confirmKey: (key: string) => Promise<void>;
    answerReplacement: (wasUser: "yes" | "no") => Promise<string | undefined>;
    removeDevice: (device: string | devices.OwnDevice, options?: {
        signsOutOthers?: boolean;
    }) => Promise<boolean>;
    signOutOthers: () => Promise<void>;
    onRemoved: (listener: (removed: devices.DeviceRemoved) => void) => () => undefined;
    /**
     * the listener is called when there is a new snapshot
     */
    subscribe: (listener: () => void) => () => void;
    getSnapshot: () => Keys;
    /**
     * computes it again, after a change outside the client
     */
    refresh: () => void;
};
export {};
