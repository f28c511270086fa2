// The queue of reports and held messages, and beside it the one that is open.

import { h, iconButton } from "../../elements/ui/dom.js";
import * as icons from "../../elements/ui/icons.js";
import { hrefOf } from "../model/places.js";
import { blank } from "./parts.js";
import { chosenReport, reportList } from "./report-list.js";
import { reportScreen } from "./report.js";

/** @typedef {import("../model/places.js").Place} Place */

const stateOf = (/** @type {Place} */ place) => (place.query.get("state") === "resolved" ? "resolved" : "open");
const hrefOfList = (/** @type {string} */ state) => hrefOf("reports", "", state === "open" ? {} : { state });

export function queueScreen(/** @type {Desk} */ desk, /** @type {Place} */ place) {
  const state = stateOf(place);
  /** @type {Map<string, { report: ReportSummary, row: HTMLElement }>} */
  const listed = new Map();
  let current = "";
  const empty = () =>
    state === "open"
      ? blank(icons.check, "All clear", "No report and no held message is waiting.")
      : blank(icons.archive, "Nothing yet", "Reports are listed here once they are resolved.");
  const query = { state, order: state === "open" ? "oldest" : "newest" };
  const list = reportList(desk, query, empty, (report, row) => {
    listed.set(report.report_id, { report, row });
    row.ariaCurrent = report.report_id === current ? "true" : null;
  });
  const tab = (/** @type {string} */ of, /** @type {string} */ label) =>
    h("a", { href: hrefOfList(of), "aria-current": of === state && "page" }, label);
  const refresh = iconButton("Refresh", icons.refresh, { onclick: list.reload });
  const side = h(
    "section",
    { class: "queue-list", "aria-label": "Queue" },
    h("header", {}, h("h1", { tabindex: -1 }, "Reports"), refresh),
    h("div", { class: "tabs" }, tab("open", "Open"), tab("resolved", "Resolved")),
    list.element,
  );
  const element = h("div", { class: "queue" }, side, h("div", { class: "screen" }));

  /** Goes on to the next report, as somebody who works through the queue wants. */
  function resolved(/** @type {string} */ id) {
    const item = listed.get(id)?.row.parentElement;
    const next = item?.nextElementSibling?.querySelector("a")?.hash;
    if (next) item?.remove();
    else list.reload();
    listed.delete(id);
    if (id === current) location.hash = next ?? hrefOfList(state);
  }

  async function open(/** @type {string} */ id) {
    current = id;
    for (const [key, { row }] of listed) row.ariaCurrent = key === id ? "true" : null;
    const summary = listed.get(id)?.report ?? chosenReport(id);
    await desk.names.learn([summary?.reporter_id]);
    if (id !== current) return element;
    const back = h("a", { class: "back", href: hrefOfList(state) }, icons.back(), "Reports");
    const content = id
      ? [back, reportScreen(desk, id, summary, () => resolved(id))]
      : [blank(icons.shield, "Choose a report", "Its evidence is shown once you have given a reason.")];
    element.lastElementChild?.replaceWith(h("div", { class: "screen" }, ...content));
    element.classList.toggle("has-report", Boolean(id));
    return element;
  }

  return { open, shows: (/** @type {Place} */ other) => stateOf(other) === state };
}
