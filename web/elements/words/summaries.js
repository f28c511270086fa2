// Things in one line, in the page's language.

import { kindOf } from "../model/content.js";
import { t } from "./texts.js";

/** For screen readers. */
export function fileLabel(/** @type {ShownFile} */ file) {
  const kind = kindOf(file);
  return kind === "voice" ? t.voiceMessage : `${t[kind === "audio" ? "file" : kind]}: ${file.name}`;
}

/** A count that fits a badge; empty for 0. */
export const badgeText = (/** @type {number} */ count) => (count > 999 ? "999+" : String(count || ""));
