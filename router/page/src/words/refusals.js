// Why something was refused, for people. The server's own words are for developers.

/** @type {Record<string, string>} */
const TEXTS = {
  blocked: "One of you has blocked the other.",
  forbidden: "You are not allowed to do that.",
  not_found: "It no longer exists, or you are not a member.",
  conflict: "Something else was sent under the same id.",
  limit_reached: "There is no room for more.",
  no_change: "That is already so.",
  too_large: "It is too long.",
  rate_limited: "That was too much at once. Try again in a moment.",
  lost: "There is no connection. Try again when it is back.",
};

/** @param {unknown} refusal an error, or the `reason` of something that was not sent */
export function refusalText(refusal) {
  const { code = "", name, message } = /** @type {{ code?: string, name?: string, message: string }} */ (refusal);
  if (name === "OutboxFull") return "Too many messages are waiting to be sent. Wait for the connection to come back.";
  return TEXTS[code] ?? message.replace(/\.?$/, ".");
}
