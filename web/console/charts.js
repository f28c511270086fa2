// The charts of the whole cluster. They share one cursor: point at any of them, or move the slider, to read an earlier time.

import { total } from "./cluster.js";
import { h, s, setPart, setText } from "./dom.js";
import { HEIGHT, WIDTH, linearScale, logScale, nearest, partOf, pathOf } from "./history.js";
import { PLOT } from "./spark.js";
import { millis, number, size, span, tickTime, time } from "./words.js";

/**
 * @typedef {object} Chart
 * @property {string} id
 * @property {string} title
 * @property {number} floor The least height of the scale.
 * @property {typeof linearScale} [scaleOf] Linear by default.
 * @property {(value: number | null) => string} format
 * @property {Line[]} lines The first one is the headline.
 * @typedef {{ series: string, label?: string, now: (state: State) => number | null }} Line
 */

/** The step of the last day's history, whose points are the highest value of their five minutes. */
const PEAKS_STEP_MS = 300_000;
/** Where the time axis has labels. */
const TICKS = [0, 0.5, 1];

/** @type {(id: "ack" | "delivery" | "commit", title: string) => Chart} */
const latency = (id, title) => ({
  id,
  title,
  floor: 10,
  scaleOf: logScale,
  format: millis,
  lines: /** @type {const} */ (["p95", "p50", "p99"]).map((label) => ({
    series: `${id}.${label}_ms`,
    label,
    now: (state) => state.latency[id]?.[`${label}_ms`] ?? null,
  })),
});

/** @type {(series: "events_per_s" | "sessions" | "queued_bytes") => Line[]} */
const ofNodes = (series) => [{ series, now: (state) => total(state.nodes.map((node) => node[series])) }];

/** @type {Chart[]} */
const CHARTS = [
  { id: "events", title: "Events per second", floor: 5, format: number, lines: ofNodes("events_per_s") },
  { id: "sessions", title: "Sessions", floor: 10, format: number, lines: ofNodes("sessions") },
  { id: "queued", title: "Waiting for a commit", floor: 1e4, format: size, lines: ofNodes("queued_bytes") },
  latency("ack", "Send to ack"),
  latency("commit", "Commit"),
  latency("delivery", "Delivery"),
];

/** @returns {Pane} */
export function chartsPane() {
  /** @type {{ state: State, period: Period } | null} */
  let shown = null;
  /** The time under the pointer, and the one chosen with the slider. `null`: now. @type {Record<string, number | null>} */
  const cursor = { pointed: null, chosen: null };
  /** @type {(change: Record<string, number | null>) => void} */
  const look = (change) => {
    Object.assign(cursor, change);
    draw();
  };
  const tiles = CHARTS.map((chart) =>
    tile(chart, (part) => {
      const { fromMs = 0, toMs = 0 } = shown?.period ?? {};
      look({ pointed: part === null ? null : fromMs + part * (toMs - fromMs) });
    }),
  );
  // One place for each point, and a last one for now.
  const slider = h("input", { type: "range", min: "0", "aria-label": "Time shown in the charts", testid: "cursor" });
  slider.addEventListener("input", () => look({ chosen: shown?.period.at_ms[slider.valueAsNumber] ?? null }));
  const [from, when] = [h("span", {}), h("span", { class: "when", testid: "when" })];

  function draw() {
    if (!shown) return;
    const { state, period } = shown;
    const atMs = cursor.pointed ?? cursor.chosen;
    const index = atMs === null ? -1 : nearest(period, atMs);
    const readings = tiles.map((it) => it.update(state, period, index));
    const at = index < 0 ? "now" : time(period.at_ms[index], state.at_ms);
    setText(
      from,
      `${span((period.toMs - period.fromMs) / 1_000)} ago${period.step_ms >= PEAKS_STEP_MS ? ", 5-min peaks" : ""}`,
    );
    setText(when, at);
    slider.max = `${period.at_ms.length}`;
    slider.value = index < 0 ? slider.max : `${index}`;
    // Without the live values, which a screen reader would read aloud each second.
    slider.setAttribute("aria-valuetext", index < 0 ? at : `${at}: ${readings.join("; ")}`);
  }

  return {
    element: h(
      "section",
      { class: "charts", "aria-label": "Charts" },
      h("div", { class: "tiles" }, ...tiles.map(({ element }) => element)),
      h("div", { class: "cursor-row" }, from, slider, when),
    ),
    update: (state, period) => {
      shown = { state, period };
      draw();
    },
  };
}

/**
 * @param {Chart} chart
 * @param {(part: number | null) => void} point Called with the pointer's place, from 0 to 1.
 */
function tile({ id, title, floor, scaleOf = linearScale, format, lines }, point) {
  const drawn = lines.map((line) => ({
    ...line,
    path: s("path", { class: `curve ${line.label ?? ""}`, "data-series": line.series }),
    value: h("span", {}),
  }));
  const [headline, ...others] = drawn.map(({ label, value }) =>
    h("span", { class: "reading" }, label ? h("span", { class: `key ${label}` }, `${label} `) : null, value),
  );
  const [incidents, extent] = [s("path", { class: "incidents" }), h("span", { class: "scale" })];
  const cursor = h("span", { class: "cursor" });
  const svg = s("svg", PLOT, incidents, ...drawn.map(({ path }) => path).reverse());
  const plot = h("div", { class: "plot", "aria-hidden": "true" }, svg, extent, cursor);
  plot.addEventListener("pointermove", ({ clientX }) => {
    const { left, width } = plot.getBoundingClientRect();
    point((clientX - left) / width);
  });
  plot.addEventListener("pointerleave", () => point(null));
  const ticks = TICKS.map(() => h("span", {}));
  const axis = h("div", { class: "times", testid: "time-axis", "aria-hidden": "true" }, ...ticks);
  const readings = h("p", { class: "readings" }, headline, " ", h("span", { class: "others" }, ...others));
  return {
    element: h("div", { class: "tile", testid: id }, h("h2", {}, title), readings, plot, axis),
    /**
     * Shows the values of the point at `index`, or the current ones for -1, and returns them in words.
     * @type {(state: State, period: Period, index: number) => string}
     */
    update: (state, period, index) => {
      const names = lines.map(({ series }) => series);
      const scale = scaleOf(period, names, floor);
      for (const { series, now, path, value } of drawn) {
        path.setAttribute("d", pathOf(period, series, scale));
        const shown = index < 0 ? now(state) : (period.series[series]?.[index] ?? null);
        setText(value, shown === null ? "no data" : format(shown));
        value.classList.toggle("unknown", shown === null);
      }
      const lengthMs = period.toMs - period.fromMs;
      TICKS.forEach((part, at) => setText(ticks[at], tickTime(period.fromMs + part * lengthMs, lengthMs)));
      const top = format(scale.top);
      setText(extent, scale.bottom > 0 ? `${format(scale.bottom)} to ${top}, log` : top);
      incidents.setAttribute("d", failOverLines(state, period));
      cursor.hidden = index < 0;
      if (index >= 0) setPart(cursor, partOf(period, period.at_ms[index]));
      return `${title} ${drawn.map(({ label = "", value }) => `${label} ${value.textContent}`.trim()).join(", ")}`;
    },
  };
}

/** @type {(state: State, period: Period) => string} */
function failOverLines({ timeline }, period) {
  const times = timeline.filter(({ kind }) => kind === "fail_over").map((entry) => entry.at_ms ?? -Infinity);
  const shown = times.filter((atMs) => atMs >= period.fromMs);
  return shown.map((atMs) => `M${(partOf(period, atMs) * WIDTH).toFixed(1)} 0V${HEIGHT}`).join("");
}
