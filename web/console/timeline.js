// The timeline: a lane for each kind of event over the period of the charts, and below it the events in words.

import { h, rows, setText } from "./dom.js";
import { partOf } from "./history.js";
import { nodeName, span, time } from "./words.js";

/** @type {Record<TimelineEntry["kind"], { label: string, lane: string }>} */
const KINDS = {
  fail_over: { label: "Fail-over", lane: "Failures" },
  outage: { label: "Outage", lane: "Failures" },
  move: { label: "Move", lane: "Moves" },
  rebalance: { label: "Rebalance", lane: "Rebalances" },
  process: { label: "Process", lane: "Other" },
  setting: { label: "Setting", lane: "Other" },
};

/** The entries that are shown until the reader asks for all. */
const LATEST = 6;

/** @typedef {{ entry: TimelineEntry, state: State, period: Period }} Item */

/** @returns {Pane} */
export function timelinePane() {
  const idOf = (/** @type {Item} */ { entry }) => entry.id;
  const lanes = [...new Set(Object.values(KINDS).map(({ lane }) => lane))].map((name) => {
    const track = h("div", { class: "track" });
    return { name, track, show: rows(track, idOf, mark) };
  });
  const [from, to] = [h("span", {}), h("span", {}, "now")];
  const picture = h(
    "div",
    { class: "lanes", "aria-hidden": "true" },
    ...lanes.flatMap(({ name, track }) => [h("span", {}, name), track]),
    h("div", { class: "axis" }, from, to),
  );
  const list = h("ol", { class: "entries", testid: "timeline", "aria-label": "Events, newest first" });
  const show = rows(list, idOf, entryRow);
  const none = h("p", { class: "quiet" });
  const more = h("button", { type: "button", class: "small", testid: "all-events" });
  let showsAll = false;
  const unfold = () => {
    const entries = [...list.querySelectorAll("li")];
    entries.forEach((entry, index) => entry.classList.toggle("folded", !showsAll && index >= LATEST));
    more.hidden = entries.length <= LATEST;
    setText(more, showsAll ? "Show fewer" : `Show all ${entries.length}`);
  };
  more.addEventListener("click", () => {
    showsAll = !showsAll;
    unfold();
  });
  return {
    element: h("div", {}, picture, none, list, more),
    update: (state, period) => {
      const items = state.timeline.map((entry) => ({ entry, state, period }));
      const inPeriod = items.filter(({ entry }) => (endOf(entry, state) ?? -Infinity) >= period.fromMs);
      for (const lane of lanes) lane.show(inPeriod.filter(({ entry }) => KINDS[entry.kind].lane === lane.name));
      setText(from, time(period.fromMs, state.at_ms));
      setText(none, `Nothing has happened since ${nodeName(state.node)} started.`);
      none.hidden = items.length > 0;
      list.hidden = !none.hidden;
      show(items);
      unfold();
    },
  };
}

/** @type {(entry: TimelineEntry, state: State) => number | null} */
const endOf = (entry, state) => (entry.is_running ? state.at_ms : (entry.until_ms ?? entry.at_ms));

/** @param {Item} first */
function mark(first) {
  const element = h("span", { class: `event ${first.entry.kind}` });
  const update = (/** @type {Item} */ { entry, state, period }) => {
    const [from, to] = [entry.at_ms, endOf(entry, state)].map((atMs) => partOf(period, atMs ?? period.fromMs));
    element.style.setProperty("--from", from.toFixed(4));
    element.style.setProperty("--length", (to - from).toFixed(4));
    element.title = entry.text;
  };
  return { element, update };
}

/** @param {Item} first */
function entryRow({ entry: { kind } }) {
  const [when, text, detail] = [h("span", { class: "quiet" }), h("span", {}), h("span", { class: "about" })];
  const label = h("span", { class: `kind ${kind}` }, KINDS[kind].label);
  const update = (/** @type {Item} */ { entry, state }) => {
    const end = endOf(entry, state);
    const seconds = entry.at_ms === null || end === null ? 0 : (end - entry.at_ms) / 1_000;
    const duration = seconds < 1 ? null : entry.is_running ? `${span(seconds)} so far.` : `Duration: ${span(seconds)}.`;
    setText(when, entry.at_ms === null ? "earlier" : time(entry.at_ms, state.at_ms));
    setText(text, entry.text);
    setText(detail, [entry.detail, duration].filter(Boolean).join(" "));
  };
  return { element: h("li", { "data-kind": kind }, when, label, h("div", {}, text, " ", detail)), update };
}
