/**
 * What the recovery dialog shows; `null` if it has nothing to ask.
 * @overload
 * @param {RecoveryState} recovery
 * @param {RecoveryStep | undefined} step
 * @param {{ isBackupPaused?: boolean }} keys
 * @returns {RecoveryPage<PauseHint> | null}
 */
export function recoveryPage(recovery: RecoveryState, step: RecoveryStep | undefined, keys: {
    isBackupPaused?: boolean;
}): RecoveryPage<PauseHint> | null;
/**
 * The same, without the pages of a paused backup.
 * @overload
 * @param {RecoveryState} recovery
 * @param {RecoveryStep} [step]
 * @returns {RecoveryPage | null}
 */
export function recoveryPage(recovery: RecoveryState, step?: RecoveryStep | undefined): RecoveryPage | null;
/** Whether the user has typed the last group of a new key, or all of it. This confirms that they have saved the key. */
export function isKeyKept(key: string, typed: string): boolean;
/**
 * @template Hint, Text
 * @typedef {{ hint: Hint, button?: { text: Text, step: RecoveryStep } }} RecoveryAdvice its button opens the recovery dialog
 */
/**
 * The notice above an encrypted chat while the backup is paused, or its new key is not confirmed. It cannot be dismissed.
 * @param {RecoveryState} recovery
 * @param {{ isBackupPaused?: boolean, isKeyUnconfirmed?: boolean }} keys
 * @returns {Required<RecoveryAdvice<"backupPaused" | "secretPaused" | "keyUnconfirmed", "review">> | null}
 */
export function backupAdvice(recovery: RecoveryState, { isBackupPaused, isKeyUnconfirmed }: {
    isBackupPaused?: boolean;
    isKeyUnconfirmed?: boolean;
}): Required<RecoveryAdvice<"backupPaused" | "secretPaused" | "keyUnconfirmed", "review">> | null;
/**
 * What a user must know before signing out.
 * @overload
 * @param {RecoveryState} recovery
 * @param {BackupFlags} keys
 * @returns {SignOutAdvice | null}
 */
export function signOutAdvice(recovery: RecoveryState, keys: BackupFlags): SignOutAdvice | null;
/**
 * The same, without the advice that those flags cause.
 * @overload
 * @param {RecoveryState} recovery
 * @returns {RecoveryAdvice<SignOutHint, SignOutButton> | null}
 */
export function signOutAdvice(recovery: RecoveryState): RecoveryAdvice<SignOutHint, SignOutButton> | null;
/**
 * The text for an error of the encryption; `undefined` for those that `errorText` explains.
 * @param {unknown} error
 */
export function encryptionErrorOf(error: unknown): "limit_reached" | "removed" | "wrong_recovery_key" | "keyReplaced" | "backupExists" | "mismatch" | undefined;
export function isSecretSupplied(recovery: RecoveryState): recovery is "awaited" | "supplied";
/**
 * its button opens the recovery dialog
 */
export type RecoveryAdvice<Hint, Text> = {
    hint: Hint;
    button?: {
        text: Text;
        step: RecoveryStep;
    };
};
export type SignOutHint = "signOutHint" | "signOutLocked" | "signOutKey" | "signOutAwaited";
export type SignOutButton = "createKey" | "enterRecoveryKey" | "lostKey";
export type SignOutAdvice = RecoveryAdvice<SignOutHint | "signOutPaused" | "keyUnconfirmed", SignOutButton | "replaceKey" | "replaceSecret" | "review">;
export type BackupFlags = {
    isBackupUnfinished?: boolean;
    isBackupPaused?: boolean;
    isKeyUnconfirmed?: boolean;
};
/**
 * `supplied`: the app supplies the secret. `awaited`: it does, but this device does not use the backup yet. `none`: the user has no
 * backup. `locked`: they have one, and this device lacks its key. `used`: this device backs up. `unknown`: the server has not been
 * asked yet.
 */
export type RecoveryState = "unknown" | "supplied" | "awaited" | "none" | "locked" | "used";
/**
 * `lost`: the user has lost the key. `removed`: they have removed a device. `earlier`: they enter a key that was replaced.
 */
export type RecoveryStep = "start" | "lost" | "replace" | "earlier" | "removed";
export type RecoveryAction = "create" | "replace" | "restore" | "replaceSecret";
/**
 * A button. It runs its `action`, and then goes to the step `next`, or else closes the dialog.
 */
export type RecoveryChoice = {
    text: "createKey" | "replaceKey" | "restore" | "lostKey" | "earlierKey" | "replaceSecret" | "notNow" | "back";
    kind: "primary" | "danger" | "secondary" | "link";
    action?: RecoveryAction | undefined;
    next?: RecoveryStep | undefined;
    /**
     * after the action
     */
    toast?: "restored" | "secretReplaced" | undefined;
};
export type PauseHint = "backupPaused" | "pausedKey" | "secretPaused";
export type RecoveryPage<MoreHints = never> = {
    hints: ("noBackup" | "backupInUse" | "enterKey" | "replaceHint" | "lostKeyHint" | "lostDevice" | "lostDeviceKey" | "restoreFirst" | MoreHints)[];
    choices: RecoveryChoice[];
    /**
     * it has a field for the key
     */
    asksForKey?: boolean | undefined;
};
