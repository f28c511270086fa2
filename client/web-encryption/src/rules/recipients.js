// Chooses whom a message is encrypted for.
//
// In a group these are the members that the server lists, provided that the log shows them joining and not leaving. A
// server that adds a reader must therefore do so visibly. Where the held events do not reach back to those that were
// read the last time, the list counts.

import { directConversationId, internalUserId } from "tertulia-client";

import { isSameUser, isUser } from "../crypto/bytes.js";

/** The ids of direct conversations have their top bit set. */
export const isDirect = (/** @type {string} */ conversation) => conversation >= "4";

/**
 * Whether it is a direct conversation to which this other user cannot belong.
 * @param {string} conversation
 * @param {string} me
 * @param {string} user
 */
export function isStrangerTo(conversation, me, user) {
  return isDirect(conversation) && !isSameUser(user, me) && directConversationId(me, user) !== conversation;
}

/**
 * Resolves with the recipients, and with those among them who were none the last time.
 * @param {import("./records.js").Transaction} tx
 * @param {string} group
 * @param {string[]} listed the server's list of members
 * @param {import("tertulia-client").Event[]} events the held part of the log, without gaps
 */
export async function groupRecipients(tx, group, listed, events) {
  /** For each member, whether the app has been told of it. @type {{ readSeq: number | null, members: Record<string, boolean> }} */
  const initial = { readSeq: null, members: {} };
  const record = await tx.record(`group/${group}`, initial);
  const { members, readSeq } = record;
  const [firstSeq, lastSeq] = [events[0]?.seq ?? 0, events.at(-1)?.seq ?? 0];
  const isContinued = readSeq !== null && readSeq + 1 >= firstSeq;
  if (!isContinued) for (const user of listed) members[internalUserId(user)] ??= false;
  for (const { kind, members: changed = [] } of events.filter((it) => !isContinued || it.seq > readSeq)) {
    for (const { user_id: user, role } of changed.filter((it) => isUser(it.user_id))) {
      if (kind === "created" || kind === "joined") members[internalUserId(user)] ??= false;
      // Where an owner leaves, the next one is named too.
      else if (kind === "left" && role !== "owner") delete members[internalUserId(user)];
    }
  }
  record.readSeq = Math.max(readSeq ?? 0, lastSeq);
  const users = listed.filter((user) => internalUserId(user) in members);
  const fresh = users.filter((user) => !members[internalUserId(user)]);
  for (const user of fresh) members[internalUserId(user)] = true;
  return { users, fresh };
}
