// A report's evidence: the reported message among those around it, and how far it can be trusted.

import { h } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { reportPath } from "../model/api.js";
import { ENCRYPTED_TYPE, decryptedUrl } from "../model/encrypted-files.js";
import { eventRow } from "./events.js";
import { note, nothing } from "./parts.js";

const FRANKING = {
  verified: "The chat is encrypted. The reporter disclosed this message, and it is proven to be what the sender sent.",
  uncommitted: "The chat is encrypted, and the sender’s app left no proof. This text is only the reporter’s word.",
  mismatch: "The reporter disclosed this text, but it does not match the stored message. It is false, or was edited.",
};

export function evidenceOf(
  /** @type {Desk} */ desk,
  /** @type {ReportDetails} */ report,
  /** @type {string} */ reason,
) {
  const { evidence, comment, kind } = report;
  if (!evidence) return [nothing("The evidence is no longer kept.")];
  const options = { reason, hasText: true, mayRemove: true };
  const rows = evidence.context.map((event) => eventRow(desk, event, options));
  const { message } = evidence;
  if (message) {
    const held = message.kind === "edit" ? "Held edit" : "Held";
    const own = kind === "held" ? { mark: held, mayRemove: false } : { mark: "Reported" };
    const { event, fileUrl } = disclosed(desk, report, message, reason);
    const place = kind === "held" ? rows.length : evidence.context.filter((it) => it.seq < message.seq).length;
    rows.splice(place, 0, eventRow(desk, event, { ...options, ...own, fileUrl }));
  }
  const quoted = (/** @type {string} */ label, /** @type {string | null | false} */ text) =>
    text && h("div", {}, h("p", { class: "label" }, label), h("p", { class: "quote" }, text));
  return [
    quoted("The reporter’s comment", comment),
    quoted("The user’s name at the time", kind === "user" && evidence.user_name),
    quoted("The group’s name at the time", kind === "conversation" && evidence.group_name),
    quoted("The group’s description at the time", kind === "conversation" && evidence.group_description),
    rows.length ? h("div", {}, ...rows) : nothing("No messages belong to this report."),
    trust(report, evidence),
  ];
}

/**
 * The message with what the reporter disclosed of it, and the way to its files. A sender can put plain files beside a
 * ciphertext, so a stored file is left out only if it is encrypted and a disclosed one stands for it.
 */
function disclosed(
  /** @type {Desk} */ desk,
  /** @type {ReportDetails} */ { report_id, evidence },
  /** @type {ChatEvent} */ message,
  /** @type {string} */ reason,
) {
  const stored = async (/** @type {number} */ index) =>
    (await desk.api.get(`${reportPath(report_id)}/attachments/${index}`, {}, reason)).url;
  if (!evidence?.disclosure) return { event: message, fileUrl: stored };
  const { content, files } = evidence.disclosure;
  const all = message.attachments ?? [];
  const others = all.filter(
    (it) => it.content_type !== ENCRYPTED_TYPE || !files.some((file) => file.attachment_key === it.key),
  );
  const described = files.map(({ attachment_key: key, name, file: { content_type, size_bytes } }) => {
    return { key, name, content_type, size_bytes };
  });
  const attachments = [...described, ...others];
  async function fileUrl(/** @type {number} */ index) {
    if (index >= files.length) return stored(all.indexOf(others[index - files.length]));
    const place = all.findIndex((it) => it.key === files[index].attachment_key);
    if (place < 0) throw new Error("the message has no such file");
    return decryptedUrl(await stored(place), files[index]);
  }
  return { event: { ...message, content, attachments }, fileUrl };
}

function trust(/** @type {ReportDetails} */ { kind, verified }, /** @type {Evidence} */ { franking, message }) {
  if (kind === "held") return note(icons.clock, "Nobody has received this message. Releasing it sends it.");
  if (franking === "verified") return note(icons.shield, FRANKING.verified);
  if (kind !== "message" || verified)
    return note(icons.info, "This is a copy from the time of the report. Later edits and deletions do not change it.");
  const lost = message?.ciphertext ? "has encrypted text that was not disclosed" : "was deleted before it was reported";
  const warning = note(icons.warning, franking ? FRANKING[franking] : `The message ${lost}.`);
  warning.classList.add("bad");
  return warning;
}
