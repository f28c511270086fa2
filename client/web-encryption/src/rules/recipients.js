// Chooses whom a message is encrypted for.
//
// In a group these are the members that the server lists, provided that the log shows them joining and not leaving. A
// server that adds a reader must therefore do so visibly. Where the log does not continue from what was read the last
// time, the list counts, and all members are announced anew.

import { internalUserId, isSameUser, isUser } from "../crypto/bytes.js";
import { inspect } from "./decrypt.js";
import { endSession } from "./outbound.js";
import { isWith } from "./pairs.js";

/** @typedef {import("./records.js").Transaction} Transaction */
/** The last event that was read. Its id tells it from another that has its `seq` after a restore. @typedef {{ seq: number, id: string | null }} Mark */
/**
 * Events without gaps up to `end`. With `isContinued` they directly follow the mark that they were fetched for.
 * @typedef {{ events: import("tertulia-client").Event[], isContinued: boolean, end: Mark }} Unread
 */

/** The ids of direct conversations have their top bit set. */
export const isDirect = (/** @type {string} */ conversation) => conversation >= "4";

/**
 * Whether it is a direct conversation to which this other user cannot belong.
 * @param {Transaction} tx
 * @param {string} conversation
 * @param {string} user
 * @param {unknown} claimedKey the conversation's, if it is a keyed one
 */
export async function isStrangerTo(tx, conversation, user, claimedKey) {
  return isDirect(conversation) && !isSameUser(user, tx.me.user) && !(await isWith(tx, conversation, user, claimedKey));
}

/**
 * How far a conversation's log was read, and for each member of a group whether the app has been told of it.
 * @param {Transaction} tx
 * @param {string} conversation
 * @returns {Promise<{ mark: Mark | null, members: Record<string, boolean> }>}
 */
export const progressOf = (tx, conversation) => tx.record(`log/${conversation}`, { mark: null, members: {} });

/**
 * Applies the events. Resolves with the recipients, and with those in a group who were none the last time.
 * @param {Transaction} tx
 * @param {string} conversation
 * @param {string[]} listed the server's list of members
 * @param {Unread} unread
 */
export async function readLog(tx, conversation, listed, { events, isContinued, end }) {
  const progress = await progressOf(tx, conversation);
  // Another tab may have read further.
  const readSeq = isContinued ? (progress.mark?.seq ?? 0) : -1;
  const news = events.filter((event) => event.seq > readSeq);
  if (end.seq > readSeq) progress.mark = end;
  if (!isContinued) {
    // What was missed may hold a leaving, or messages of a newer copy of this device.
    await endSession(tx, conversation);
    progress.members = Object.fromEntries(listed.map((user) => [internalUserId(user), false]));
  }
  // Its own messages are how a device notices that it is an older copy.
  for (const event of news) if (event.tag === tx.me.device) await inspect(tx, event);
  if (isDirect(conversation)) return { users: listed, fresh: [] };
  const { members } = progress;
  for (const { kind, members: changed = [] } of news) {
    for (const { user_id: user, role } of changed.filter((it) => isUser(it.user_id))) {
      if (kind === "created" || kind === "joined") members[internalUserId(user)] ??= false;
      // Where an owner leaves, the next one is named too.
      else if (kind === "left" && role !== "owner") delete members[internalUserId(user)];
    }
  }
  const users = listed.filter((user) => internalUserId(user) in members);
  const fresh = users.filter((user) => !members[internalUserId(user)]);
  for (const user of fresh) members[internalUserId(user)] = true;
  return { users, fresh };
}

/**
 * Whether the log, as far as any tab has read it, shows none of them leaving.
 * @param {Transaction} tx
 * @param {string} conversation
 * @param {string[]} users
 */
export async function areMembers(tx, conversation, users) {
  const { members } = await progressOf(tx, conversation);
  return isDirect(conversation) || users.every((user) => internalUserId(user) in members);
}
