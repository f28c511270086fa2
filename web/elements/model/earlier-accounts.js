// Removes the data of earlier accounts, which stays in this browser if the user changed without a sign-out.

import { internalUserId } from "../tertulia-client/index.js";
import { Session, encryptionFlag, sessionLock } from "./session.js";
import { browserStorage, tabStorage } from "./storage.js";

/** The client's keys are `tertulia.NAME.USER…`, with `_` before the hash of an id that is no ULID. */
const KEY = /^tertulia\.[\w-]+\.(_?)([0-9A-Z]{26})(?:\.|$)/;

/** The user of a key, in a form that opens the same storage. */
function userOf(/** @type {string} */ key) {
  const [, isHashed, id] = KEY.exec(key) ?? [];
  return isHashed ? `tertulia:${id}` : id;
}

/** Removes this tab's cached messages of all users but this one. */
export function dropTabCaches(/** @type {string | undefined} */ exceptUserId) {
  const kept = exceptUserId && internalUserId(exceptUserId);
  for (const key of Object.keys(tabStorage))
    if (KEY.test(key) && KEY.exec(key)?.[2] !== kept) tabStorage.removeItem(key);
}

/**
 * Removes the messages and files of every account that no tab is using. Unsent messages, drafts and keys go only if `confirm` agrees.
 * @param {() => boolean | Promise<boolean>} confirm is called at most once
 */
export async function removeEarlierAccounts(confirm) {
  const users = new Set([browserStorage, tabStorage].flatMap(Object.keys).flatMap((key) => userOf(key) ?? []));
  // Locks and the list of databases may be missing or denied, as on a page without HTTPS.
  const { held = [] } = (await navigator.locks?.query().catch(() => null)) ?? {};
  const databases = (await globalThis.indexedDB?.databases?.().catch(() => null)) ?? [];
  /** @type {boolean | undefined} */
  let isConfirmed;
  try {
    for (const userId of users) {
      if (held.some((it) => it.name === sessionLock(userId))) continue;
      // This session never connects, so its URL is a dummy.
      const session = await Session.open({ url: "ws://none", userId, token: null, encrypts: false }, () => {});
      const { client } = session;
      const keys = databases.find((it) => it.name === `tertulia.keys.${internalUserId(userId)}`)?.name;
      const hasDraft = (/** @type {Conversation} */ it) =>
        it.keeping?.change.draft || it.localDraft || Object.values(it.draftDetails).some((draft) => draft?.text);
      await client.files?.clearCache();
      const isPrecious = keys || client.unsent.length > 0 || client.list().some(hasDraft);
      if (isPrecious && !(isConfirmed ??= await confirm())) {
        await session.close();
        continue;
      }
      await session.wipe();
      if (keys) indexedDB.deleteDatabase(keys);
      forgetFlags(userId);
    }
  } finally {
    dropTabCaches(undefined);
  }
}

/**
 * Removes a user's encryption flags. Their keys have the plain user id, and `userId` may be its hash, so hashes are
 * compared.
 */
function forgetFlags(/** @type {string} */ userId) {
  const prefix = encryptionFlag("");
  for (const key of Object.keys(browserStorage))
    if (key.startsWith(prefix) && internalUserId(key.slice(prefix.length)) === internalUserId(userId))
      browserStorage.removeItem(key);
}
