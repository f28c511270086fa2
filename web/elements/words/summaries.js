// Things in one line, in the page's language.

import { kindOf } from "../model/content.js";
import { t } from "./texts.js";

/** For screen readers. */
export function fileLabel(/** @type {ShownFile} */ file) {
  const kind = kindOf(file);
  return kind === "voice" ? t.voiceMessage : `${t[kind === "audio" ? "file" : kind]}: ${file.name}`;
}

/** For screen readers: why an answer is not complete. Empty for any other message. */
export function answerEnding(/** @type {ChatEvent} */ { answer }) {
  const status = answer?.status;
  if (status === "waiting") return t.answer.approvalRequest;
  return status === "stopped" || status === "failed" || status === "interrupted" ? t.answer[status] : "";
}

/** A count that fits a badge; empty for 0. */
export const badgeText = (/** @type {number} */ count) => (count > 999 ? "999+" : String(count || ""));
