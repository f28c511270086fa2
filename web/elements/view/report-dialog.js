// Reports a message, a user or a conversation to the moderators.

import { toast } from "../ui/announce.js";
import { openDialog } from "../ui/dialog.js";
import { h, setText } from "../ui/dom.js";
import { errorLine, field, select } from "../ui/fields.js";
import { refusalText } from "../words/refusals.js";
import { t } from "../words/texts.js";

/** @typedef {import("../tertulia-client/index.js").ReportReason} ReportReason */
/** @typedef {import("../tertulia-client/index.js").ReportTarget} ReportTarget */

/** A comment has at most 2,000 bytes, and a UTF-16 unit takes at most three. */
const COMMENT_MAX = 666;

/**
 * @param {Client} client
 * @param {ReportTarget} target
 */
export function openReportDialog(client, target) {
  const error = errorLine();
  const reason = select({ "": t.web.chooseReason, ...t.reasons }, "", () => setText(error, ""));
  reason.required = true;
  const comment = h("textarea", { rows: 3, maxlength: COMMENT_MAX, dir: "auto" });
  const send = h("button", { class: "primary danger", testid: "report-send" }, t.reportSend);
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    send.disabled = true;
    try {
      await client.report(target, /** @type {ReportReason} */ (reason.value), { comment: comment.value.trim() });
      dialog.close();
      toast(t.reported);
    } catch (refusal) {
      setText(error, refusalText(refusal));
      send.disabled = false;
    }
  };
  const dialog = openDialog(
    { title: t.report, testid: "report-dialog" },
    h("p", {}, "disclosure" in target ? t.reportDiscloses : t.reportHint),
    h("form", { class: "form", onsubmit }, field(t.web.reason, reason), field(t.reportComment, comment), error, send),
  );
  reason.focus();
}
