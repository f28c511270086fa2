// Texts for errors whose code alone says too little, worded for the action that failed.

import { namesOf } from "./names.js";
import { errorText } from "./sentences.js";

/** @import { Client, Outgoing } from "../../index.js" */
/** @import { Words } from "./values.js" */

/**
 * @param {Words} t
 * @param {unknown} error
 * @param {Partial<Words["errors"]>} texts replace the usual texts of these error codes
 */
const reworded = (t, error, texts) => errorText({ ...t, errors: { ...t.errors, ...texts } }, error);

/**
 * Why a change of the user's profile was refused.
 * @param {Words} t
 * @param {unknown} error
 * @param {{ name?: string, avatar_url?: string }} change
 */
export function profileErrorText(t, error, { name, avatar_url: picture }) {
  return reworded(t, error, {
    sanctioned: t.profileSanctioned,
    ...(picture && { forbidden: t.pictureRefused }),
    ...(picture && !name && { refused: t.pictureRefused }),
    ...(name && !picture && { refused: t.nameRefused }),
  });
}

/**
 * @param {Words} t
 * @param {unknown} error
 */
export const joinErrorText = (t, error) => reworded(t, error, { forbidden: t.joinForbidden, not_found: t.joinGone });

/**
 * For the client's event `notifyRefused`.
 * @param {Words} t
 * @param {unknown} error
 */
export const notifyErrorText = (t, error) => reworded(t, error, { limit_reached: t.notifyLimit });

/**
 * For the client's event `leftOut`.
 * @param {Client} client
 * @param {Words} t
 * @param {string[]} userIds
 */
export const leftOutText = (client, t, userIds) => t.leftOut(namesOf(client, t, userIds), userIds.length);

/**
 * Why something in the outbox has failed.
 * @param {Client} client
 * @param {Words} t
 * @param {Outgoing} item
 */
export function failureText(client, t, { type, data, reason, conversationId }) {
  if (type === "conversation:join" && !data.code) return joinErrorText(t, reason);
  if (type === "conversation:rename") return reworded(t, reason, { refused: t.nameRefused });
  const conversation = client.conversation(conversationId);
  // A user who has the right to add is refused only if all are left out.
  if (type === "conversation:add" && conversation && mayAdd(conversation))
    return reworded(t, reason, { forbidden: leftOutText(client, t, data.user_ids ?? []) });
  if (typeof data.change === "object" && data.change.settings?.picture_url)
    return reworded(t, reason, { forbidden: t.pictureRefused });
  const isFirst = data.to !== undefined && !conversation?.exists;
  return reworded(t, reason, isFirst ? { not_found: t.readOnly.not_opened } : {});
}

/** The user's role is not known until the group has been shown. */
function mayAdd(/** @type {import("../../index.js").Conversation} */ conversation) {
  const { isActive, role, settings } = conversation;
  return isActive && !settings.locked && (role === null || conversation.mayAs(settings.who_adds));
}
