// One report: who and what, its evidence once a reason is given, and the decision.

import { fill, h } from "../../elements/ui/dom.js";
import { field } from "../../elements/ui/fields.js";
import * as icons from "../../elements/ui/icons.js";
import { reportPath } from "../model/api.js";
import { hrefOf } from "../model/places.js";
import { actorOf, dateAndTime, isUrgent, plain, reportTitle } from "../words/labels.js";
import { peopleIn } from "./events.js";
import { evidenceOf } from "./evidence.js";
import { form, reasonGate } from "./forms.js";
import { removeMany, sanction } from "./measures.js";
import { action, heading, note, sheet, tag, time, titles, toast, userRow } from "./parts.js";
import { emblemOf, subjectOf } from "./report-list.js";

/** What each button says, by outcome; the main one is last. */
const OF_REPORT = { dismissed: "Dismiss", actioned: "Resolve as actioned" };
const OF_HELD = { discarded: "Discard", released: "Release" };

/**
 * @param {Desk} desk
 * @param {string} id
 * @param {ReportSummary | undefined} summary absent if the report was reached by a link
 * @param {() => void} resolved
 */
export function reportScreen(desk, id, summary, resolved) {
  async function reveal(/** @type {string} */ reason) {
    /** @type {ReportDetails} */
    const report = await desk.api.get(reportPath(id), {}, reason);
    const { message, context = [] } = report.evidence ?? {};
    await desk.names.learn([
      report.user_id,
      report.reporter_id,
      ...peopleIn(message ? [message, ...context] : context),
    ]);
    const evidence = sheet("Evidence", ...evidenceOf(desk, report, reason));
    fill(element, ...top(desk, report), evidence, !report.resolution && decision(desk, report, reason, resolved));
    evidence.tabIndex = -1;
    evidence.focus({ preventScroll: true });
  }
  const text = "The evidence is what people wrote. Your name and your reason go into the audit log first.";
  const suggestion = summary && !summary.resolution ? "Deciding on this report" : undefined;
  const gate = desk.moderates
    ? reasonGate({ text, suggestion, action: "Show the evidence" }, reveal)
    : note(icons.shield, "Only moderators and admins can see the evidence.");
  const known = summary ? top(desk, summary) : [heading(null, "Report", h("code", {}, id))];
  const element = h("div", { class: "stack" }, ...known, sheet("Evidence", gate));
  return element;
}

function top(/** @type {Desk} */ desk, /** @type {ReportSummary & { note?: string | null }} */ report) {
  const { user_id, reporter_id, conversation_id, rule, resolution } = report;
  const facts = [
    h("span", {}, subjectOf(desk, report), " · ", time(report.created_at_ms)),
    !resolution && isUrgent(report) && tag("Urgent", "bad"),
    rule && tag(`Held by ${rule}`, "marked"),
  ];
  const conversation =
    conversation_id &&
    h(
      "a",
      { class: "row", href: hrefOf("conversations", conversation_id) },
      h("span", { class: "emblem" }, icons.bubble()),
      titles("Conversation", "Members and log"),
    );
  const parties = h(
    "div",
    { class: "sheet parties" },
    user_id && userRow(desk, user_id, reporter_id ? "Reported" : "Sender"),
    reporter_id && userRow(desk, reporter_id, "Reporter"),
    conversation,
  );
  const ended =
    resolution &&
    sheet(
      plain(resolution.outcome),
      h(
        "p",
        { class: "quiet" },
        `By ${actorOf(resolution.resolved_by).name}, ${dateAndTime(resolution.resolved_at_ms)}`,
      ),
      report.note && h("p", { class: "quote" }, report.note),
      resolution.failed && note(icons.warning, `The message could not be sent any more: ${plain(resolution.failed)}.`),
    );
  return [heading(emblemOf(report), reportTitle(report), ...facts), parties, ended];
}

/**
 * @param {Desk} desk
 * @param {ReportDetails} report
 * @param {string} reason
 * @param {() => void} resolved
 */
function decision(desk, report, reason, resolved) {
  const target = report.user_id && { user: report.user_id, conversation: report.conversation_id };
  const measures =
    target &&
    h(
      "div",
      { class: "actions" },
      action(icons.block, "Sanction", () => sanction(desk, target)),
      action(icons.trash, "Remove messages", () => removeMany(desk, target)),
    );
  // In a text area, Enter presses no button.
  const words = h("textarea", { rows: 2, maxlength: 600 });
  let outcome = "";
  const buttons = Object.entries(report.kind === "held" ? OF_HELD : OF_REPORT).map(([value, label], index) =>
    h("button", { class: index ? "primary" : "secondary", onclick: () => (outcome = value) }, label),
  );
  async function send() {
    const body = { outcome, note: words.value.trim() };
    await desk.api.call("POST", `${reportPath(report.report_id)}/resolution`, { body, reason }).then(
      () => toast(`The report is resolved as ${plain(body.outcome).toLowerCase()}.`),
      (error) => (error.code === "no_change" ? toast("Somebody else has decided otherwise.") : Promise.reject(error)),
    );
    resolved();
  }
  const fields = [field("Note for other moderators (optional)", words)];
  return sheet("Decision", measures, form(send, fields, h("div", { class: "buttons" }, ...buttons)));
}
