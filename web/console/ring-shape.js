// The ring's geometry, without a browser. Slots stand in order of store, then of owner, then of their own number, so
// each store is one piece of the ring, and in it each node. Angles are in radians, from the top, clockwise.

/**
 * @typedef {{ places: number[], starts: number[], width: number }} Layout
 * @typedef {{ from: number, to: number }} Arc
 */

const TURN = 2 * Math.PI;
/** Between two stores. */
const GAP = 0.035;
/** Below any width of a slot, above what is lost by rounding. */
const TOUCHING = 1e-6;

/**
 * `places`: the slots in the order of the ring; `starts`: the angle at which each begins; `width`: of one slot.
 * @param {Pick<State["slots"], "owner" | "store">} slots
 * @returns {Layout}
 */
export function layOut({ owner, store }) {
  const places = owner.map((_, slot) => slot);
  places.sort((a, b) => store[a] - store[b] || (owner[a] ?? 0) - (owner[b] ?? 0) || a - b);
  /** @param {number} place */
  const isNewStore = (place) => place > 0 && store[places[place]] !== store[places[place - 1]];
  const stores = new Set(store).size;
  const gap = stores > 1 ? GAP : 0;
  const width = (TURN - stores * gap) / Math.max(1, places.length);
  const starts = [];
  let gaps = 0.5;
  for (let place = 0; place < places.length; place++) {
    if (isNewStore(place)) gaps++;
    starts.push(place * width + gaps * gap);
  }
  return { places, starts, width };
}

/**
 * Neighbours with the same `keyOf(slot)`: `{ key, first, last, from, to }`, places and angles. `null` is left out.
 * @template Key
 * @param {Layout} layout
 * @param {(slot: number) => Key | null} keyOf
 */
export function pieces({ places, starts, width }, keyOf) {
  /** @type {(Arc & { key: Key, first: number, last: number })[]} */
  const found = [];
  for (let place = 0; place < places.length; place++) {
    const key = keyOf(places[place]);
    const open = found.at(-1);
    const isNext = open && open.last === place - 1 && starts[place] - open.to < TOUCHING;
    if (isNext && open.key === key) Object.assign(open, { last: place, to: starts[place] + width });
    else if (key !== null) {
      const [from, to] = [starts[place], starts[place] + width];
      found.push({ key, first: place, last: place, from, to });
    }
  }
  return found;
}

/** @type {(angle: number, radius: number) => string} */
export function point(angle, radius) {
  return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
}

/**
 * A part of a band around the middle. In two halves each way: an arc cannot end where it begins.
 * @type {(arc: Arc, inner: number, outer: number) => string}
 */
export function sector({ from, to }, inner, outer) {
  const middle = (from + to) / 2;
  /** @type {(angle: number, radius: number, sweep: number) => string} */
  const arc = (angle, radius, sweep) => `A${radius} ${radius} 0 0 ${sweep} ${point(angle, radius)}`;
  return (
    `M${point(from, outer)}${arc(middle, outer, 1)}${arc(to, outer, 1)}` +
    `L${point(to, inner)}${arc(middle, inner, 0)}${arc(from, inner, 0)}Z`
  );
}

/**
 * A line for text along the piece, so that it can be read in the lower half too. `height` of the letters above it.
 * @type {(arc: Arc, radius: number, height: number) => string}
 */
export function textLine({ from, to }, radius, height) {
  const middle = (from + to) / 2;
  const isBelow = middle > TURN / 4 && middle < (3 * TURN) / 4;
  const r = isBelow ? radius + height / 2 : radius - height / 2;
  const [first, last, sweep] = isBelow ? [to, from, 0] : [from, to, 1];
  return `M${point(first, r)}A${r} ${r} 0 0 ${sweep} ${point(middle, r)}A${r} ${r} 0 0 ${sweep} ${point(last, r)}`;
}

/**
 * The place at a point, from the middle; `null` where none is.
 * @type {(layout: Layout, x: number, y: number) => number | null}
 */
export function placeAt({ starts, width }, x, y) {
  const angle = (Math.atan2(x, -y) + TURN) % TURN;
  // The last that begins before it.
  let [low, high] = [0, starts.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (starts[middle] <= angle) low = middle + 1;
    else high = middle;
  }
  const place = low - 1;
  return place >= 0 && angle < starts[place] + width ? place : null;
}
