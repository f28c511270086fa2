// The geometry of the charts: which part of the history is shown, and the path of a series. Needs no browser.

/** The size of a chart in its own units. CSS stretches it. */
export const [WIDTH, HEIGHT] = [1_000, 100];

/** `source` is the history of the node that has the range. */
export const RANGES = [
  { name: "15 min", ms: 900_000, source: "hour" },
  { name: "1 hour", ms: 3_600_000, source: "hour" },
  { name: "24 hours", ms: 86_400_000, source: "day" },
];

/** @type {Columns} */
export const NO_HISTORY = { step_ms: 10_000, at_ms: [], series: {} };

const SHORTEST_MS = 60_000;
/** A logarithmic scale has no 0. */
const LOG_LEAST = 0.1;
/** Points further apart than this many steps are not joined: the node was not running, or its clock jumped. */
const GAP_STEPS = 2.5;

/**
 * The last `rangeMs`, or less while the history is shorter, so that the charts use their whole width.
 * @param {Columns} history
 * @param {number} rangeMs
 * @param {number} nowMs
 * @returns {Period}
 */
export function periodOf(history, rangeMs, nowMs) {
  const fromMs = Math.max(nowMs - rangeMs, Math.min(history.at_ms[0] ?? nowMs, nowMs - SHORTEST_MS));
  const skipped = history.at_ms.filter((atMs) => atMs < fromMs).length;
  const series = Object.entries(history.series).map(([name, values]) => [name, values.slice(skipped)]);
  const at = history.at_ms.slice(skipped);
  return { step_ms: history.step_ms, at_ms: at, series: Object.fromEntries(series), fromMs, toMs: nowMs };
}

/**
 * Where a time lies in the period, from 0 to 1.
 * @param {Period} period
 * @param {number} atMs
 */
export function partOf({ fromMs, toMs }, atMs) {
  return Math.min(1, Math.max(0, (atMs - fromMs) / (toMs - fromMs)));
}

/**
 * The index of the point that is closest to a time; -1 without points.
 * @param {Period} period
 * @param {number} atMs
 */
export function nearest(period, atMs) {
  const distances = period.at_ms.map((it) => Math.abs(it - atMs));
  return distances.indexOf(Math.min(...distances));
}

/** @typedef {{ bottom: number, top: number, heightOf: (value: number) => number }} Scale `heightOf` is from 0 to 1. */

/** @type {(period: Period, names: string[]) => number[]} */
const valuesOf = (period, names) => names.flatMap((name) => period.series[name] ?? []).filter((it) => it !== null);

/**
 * From 0 to a round number above all values, and at least to `floor`, so that noise does not look like a peak.
 * @type {(period: Period, names: string[], floor: number) => Scale}
 */
export function linearScale(period, names, floor) {
  const highest = Math.max(floor, ...valuesOf(period, names));
  const unit = 10 ** Math.floor(Math.log10(highest));
  const top = unit * ([1, 1.5, 2, 3, 4, 5, 6, 8].find((step) => step * unit >= highest) ?? 10);
  return { bottom: 0, top, heightOf: (value) => value / top };
}

/**
 * Between powers of ten, for latencies: the seconds of one fail-over must not flatten the usual milliseconds.
 * @type {typeof linearScale}
 */
export function logScale(period, names, floor) {
  const powers = valuesOf(period, names).map((value) => Math.log10(Math.max(LOG_LEAST, value)));
  const high = Math.ceil(Math.max(Math.log10(floor), ...powers));
  const low = Math.floor(Math.min(high - 1, ...powers));
  const heightOf = (/** @type {number} */ value) => Math.max(0, (Math.log10(value) - low) / (high - low));
  return { bottom: 10 ** low, top: 10 ** high, heightOf };
}

/**
 * The SVG path of a series, broken where it is unknown. A lone point is a line of no length, which shows as a dot.
 * @param {Period} period
 * @param {string} name
 * @param {Scale} scale
 */
export function pathOf(period, name, scale) {
  const values = period.series[name] ?? [];
  const steps = values.map((value, index) => {
    if (value === null) return "";
    const atMs = period.at_ms[index];
    const place = `${(partOf(period, atMs) * WIDTH).toFixed(1)} ${(HEIGHT - scale.heightOf(value) * HEIGHT).toFixed(1)}`;
    const isJoined = values[index - 1] !== null && atMs - period.at_ms[index - 1] <= GAP_STEPS * period.step_ms;
    return isJoined ? `L${place}` : `M${place}h0`;
  });
  return steps.join("");
}
