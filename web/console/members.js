// Who holds the slots: a row for each node, with the reason for its share, and a row for each store.

import { cell, h, rows, setText, table } from "./dom.js";
import { colourOf } from "./ring.js";
import { bar, curve } from "./spark.js";
import { count, millis, nodeName, number, size, span } from "./words.js";

/** Fewer events in a second than this are no peak. */
const FEW_EVENTS_PER_S = 5;

/**
 * @template Line
 * @typedef {{ line: Line, most: number, state: State, period: Period }} Item `most`: the slots of the largest member.
 */

/**
 * @param {(node: number) => void} change The action of a row's button, which only an operator sees.
 * @returns {Pane}
 */
export function nodesPane(change) {
  const element = table("nodes", ["Node", "Slots", "Events/s"]);
  const show = rows(
    element,
    (/** @type {Item<NodeLine>} */ { line }) => line.node,
    ({ line }) => nodeRows(line.node, change),
  );
  return {
    element,
    update: (state, period) => {
      const most = Math.max(1, ...state.nodes.map((line) => line.slots_owned));
      show(state.nodes.map((line) => ({ line, most, state, period })));
    },
  };
}

/** @returns {Pane} */
export function storesPane() {
  const body = h("tbody", {});
  const show = rows(body, (/** @type {Item<StoreLine>} */ { line }) => line.store, storeRow);
  return {
    element: table("stores", ["Store", "Slots", "Events/s", "Size", "Commit p95"], body),
    update: (state, period) => {
      const most = Math.max(1, ...state.stores.map((line) => line.slots));
      show(state.stores.map((line) => ({ line, most, state, period })));
    },
  };
}

/**
 * @param {number} node
 * @param {(node: number) => void} change
 */
function nodeRows(node, change) {
  const badge = h("span", { class: `badge ${colourOf(node)}`, "aria-hidden": "true" }, `${node}`);
  const [mark, about] = [h("span", { class: "mark" }), h("span", { class: "about" })];
  const [slots, events] = [bar(colourOf(node)), curve(`node-${node}.events_per_s`, FEW_EVENTS_PER_S)];
  const share = h("span", { testid: `share-${node}` });
  const button = h(
    "button",
    { type: "button", class: "small for-operator", testid: `change-node-${node}`, onclick: () => change(node) },
    `Change ${nodeName(node)}…`,
  );
  const name = h("div", { class: "name" }, h("strong", {}, nodeName(node)), " ", mark, " ", about);
  const element = h(
    "tbody",
    { testid: "node", "data-node": node },
    h(
      "tr",
      {},
      h("th", { scope: "row" }, h("div", { class: "named" }, badge, name)),
      cell("Slots", slots.element),
      cell("Events/s", events.element),
    ),
    h("tr", { class: "share" }, h("td", { colspan: "3" }, h("div", {}, share, button))),
  );
  const update = (/** @type {Item<NodeLine>} */ { line, most, state, period }) => {
    element.dataset.state = !line.answers ? "absent" : line.draining ? "draining" : "up";
    const marks = [node === state.leader && "leader", !line.answers && "no answer", line.draining && "draining"];
    setText(mark, marks.filter(Boolean).join(", "));
    setText(about, aboutNode(line, state));
    setText(share, line.share);
    slots.update(number(line.slots_owned), line.slots_owned / most);
    events.update(number(line.events_per_s), period);
  };
  return { element, update };
}

/** @type {(line: NodeLine, state: State) => string} */
function aboutNode(line, state) {
  const lagMs = line.delivery_lag_ms ?? 0;
  const parts = [
    line.sessions !== null && count(line.sessions, "session"),
    lagMs >= 1_000 && `delivery ${span(lagMs / 1_000)} behind`,
    line.weight !== 1 && `weight ${line.weight}`,
    !line.votes && "not a voter",
    line.node === state.node && "this node",
  ];
  return parts.filter(Boolean).join(" · ");
}

/** @param {Item<StoreLine>} first */
function storeRow({ line: { store } }) {
  const badge = h("span", { class: "badge store-badge", "aria-hidden": "true" }, `${store}`);
  const [title, commit] = [h("strong", {}), h("span", { class: "figure" })];
  const [mark, about, spread] = ["mark", "about", "about"].map((it) => h("span", { class: it }));
  const [slots, events] = [bar("store-bar"), curve(`store-${store}.events_per_s`, FEW_EVENTS_PER_S)];
  const disk = curve(`store-${store}.size_bytes`, 1e6);
  const element = h(
    "tr",
    { testid: "store", "data-store": store },
    h(
      "th",
      { scope: "row" },
      h("div", { class: "named" }, badge, h("div", { class: "name" }, title, " ", mark, about)),
    ),
    cell("Slots", slots.element),
    cell("Events/s", events.element),
    cell("Size", disk.element),
    cell("Commit p95", h("div", { class: "name" }, commit, " ", spread)),
  );
  const update = (/** @type {Item<StoreLine>} */ { line, most, state, period }) => {
    const isAway = line.unreachable_from.length >= state.nodes.filter((node) => node.answers).length;
    element.dataset.state = isAway ? "absent" : line.draining ? "draining" : "up";
    setText(title, line.name);
    setText(mark, isAway ? "no answer" : line.draining ? "draining" : "");
    setText(about, `${size(line.queued_bytes)} waiting${line.weight === 1 ? "" : ` · weight ${line.weight}`}`);
    slots.update(number(line.slots), line.slots / most);
    events.update(number(line.events_per_s), period);
    disk.update(size(line.size_bytes), period);
    setText(commit, millis(line.commit?.p95_ms ?? null));
    setText(spread, line.commit ? `p50 ${millis(line.commit.p50_ms)} · p99 ${millis(line.commit.p99_ms)}` : "");
  };
  return { element, update };
}
