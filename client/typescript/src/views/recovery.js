// What the screens say and offer about the recovery key. Pure. A text is named by its key in the section `encryption`.

/**
 * `supplied`: the app supplies the secret. `awaited`: it does, but this device does not use the backup yet. `none`: the user has no
 * backup. `locked`: they have one, and this device lacks its key. `used`: this device backs up. `unknown`: the server has not been
 * asked yet.
 * @typedef {"unknown" | "supplied" | "awaited" | "none" | "locked" | "used"} RecoveryState
 */
/**
 * `lost`: the user has lost the key. `removed`: they have removed a device. `earlier`: they enter a key that was replaced.
 * @typedef {"start" | "lost" | "replace" | "earlier" | "removed"} RecoveryStep
 */
/** @typedef {"create" | "replace" | "restore" | "replaceSecret"} RecoveryAction */
/**
 * @typedef {object} RecoveryChoice A button. It runs its `action`, and then goes to the step `next`, or else closes the dialog.
 * @property {"createKey" | "replaceKey" | "restore" | "lostKey" | "earlierKey" | "replaceSecret" | "notNow" | "back"} text
 * @property {"primary" | "danger" | "secondary" | "link"} kind
 * @property {RecoveryAction} [action]
 * @property {RecoveryStep} [next]
 * @property {"restored" | "secretReplaced"} [toast] after the action
 */
/** @typedef {"backupPaused" | "pausedKey" | "secretPaused"} PauseHint */
/**
 * @template [MoreHints=never]
 * @typedef {object} RecoveryPage
 * @property {("noBackup" | "backupInUse" | "enterKey" | "replaceHint" | "lostKeyHint" | "lostDevice" | "lostDeviceKey" | "restoreFirst"
 *   | MoreHints)[]} hints
 * @property {RecoveryChoice[]} choices
 * @property {boolean} [asksForKey] it has a field for the key
 */

/** @type {Record<"create" | "replace" | "restore" | "lost" | "back" | "notNow", RecoveryChoice>} */
const CHOICES = {
  create: { text: "createKey", kind: "primary", action: "create" },
  replace: { text: "replaceKey", kind: "danger", action: "replace" },
  restore: { text: "restore", kind: "primary", action: "restore", toast: "restored" },
  lost: { text: "lostKey", kind: "link", next: "lost" },
  back: { text: "back", kind: "secondary", next: "start" },
  notNow: { text: "notNow", kind: "secondary" },
};

const REVIEW = /** @type {const} */ ({ text: "review", step: "start" });

/** Whether the app supplies the secret, so that the user has no recovery key. */
export const isSecretSupplied = (/** @type {RecoveryState} */ recovery) =>
  recovery === "supplied" || recovery === "awaited";

/**
 * What the recovery dialog shows; `null` if it has nothing to ask.
 * @overload
 * @param {RecoveryState} recovery
 * @param {RecoveryStep | undefined} step
 * @param {{ isBackupPaused?: boolean }} keys
 * @returns {RecoveryPage<PauseHint> | null}
 */
/**
 * The same, without the pages of a paused backup.
 * @overload
 * @param {RecoveryState} recovery
 * @param {RecoveryStep} [step]
 * @returns {RecoveryPage | null}
 */
/**
 * @param {RecoveryState} recovery
 * @param {RecoveryStep} [step]
 * @param {{ isBackupPaused?: boolean }} [keys]
 * @returns {RecoveryPage<PauseHint> | null}
 */
export function recoveryPage(recovery, step = "start", { isBackupPaused } = {}) {
  const { create, replace, restore, lost, back, notNow } = CHOICES;
  if (isBackupPaused && (step === "start" || step === "removed")) return whilePaused(recovery);
  if (step === "removed") return afterRemoval(recovery);
  if (recovery === "none") return { hints: ["noBackup"], choices: [create, notNow] };
  if (recovery === "locked" && step === "lost")
    return {
      hints: ["lostKeyHint"],
      choices: [
        { text: "restore", kind: "primary", next: "start" },
        { text: "replaceKey", kind: "link", next: "replace" },
      ],
    };
  if (recovery === "locked" && step === "replace") return { hints: ["replaceHint"], choices: [replace, back] };
  if (recovery === "locked") return { hints: ["enterKey"], asksForKey: true, choices: [restore, lost] };
  if (recovery !== "used") return null;
  if (step === "earlier") return { hints: ["enterKey"], asksForKey: true, choices: [restore, back] };
  if (step !== "start") return { hints: ["replaceHint"], choices: [replace, back] };
  return {
    hints: ["backupInUse"],
    choices: [
      { text: "replaceKey", kind: "link", next: "replace" },
      { text: "earlierKey", kind: "link", next: "earlier" },
    ],
  };
}

/** Whether the user has typed the last group of a new key, or all of it. This confirms that they have saved the key. */
export function isKeyKept(/** @type {string} */ key, /** @type {string} */ typed) {
  const letters = typed.normalize("NFKC").toUpperCase().replace(/O/g, "0").replace(/[IL]/g, "1");
  return letters.replace(/[^\dA-Z]/g, "").endsWith(key.slice(-4));
}

/**
 * The dialog's page after a device was removed. It offers to replace the secret, which that device may have had.
 * @param {RecoveryState} recovery
 * @returns {RecoveryPage | null}
 */
function afterRemoval(recovery) {
  const { replace, restore, lost, notNow } = CHOICES;
  switch (recovery) {
    case "supplied":
    case "awaited":
      return {
        hints: ["lostDevice"],
        choices: [{ text: "replaceSecret", kind: "primary", action: "replaceSecret", toast: "secretReplaced" }, notNow],
      };
    case "used":
      return { hints: ["lostDevice", "lostDeviceKey"], choices: [{ ...replace, kind: "primary" }, notNow] };
    // A backup that is replaced without its old key still needs that key for the earlier messages.
    case "locked":
      return {
        hints: ["lostDevice", "lostDeviceKey", "restoreFirst"],
        asksForKey: true,
        choices: [{ ...restore, next: "removed" }, lost, notNow],
      };
    default:
      return null;
  }
}

/**
 * @param {RecoveryState} recovery
 * @returns {RecoveryPage<PauseHint> | null}
 */
function whilePaused(recovery) {
  const page = afterRemoval(recovery);
  if (!page) return null;
  if (isSecretSupplied(recovery)) return { ...page, hints: ["secretPaused"] };
  return {
    ...page,
    hints: ["pausedKey", "backupPaused", ...(page.asksForKey ? /** @type {const} */ (["restoreFirst"]) : [])],
  };
}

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
export function backupAdvice(recovery, { isBackupPaused, isKeyUnconfirmed }) {
  if (isBackupPaused) return { hint: isSecretSupplied(recovery) ? "secretPaused" : "backupPaused", button: REVIEW };
  return isKeyUnconfirmed ? { hint: "keyUnconfirmed", button: REVIEW } : null;
}

/** @typedef {"signOutHint" | "signOutLocked" | "signOutKey" | "signOutAwaited"} SignOutHint */
/** @typedef {"createKey" | "enterRecoveryKey" | "lostKey"} SignOutButton */
/**
 * @typedef {RecoveryAdvice<SignOutHint | "signOutPaused" | "keyUnconfirmed", SignOutButton | "replaceKey" | "replaceSecret" | "review">}
 *   SignOutAdvice
 */
/** @typedef {{ isBackupUnfinished?: boolean, isBackupPaused?: boolean, isKeyUnconfirmed?: boolean }} BackupFlags */

/**
 * What a user must know before signing out.
 * @overload
 * @param {RecoveryState} recovery
 * @param {BackupFlags} keys
 * @returns {SignOutAdvice | null}
 */
/**
 * The same, without the advice that those flags cause.
 * @overload
 * @param {RecoveryState} recovery
 * @returns {RecoveryAdvice<SignOutHint, SignOutButton> | null}
 */
/**
 * @param {RecoveryState} recovery
 * @param {BackupFlags} [keys]
 * @returns {SignOutAdvice | null}
 */
export function signOutAdvice(recovery, { isBackupUnfinished, isBackupPaused, isKeyUnconfirmed } = {}) {
  if (isBackupPaused) {
    const text = isSecretSupplied(recovery) ? "replaceSecret" : "replaceKey";
    return { hint: "signOutPaused", button: { text, step: "start" } };
  }
  if (isKeyUnconfirmed) return { hint: "keyUnconfirmed", button: REVIEW };
  if (isBackupUnfinished) return { hint: "signOutAwaited" };
  if (recovery === "none") return { hint: "signOutHint", button: { text: "createKey", step: "start" } };
  if (recovery === "locked") return { hint: "signOutLocked", button: { text: "enterRecoveryKey", step: "start" } };
  if (recovery === "used") return { hint: "signOutKey", button: { text: "lostKey", step: "lost" } };
  if (recovery === "awaited") return { hint: "signOutAwaited" };
  return recovery === "unknown" ? { hint: "signOutHint" } : null;
}

/**
 * The text for an error of the encryption; `undefined` for those that `errorText` explains.
 * @param {unknown} error
 */
export function encryptionErrorOf(error) {
  const { code } = /** @type {{ code?: string }} */ (error ?? {});
  if (code === "device_removed" || code === "keys_lost") return /** @type {const} */ ("removed");
  if (code === "key_replaced") return /** @type {const} */ ("keyReplaced");
  if (code === "backup_exists") return /** @type {const} */ ("backupExists");
  return /** @type {const} */ (["wrong_recovery_key", "mismatch", "limit_reached"]).find((it) => it === code);
}
