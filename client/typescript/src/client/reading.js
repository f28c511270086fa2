// Moves the read mark, but not over messages that the user could not read yet.

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Event} Event */

/** One for decrypting, and one for asking whether there is a backup. */
const RETRIES = 2;

/**
 * Marks the shown conversation as read up to `last`.
 * @param {import("./core.js").Core} core
 * @param {Conversation} conversation
 * @param {Event} last
 */
export function markRead(core, conversation, last, retries = RETRIES) {
  if (core.shown !== conversation || conversation.isOnlyWatched || last.message_no <= conversation.readNo) return;
  const { upTo, unknown } = readable(core.encryption, conversation, last);
  if (unknown.length > 0 && retries > 0)
    void Promise.allSettled(unknown).then(() => markRead(core, conversation, last, retries - 1));
  if (!upTo) return;
  conversation.readUpTo(upTo);
  core.touched(conversation);
  core.marker.read(conversation, upTo.seq);
  core.changed();
}

/**
 * The mark stops before messages that wait for the backup. It passes them for a later one that was read, unless that would
 * start their timer. Any other message without a key stops it only if it has such a timer, and only until a later one was read:
 * that key may never come.
 * @param {import("./options.js").EncryptionHook | null | undefined} encryption
 * @param {Conversation} conversation
 * @param {Event} last
 */
function readable(encryption, { log, readNo }, last) {
  /** @type {Promise<unknown>[]} */
  const unknown = [];
  /** @type {Event | undefined} */
  let newestRead;
  let isHeld = false;
  for (const event of encryption?.awaitsBackup ? log.events : []) {
    if (event.kind !== "message" || event.silent || event.message_no <= readNo || event.seq > last.seq) continue;
    const awaits = encryption?.awaitsBackup?.(event);
    if (typeof awaits === "object") unknown.push(awaits);
    isHeld = Boolean(awaits || (event.waits_for_reading && encryption?.lacksKey?.(event)));
    if (!isHeld) newestRead = event;
    else if (awaits && event.waits_for_reading) break;
  }
  return { upTo: isHeld ? newestRead : last, unknown };
}
