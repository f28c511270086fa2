// Reports as rows. They hold nothing that anybody wrote.

import { h } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { isolated } from "../../elements/tertulia-client/views/index.js";
import { hrefOf } from "../model/places.js";
import { isUrgent, plain, reportTitle } from "../words/labels.js";
import { paged, tag, time, titles } from "./parts.js";

const PAGE = 25;
/** The report whose row was used last. Its screen can show this much before a reason is given. @type {ReportSummary | undefined} */
let chosen;
export const chosenReport = (/** @type {string} */ id) => (chosen?.report_id === id ? chosen : undefined);

const ICONS = { message: icons.bubble, user: icons.people, conversation: icons.people, held: icons.clock };

export function emblemOf(/** @type {ReportSummary} */ report) {
  const tone = report.resolution ? "" : isUrgent(report) ? "bad" : report.kind === "held" ? "marked" : "";
  return h(
    "span",
    { class: `emblem ${tone}` },
    (isUrgent(report) ? icons.warning : (ICONS[report.kind] ?? icons.info))(),
  );
}

/** “Message by Ana”. */
export function subjectOf(/** @type {Desk} */ desk, /** @type {ReportSummary} */ { kind, user_id }) {
  if (!user_id) return "A conversation";
  return `${kind === "user" ? "The user" : "Message by"} ${isolated(desk.names.of(user_id))}`;
}

/**
 * `shown` gets each report with its row.
 * @param {Desk} desk
 * @param {{ state: string, order: string, user_id?: string }} query
 * @param {() => HTMLElement} empty
 * @param {(report: ReportSummary, row: HTMLElement) => void} [shown]
 */
export function reportList(desk, query, empty, shown) {
  async function read(/** @type {string | undefined} */ cursor) {
    /** @type {{ reports: ReportSummary[], next_cursor?: string }} */
    const page = await desk.api.get("/reports", { ...query, cursor, limit: PAGE });
    await desk.names.learn(page.reports.map((report) => report.user_id));
    const rows = page.reports.map((report) => {
      const { report_id, resolution, created_at_ms } = report;
      const row = h(
        "a",
        { class: "row", testid: "report", href: hrefOf("reports", report_id, resolution ? { state: "resolved" } : {}) },
        emblemOf(report),
        titles(reportTitle(report), subjectOf(desk, report)),
        resolution ? tag(plain(resolution.outcome)) : h("small", {}, time(created_at_ms)),
      );
      row.addEventListener("click", () => (chosen = report));
      shown?.(report, row);
      return row;
    });
    return { rows, next: page.next_cursor };
  }
  return paged(read, { empty });
}
