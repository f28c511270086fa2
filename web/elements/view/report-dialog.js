// Reports a message, a user or a conversation to the moderators.

import { toast } from "../ui/announce.js";
import { openDialog } from "../ui/dialog.js";
import { h, setText } from "../ui/dom.js";
import { errorLine, field, select } from "../ui/fields.js";
import { refusalText } from "../words/refusals.js";

/** @typedef {import("../tertulia-client/index.js").ReportReason} ReportReason */
/** @typedef {import("../tertulia-client/index.js").ReportTarget} ReportTarget */

/** @type {Record<ReportReason | "", string>} */
const REASONS = {
  "": "Choose a reason",
  spam: "Spam",
  scam: "Scam or fraud",
  harassment: "Harassment or bullying",
  hate: "Hate speech",
  violence: "Violence or threats",
  sexual: "Unwanted sexual content",
  child_safety: "A child is at risk",
  self_harm: "Suicide or self-harm",
  impersonation: "Pretending to be somebody else",
  illegal: "Something illegal",
  other: "Something else",
};
/** A comment has at most 2,000 bytes, and a UTF-16 unit takes at most three. */
const COMMENT_MAX = 666;

/**
 * @param {Client} client
 * @param {string} title
 * @param {ReportTarget} target
 */
export function openReportDialog(client, title, target) {
  const error = errorLine();
  const reason = select(REASONS, "", () => setText(error, ""));
  reason.required = true;
  const comment = h("textarea", { rows: 3, maxlength: COMMENT_MAX, dir: "auto" });
  const send = h("button", { class: "primary danger", testid: "report-send" }, "Send report");
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    send.disabled = true;
    try {
      await client.report(target, /** @type {ReportReason} */ (reason.value), { comment: comment.value.trim() });
      dialog.close();
      toast("Thank you. The moderators have your report.");
    } catch (refusal) {
      setText(error, refusalText(refusal));
      send.disabled = false;
    }
  };
  const message =
    "disclosure" in target ? "this message, decrypted, and its files" : "this message and a few around it";
  const shared = target.message_id ? message : "the newest messages here";
  const dialog = openDialog(
    { title, testid: "report-dialog" },
    h("p", {}, `Moderators will see ${shared}. Nobody else is told.`),
    h("form", { class: "form", onsubmit }, field("Reason", reason), field("Details (optional)", comment), error, send),
  );
  reason.focus();
}
