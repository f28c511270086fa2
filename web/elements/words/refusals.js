// Why something was refused, for people. The server's own words are for developers.

import { isolated } from "./names.js";
import { format, t } from "./texts.js";
import { endTime } from "./time.js";

/** @typedef {import("../tertulia-client/protocol.js").Refusal} Refusal */

/** @returns {string | undefined} */
function textOfCode(code = "") {
  const { wrong_recovery_key } = t.encryption;
  return new Map(Object.entries({ ...t.errors, ...t.web.errors, wrong_recovery_key })).get(code);
}

/** @param {import("../tertulia-client/protocol.js").Moderation} moderation */
export function moderationText({ kind, reason = "", until_ms, conversation_id }) {
  const what = kind === "sanctioned" && conversation_id ? t.web.sanctionedHere : (textOfCode(kind) ?? t.errors.refused);
  return [what, until_ms && format(t.until, { time: endTime(until_ms) }), isolated(reason)].filter(Boolean).join(" ");
}

/** @param {unknown} refusal an error, or the `reason` of something that was not sent */
export function refusalText(refusal) {
  const { code, detail, name, moderation } = /** @type {Error & Partial<Refusal> & { detail?: string }} */ (
    refusal ?? {}
  );
  if (moderation) return moderationText(moderation);
  if (name === "OutboxFull") return t.errors.outbox_full;
  const text = textOfCode(detail) ?? textOfCode(code);
  if (!text) console.warn("tertulia:", refusal);
  return text ?? t.errorHint;
}
