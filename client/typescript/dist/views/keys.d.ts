/**
 * All screens share one, so that each sees what another has done.
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
export function keysView(client: Client, encryption: KeysEncryption): {
    reload: () => Promise<RecoveryState>;
    finishBackup: () => Promise<void>;
    dismiss: () => void;
    run: (action: RecoveryAction, typedKey?: string) => Promise<string | undefined>;
    otherDevices: () => Promise<OtherDevice[]>;
    removeDevice: (id: string) => Promise<boolean>;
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
    hasBackup(): Promise<boolean>;
    hasRecoveryKey(): Promise<boolean>;
    notInBackup(): Promise<number | null>;
    finishBackup?(): Promise<number>;
    createBackup(): Promise<string>;
    restoreBackup(recoveryKey: string): Promise<unknown>;
    replaceSuppliedSecret(): Promise<boolean>;
    published(): Promise<unknown>;
    on(name: "backup" | "backupInUse" | "devices" | "removed", listener: () => void): () => void;
    devices: {
        of(userId: string): Promise<ListedDevice[]>;
        forget(id: string): Promise<unknown>;
    };
};
export type Keys = {
    recovery: RecoveryState;
    /**
     * this device has keys that the backup lacks. `finishBackup` finds that out
     */
    isBackupUnfinished?: boolean | undefined;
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
import type { RecoveryState } from "./recovery.js";
import type { RecoveryAction } from "./recovery.js";
/**
 * @param {Client} client
 * @param {KeysEncryption} encryption
 */
declare function newKeysView(client: Client, encryption: KeysEncryption): {
    reload: () => Promise<RecoveryState>;
    finishBackup: () => Promise<void>;
    dismiss: () => void;
    run: (action: RecoveryAction, typedKey?: string) => Promise<string | undefined>;
    otherDevices: () => Promise<OtherDevice[]>;
    removeDevice: (id: string) => Promise<boolean>;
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
