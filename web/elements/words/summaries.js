// Things in one line, in the page's language.

import { kindOf } from "../model/content.js";
import { summaryOf } from "../tertulia-client/views/index.js";
import { t, words } from "./texts.js";

/** For screen readers. */
export function fileLabel(/** @type {ShownFile} */ file) {
  const kind = kindOf(file);
  return kind === "voice" ? t.voiceMessage : `${t[kind === "audio" ? "file" : kind]}: ${file.name}`;
}

/**
 * The summary of an event, with its decrypted text and its unsent edits.
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {ChatEvent} event
 */
export function eventText(client, conversation, event) {
  const message = client.excerpt(conversation, [event]).find((it) => it.type === "message");
  return summaryOf(words, message ?? { event, isDeleted: true });
}

/** A count that fits a badge; empty for 0. */
export const badgeText = (/** @type {number} */ count) => (count > 999 ? "999+" : String(count || ""));
