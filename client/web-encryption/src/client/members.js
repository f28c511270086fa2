// Finds the members of a conversation. Lists are not cached, so a member who has left is never encrypted for.

import { isUser } from "../crypto/bytes.js";
import { refused, unavailable } from "../errors.js";
import { isWith } from "../rules/pairs.js";
import { isDirect } from "../rules/recipients.js";

/** The most members of an encrypted conversation. A message's key may have to go to all their devices. */
const MEMBERS_MAX = 500;

/**
 * Resolves with the members, and the `seq` of the latest event by which one of them joined. It does not retry.
 * @param {import("./parts.js").GivenParts} parts
 * @param {string} id
 * @param {string[]} [candidates] for the other user of a direct conversation, besides those that the client knows
 * @returns {Promise<{ users: string[], joinedSeq: number }>}
 */
export async function membersOf({ client, host, vault }, id, candidates = []) {
  if (isDirect(id)) {
    const conversation = client.conversation(id);
    const heard = conversation?.log.events.map((event) => event.sender_id) ?? [];
    // The id is derived from its two users, so the server cannot name another one.
    const peer = await vault.transact(async (tx) => {
      for (const user of [...new Set([...candidates, conversation?.peerId, ...heard])].filter(isUser)) {
        if (await isWith(tx, id, user, conversation?.settings.key)) return user;
      }
      return undefined;
    });
    if (peer === undefined) throw unavailable("the recipients are not known yet");
    return { users: [...new Set([client.userId, peer])], joinedSeq: 0 };
  }
  /** @type {import("tertulia-client").Member[]} */
  const members = [];
  for (let hasMore = true; hasMore;) {
    const query = { conversation_id: id, after: members.at(-1)?.user_id, limit: MEMBERS_MAX };
    const page = await host.request("conversation:members", query);
    members.push(...page.members);
    if (members.length > MEMBERS_MAX)
      throw refused("limit_reached", `more than ${MEMBERS_MAX} members: too many for encryption`);
    hasMore = page.has_more && page.members.length > 0;
  }
  const joinedSeq = Math.max(0, ...members.map((member) => member.joined_seq).filter(Number.isSafeInteger));
  return { users: members.map((member) => member.user_id).filter(isUser), joinedSeq };
}
