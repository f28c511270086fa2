// Why something was refused, for people. The server's own words are for developers.

import { isolated } from "./names.js";
import { endTime } from "./time.js";

/** @typedef {import("../tertulia-client/protocol.js").Refusal} Refusal */

/** @type {Record<string, string>} */
const TEXTS = {
  blocked: "One of you has blocked the other.",
  forbidden: "You are not allowed to do that.",
  not_found: "It no longer exists, or you are not a member.",
  conflict: "Something else was sent under the same id.",
  limit_reached: "There is no room for more.",
  no_change: "That is already so.",
  too_large: "It is too long.",
  encrypted: "This conversation is encrypted, and this page cannot encrypt.",
  keys_lost: "This browser's keys were erased. Reload the page.",
  wrong_recovery_key: "That is not your recovery key.",
  rate_limited: "That was too much at once. Try again in a moment.",
  lost: "There is no connection. Try again when it is back.",
};

/** @type {Record<string, string>} */
const MODERATION = {
  sanctioned: "A moderator has barred you from writing",
  banned: "A moderator has barred you from signing in",
  held: "It is sent once a moderator has approved it",
  new_user: "As a new user you cannot do that",
};

/** @param {import("../tertulia-client/protocol.js").Moderation} moderation */
export function moderationText({ kind, reason, until_ms, conversation_id }) {
  const what = MODERATION[kind] ?? "That is not allowed";
  const until = until_ms ? ` until ${endTime(until_ms)}` : "";
  return `${what}${conversation_id ? " here" : ""}${until}.${reason ? ` ${isolated(reason)}` : ""}`;
}

/** @param {unknown} refusal an error, or the `reason` of something that was not sent */
export function refusalText(refusal) {
  const { code = "", name, message, moderation } = /** @type {Error & Partial<Refusal>} */ (refusal);
  if (moderation) return moderationText(moderation);
  if (name === "OutboxFull") return "Too many messages are waiting to be sent. Wait for the connection to come back.";
  return TEXTS[code] ?? message.replace(/\.?$/, ".");
}
