// Numbers, times and names as an operator reads them.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const clock = new Intl.DateTimeFormat(undefined, {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hourCycle: "h23",
});
const minute = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" });
const together = new Intl.ListFormat("en-GB");

const NOT_KNOWN = "–";

/** @param {number | null} node */
export const nodeName = (node) => (node === null ? "nobody" : `node-${node}`);
/** @type {(number: number, thing: string) => string} */
export const count = (number, thing) => `${whole.format(number)} ${thing}${number === 1 ? "" : "s"}`;

/** @param {string[]} items */
export const list = (items) => together.format(items);

/**
 * Small numbers have one decimal.
 * @param {number | null} value
 */
export function number(value) {
  if (value === null) return NOT_KNOWN;
  return (value < 100 ? short : whole).format(value);
}

/** @param {number | null} ms */
export function millis(ms) {
  if (ms === null) return NOT_KNOWN;
  return ms < 1_000 ? `${(ms < 10 ? short : whole).format(ms)} ms` : `${short.format(ms / 1_000)} s`;
}

/** @param {number | null} bytes */
export function size(bytes) {
  if (bytes === null) return NOT_KNOWN;
  if (bytes < 1_000) return `${bytes} B`;
  if (bytes < 1e6) return `${whole.format(bytes / 1e3)} kB`;
  if (bytes < 1e9) return `${number(bytes / 1e6)} MB`;
  return bytes < 1e12 ? `${number(bytes / 1e9)} GB` : `${number(bytes / 1e12)} TB`;
}

/** @param {number} seconds */
export function span(seconds) {
  const s = Math.round(seconds);
  if (s < 120) return `${s} s`;
  if (s < 7_200) return `${Math.round(s / 60)} min`;
  return s < 172_800 ? `${Math.round(s / 3_600)} h` : `${Math.round(s / 86_400)} days`;
}

/** @param {number} ms */
export const clockTime = (ms) => clock.format(ms);

/**
 * For an axis of this length: with seconds only if it is short.
 * @type {(ms: number, lengthMs: number) => string}
 */
export const tickTime = (ms, lengthMs) => (lengthMs < 600_000 ? clock : minute).format(ms);

/**
 * With the day, unless that is today.
 * @type {(ms: number, nowMs: number) => string}
 */
export function time(ms, nowMs) {
  const isToday = new Date(ms).toDateString() === new Date(nowMs).toDateString();
  return isToday ? clock.format(ms) : `${day.format(ms)}, ${clock.format(ms)}`;
}

/**
 * Reads `3,17,40-42`, as tertuliactl does. `null` for anything else.
 * @param {string} text
 */
export function parseSlots(text) {
  /** @type {Set<number>} */
  const slots = new Set();
  for (const part of text.split(",")) {
    const found = /^\s*(\d{1,5})\s*(?:-\s*(\d{1,5})\s*)?$/.exec(part);
    if (!found) return null;
    const [first, last] = [Number(found[1]), Number(found[2] ?? found[1])];
    if (last < first || last > 65_535) return null;
    for (let slot = first; slot <= last; slot++) slots.add(slot);
  }
  return [...slots].sort((a, b) => a - b);
}

/**
 * The inverse of `parseSlots`.
 * @param {number[]} slots
 */
export function slotRanges(slots) {
  /** @type {number[][]} */
  const ranges = [];
  for (const slot of slots) {
    const range = ranges.at(-1);
    if (range && range[1] === slot - 1) range[1] = slot;
    else ranges.push([slot, slot]);
  }
  return ranges.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`)).join(", ");
}
