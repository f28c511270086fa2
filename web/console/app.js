// Entry point: lays the page out, and polls the node while the page is visible.

import { chartsPane } from "./charts.js";
import { checksPane, findingsPane } from "./checks.js";
import { countWaiting, findings } from "./cluster.js";
import { h, rows, setText } from "./dom.js";
import { NO_HISTORY, RANGES, periodOf } from "./history.js";
import { nodesPane, storesPane } from "./members.js";
import { Operator } from "./operator.js";
import { busyPane, movesPane, queuesPane } from "./panes.js";
import { processesPane } from "./processes.js";
import { Ring } from "./ring.js";
import { timelinePane } from "./timeline.js";
import { clockTime, nodeName } from "./words.js";

const STATE_EVERY_MS = 1_000;
/** Half of the history's step. */
const HISTORY_EVERY_MS = 5_000;
/** The node waits for others for less than this. */
const ANSWER_WITHIN_MS = 3_000;
const MARKS = { bad: "✕", warn: "!", note: "i", good: "✓" };

/** @type {State | null} */
let state = null;
let history = NO_HISTORY;
let historyAskedAt = -Infinity;
let range = RANGES[0];
/** @type {Map<number, number>} */
let waiting = new Map();

const operator = new Operator(() => {
  showLock();
  poll();
});
const ring = new Ring();
const where = h("h1", {}, "Tertulia");
const live = h("span", { class: "live", testid: "live", role: "status" }, "connecting…");
const lock = h("button", { type: "button", class: "small", testid: "operator", hidden: true, onclick: switchOperator });
const verdict = h("ul", { class: "verdict", testid: "verdict", "aria-live": "polite" });
const showVerdict = rows(verdict, (/** @type {Finding} */ { text }) => text, findingRow);
const panes = {
  charts: chartsPane(),
  nodes: nodesPane((node) => state && operator.changeNode(node, state)),
  stores: storesPane(),
  timeline: timelinePane(),
  processes: processesPane(),
  moves: movesPane((line) => state && operator.abort(line, state)),
  queues: queuesPane(),
  busy: busyPane(),
  checks: checksPane(),
  findings: findingsPane(),
};
const move = h("button", { type: "button", class: "small for-operator", testid: "move-slots" }, "Move slots…");
move.addEventListener("click", () => state && operator.move(ring.slot, state));
const findingsCard = card("Findings", panes.findings.element);
const main = h(
  "main",
  { hidden: true },
  verdict,
  findingsCard,
  panes.charts.element,
  h(
    "div",
    { class: "columns" },
    h(
      "div",
      { class: "column" },
      card("Nodes", panes.nodes.element),
      card("Stores", panes.stores.element),
      card("Timeline", panes.timeline.element),
    ),
    h(
      "div",
      { class: "column" },
      card("Slots", ring.element, legend()),
      card("Moves between stores", panes.moves.element, move),
      card("Job queues in Redis", panes.queues.element),
      card("Busiest slots", panes.busy.element),
      card("Checks", panes.checks.element),
    ),
  ),
  card("Processes", panes.processes.element),
);
document.body.append(h("header", {}, where, live, rangeSwitch(), lock), main);

/** @type {(title: string, ...content: Element[]) => Element} */
function card(title, ...content) {
  return h("section", { "aria-label": title }, h("h2", {}, title), ...content);
}

function legend() {
  const marks = { absent: "owner absent", moving: "moving", fresh: "new owner", load: "events/s" };
  const entries = Object.entries(marks).map(([mark, text]) =>
    h("li", {}, h("span", { class: `legend-${mark}`, "aria-hidden": "true" }), text),
  );
  return h("ul", { class: "legend" }, ...entries);
}

function rangeSwitch() {
  const choices = RANGES.map((it) => {
    const choose = () => {
      [range, historyAskedAt] = [it, -Infinity];
      poll();
    };
    return h(
      "label",
      {},
      h("input", { type: "radio", name: "range", checked: it === range, onchange: choose }),
      it.name,
    );
  });
  return h("div", { class: "ranges", role: "radiogroup", "aria-label": "Period of the charts" }, ...choices);
}

/** @param {Finding} finding */
function findingRow({ level, text }) {
  const mark = h("span", { class: "verdict-mark", "aria-hidden": "true" }, MARKS[level]);
  return { element: h("li", { "data-level": level }, mark, text), update: () => {} };
}

function switchOperator() {
  if (operator.isOn) operator.signOut();
  else operator.signIn();
}

/** @param {State} now */
function show(now) {
  findingsCard.toggleAttribute("hidden", now.findings.length === 0);
  if (now.at_ms !== state?.at_ms) waiting = countWaiting(waiting, now);
  state = now;
  const found = findings(now, waiting);
  showVerdict(found);
  ring.update(now);
  const period = periodOf(history, range.ms, now.at_ms);
  for (const pane of Object.values(panes)) pane.update(now, period);
  setText(where, `Tertulia · ${nodeName(now.node)}`);
  const [{ level }] = found;
  document.title = `${level === "good" ? "" : `${MARKS[level]} `}Tertulia ${nodeName(now.node)}`;
  showLock();
  main.hidden = false;
  // For scripts that wait for the page: it has a state, and enough history to draw lines.
  main.toggleAttribute("data-ready", period.at_ms.length > 1);
}

function showLock() {
  lock.hidden = !state?.can_change;
  setText(lock, operator.isOn ? "Lock" : "Operator…");
}

/** @param {boolean} isLive */
function showLive(isLive) {
  document.body.classList.toggle("is-lost", !isLive);
  if (isLive) setText(live, state?.can_change ? "live" : "live · read-only");
  else if (state) setText(live, `${nodeName(state.node)} does not answer. Last update: ${clockTime(state.at_ms)}`);
  else setText(live, "The node does not answer.");
}

let isPolling = false;
/** @type {number | undefined} */
let nextPoll;

/** Now, and then each second while the page is visible. */
async function poll() {
  if (document.hidden || isPolling) return;
  clearTimeout(nextPoll);
  const began = performance.now();
  isPolling = true;
  const wantsHistory = began - historyAskedAt >= HISTORY_EVERY_MS;
  if (wantsHistory) historyAskedAt = began;
  const [now, columns] = await Promise.all([get("state"), wantsHistory ? get(`history/${range.source}`) : null]);
  isPolling = false;
  nextPoll = setTimeout(poll, Math.max(0, STATE_EVERY_MS - (performance.now() - began)));
  history = columns ?? history;
  if (now) show(now);
  showLive(now !== null);
}

/**
 * `null` if the node does not answer.
 * @param {string} path
 */
async function get(path) {
  try {
    const answer = await fetch(`console/${path}`, { signal: AbortSignal.timeout(ANSWER_WITHIN_MS) });
    return answer.ok ? await answer.json() : null;
  } catch {
    return null;
  }
}

document.addEventListener("visibilitychange", () => poll());
poll();
