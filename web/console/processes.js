// A row for each node, router and worker: whether it is there, its version, its work and its resources.

import { cell, h, rows, setText, table } from "./dom.js";
import { curve } from "./spark.js";
import { count, millis, number, size, span } from "./words.js";

const TITLES = ["Process", "Version", "Work", "CPU", "Memory", "Disk"];

/** @typedef {{ line: ProcessLine, state: State, period: Period }} Item */

/** @returns {Pane} */
export function processesPane() {
  const body = h("tbody", {});
  const show = rows(body, (/** @type {Item} */ { line }) => line.name, processRow);
  const level = h("p", { class: "about footnote" });
  return {
    element: h("div", {}, table("processes", TITLES, body), level),
    update: (state, period) => {
      show(state.processes.map((line) => ({ line, state, period })));
      setText(
        level,
        state.level === null ? "" : `The cluster runs at level ${state.level}. CPU is in percent of one core.`,
      );
    },
  };
}

/** A value with a smaller line below it. */
function twoLines() {
  const parts = [h("span", {}), h("span", { class: "about" })];
  return {
    element: h("div", { class: "name" }, parts[0], " ", parts[1]),
    update: (/** @type {string[]} */ texts) => parts.forEach((part, index) => setText(part, texts[index] ?? "")),
  };
}

/** @param {Item} first */
function processRow({ line: { name } }) {
  const [mark, about, limit] = ["mark", "about", "about"].map((it) => h("span", { class: it }));
  const [version, work, disk] = [twoLines(), twoLines(), twoLines()];
  const [cpu, memory] = [curve(`${name}.cpu_percent`, 10), curve(`${name}.memory_bytes`, 1e7)];
  const cells = [[version.element], [work.element], [cpu.element], [memory.element, limit], [disk.element]];
  const element = h(
    "tr",
    { testid: "process", "data-process": name },
    h("th", { scope: "row" }, h("div", { class: "name" }, h("strong", {}, name), " ", mark, " ", about)),
    ...cells.map((content, index) => cell(TITLES[index + 1], ...content)),
  );
  const update = (/** @type {Item} */ { line, state, period }) => {
    const isReady = line.not_ready.length === 0;
    element.dataset.state = !line.answers ? "absent" : isReady ? "up" : "not-ready";
    const absence = line.role === "node" ? "no answer" : "not connected";
    setText(mark, !line.answers ? absence : isReady ? "" : "not ready");
    setText(about, aboutProcess(line, state));
    version.update([line.version ?? "–", line.level === null ? "" : `level ${line.level}`]);
    work.update(workOf(line, state));
    cpu.update(line.cpu_percent === null ? "–" : `${number(line.cpu_percent)}%`, period);
    memory.update(size(line.memory_bytes), period);
    setText(limit, aboutMemory(line));
    element.classList.toggle("no-disk", line.data_bytes === null);
    const free = `${size(line.disk_free_bytes)} of ${size(line.disk_size_bytes)} free`;
    disk.update(line.data_bytes === null ? ["–"] : [`${size(line.data_bytes)} of data`, free]);
  };
  return { element, update };
}

/** @type {(line: ProcessLine, state: State) => string} */
function aboutProcess({ answers, has_metrics: hasMetrics, http_address: address, started_ms: startedMs }, state) {
  if (!answers) return address ?? "";
  if (hasMetrics === false)
    return address ? `no metrics from ${address}` : "no address of its own";
  return startedMs === null ? "" : `up for ${span(Math.max(0, state.at_ms - startedMs) / 1_000)}`;
}

/** @param {ProcessLine} line */
function aboutMemory({ memory_bytes: used, memory_limit_bytes: limit }) {
  if (limit === null) return "";
  return used === null ? "shares its process with another role" : `of ${size(limit)}`;
}

/** @type {(line: ProcessLine, state: State) => string[]} */
function workOf(line, state) {
  if (line.sessions !== null) {
    const sends = line.sends_per_s === null ? null : `${number(line.sends_per_s)} sends/s`;
    const failed = line.failed_sends_per_s ? `${number(line.failed_sends_per_s)} failed/s` : null;
    const ack = line.ack && `ack p95 ${millis(line.ack.p95_ms)}`;
    return [count(line.sessions, "session"), [sends, failed, ack].filter(Boolean).join(" · ")];
  }
  if (line.jobs_running !== null) {
    return [`${count(line.jobs_running, "job")} running`, `${number(line.jobs_per_s)} jobs/s`];
  }
  const node = state.nodes.find((it) => `node-${it.node}` === line.name);
  return node?.answers ? [count(node.slots_owned, "slot"), `${number(node.events_per_s)} events/s`] : ["–"];
}
