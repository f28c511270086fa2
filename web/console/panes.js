// The small panes: moves between stores, job queues and the busiest slots.

import { planText, progressOf } from "./cluster.js";
import { h, rows, setPart, setText, table } from "./dom.js";
import { count, nodeName, number, slotRanges, span } from "./words.js";

const BUSIEST = 5;

/**
 * @typedef {{ line: MoveLine, stores: StoreLine[] }} MoveItem
 * @typedef {{ slot: number, events_per_s: number, top: number, owner: number | null }} BusyItem
 */

/**
 * @param {(line: MoveLine) => void} abort The action of a move's button, which only an operator sees.
 * @returns {Pane}
 */
export function movesPane(abort) {
  const none = h("p", { class: "quiet" }, "No slots are moving.");
  const done = h("span", { class: "bar moving-bar", "aria-hidden": "true" });
  const planned = h("strong", {});
  const plan = h("p", { class: "plan", testid: "plan" }, planned, done);
  const list = h("ul", { class: "lines" });
  const show = rows(
    list,
    (/** @type {MoveItem} */ { line }) => line.move,
    ({ line }) => moveRow(line, abort),
  );
  return {
    element: h("div", { testid: "moves" }, plan, none, list),
    update: ({ moves, stores, rebalance }) => {
      plan.hidden = rebalance === null;
      done.hidden = rebalance?.end !== null;
      if (rebalance) {
        setText(planned, planText(rebalance));
        setPart(done, rebalance.slots_moved / Math.max(1, rebalance.slots_moved + rebalance.slots_left));
      }
      none.hidden = moves.length > 0;
      show(moves.map((line) => ({ line, stores })));
    },
  };
}

/**
 * @param {MoveLine} first
 * @param {(line: MoveLine) => void} abort
 */
function moveRow(first, abort) {
  const [title, text, error] = [h("strong", {}), h("span", { class: "about" }), h("p", { class: "bad-text" })];
  const filled = h("span", { class: "bar moving-bar", "aria-hidden": "true" });
  const button = h(
    "button",
    { type: "button", class: "small for-operator", testid: "abort", onclick: () => abort(first) },
    "Abort…",
  );
  const element = h(
    "li",
    { testid: "move", "data-move": first.move },
    h("div", { class: "line" }, h("div", {}, title, " ", text), button),
    filled,
    error,
  );
  const update = (/** @type {MoveItem} */ { line, stores }) => {
    const name = (/** @type {number} */ id) => stores.find((store) => store.store === id)?.name ?? `${id}`;
    const { part, text: progress } = progressOf(line);
    setText(title, `${count(line.slots.length, "slot")}: ${name(line.source)} → ${name(line.target)}`);
    setText(text, `move ${line.move} · ${progress}`);
    title.title = `slots ${slotRanges(line.slots)}`;
    filled.hidden = part === null;
    setPart(filled, part ?? 0);
    setText(error, line.progress?.error ?? "");
    button.disabled = !line.can_abort;
  };
  return { element, update };
}

/** @returns {Pane} */
export function queuesPane() {
  const none = h("p", { class: "quiet" });
  const body = h("tbody", {});
  const show = rows(body, (/** @type {QueueLine} */ line) => line.queue, queueRow);
  const queueTable = table("queues", ["Queue", "Waiting", "Retrying", "Dead"], body);
  return {
    element: h("div", {}, none, queueTable),
    update: ({ queues }) => {
      setText(none, queues === null ? "Redis does not answer." : "Queues are turned off.");
      queueTable.hidden = !queues?.length;
      none.hidden = !queueTable.hidden;
      show(queues ?? []);
    },
  };
}

/** @param {QueueLine} first */
function queueRow({ queue }) {
  const shown = /** @type {const} */ (["waiting", "retrying", "dead"]).map((field) => {
    const [figure, about] = [h("span", { class: "figure" }), h("span", { class: "about" })];
    const update = (/** @type {QueueLine} */ line) => {
      setText(figure, number(line[field]));
      // The oldest unfinished job is one that waits, or else one that is retried.
      const hasOldest = field === (line.waiting > 0 ? "waiting" : "retrying");
      const seconds = field === "dead" ? line.oldest_dead_s : hasOldest ? line.oldest_waiting_s : null;
      setText(about, seconds === null ? "" : `for ${span(seconds)}`);
      figure.classList.toggle("bad-text", field === "dead" && line.dead > 0);
    };
    return { cell: h("td", {}, figure, about), update };
  });
  const name = h("th", { scope: "row" }, h("strong", {}, queue));
  const element = h("tr", { testid: "queue" }, name, ...shown.map(({ cell }) => cell));
  return { element, update: (/** @type {QueueLine} */ line) => shown.forEach(({ update }) => update(line)) };
}

/** @returns {Pane} */
export function busyPane() {
  const none = h("p", { class: "quiet" }, "No events in the last seconds.");
  const list = h("ol", { class: "busy", testid: "busy-slots" });
  const show = rows(list, (/** @type {BusyItem} */ line) => line.slot, busyRow);
  return {
    element: h("div", {}, none, list),
    update: ({ busy_slots: busy, slots }) => {
      none.hidden = busy.length > 0;
      const top = busy[0]?.events_per_s;
      show(busy.slice(0, BUSIEST).map((line) => ({ ...line, top, owner: slots.owner[line.slot] })));
    },
  };
}

/** @param {BusyItem} first */
function busyRow({ slot }) {
  const [owner, figure] = [h("span", { class: "about" }), h("span", { class: "figure" })];
  const filled = h("span", { class: "bar", "aria-hidden": "true" });
  const element = h("li", {}, h("span", {}, h("strong", {}, `Slot ${slot}`), " ", owner), filled, figure);
  const update = (/** @type {BusyItem} */ line) => {
    setText(owner, `on ${nodeName(line.owner)}`);
    setText(figure, `${number(line.events_per_s)}/s`);
    setPart(filled, line.events_per_s / line.top);
  };
  return { element, update };
}
