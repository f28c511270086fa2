// The picture of the slots: inside the stores, around them who owns what, outside what goes on. It is a slider as well,
// with which the arrow keys go from slot to slot; the middle says what there is to know of the one that is looked at.

import { h, s, setText } from "./dom.js";
import { layOut, pieces, placeAt, point, sector, textLine } from "./ring-shape.js";
import { count, nodeName, number } from "./words.js";

/** @typedef {import("./ring-shape.js").Arc} Arc */

/** Half of the picture's width, in its own units, which are pixels or a little more. */
const EDGE = 180;
const [STORE_INNER, STORE_OUTER, OWNER_INNER, OWNER_OUTER, LOAD_INNER, LOAD_OUTER] = [88, 108, 112, 150, 155, 178];
const LETTER_HEIGHT = 10;
const LETTER_WIDTH = 8.5;
/** More slots than this are not parted by lines: they would be all that is seen. */
const PARTED_SLOTS_MAX = 1_024;
/** So many slots come with their rates. */
const BUSY_SLOTS_TOLD = 256;
/** How long a slot that changed hands is marked. */
const FRESH_MS = 20_000;
/** Below this the busiest slot does not reach the edge: little goes on. */
const BUSY_EVENTS_PER_S = 10;
const COLOURS = 8;

/** @param {number | null} node */
export const colourOf = (node) => (node === null ? "owner-none" : `owner-${(node - 1) % COLOURS}`);

export class Ring {
  /** @type {Record<string, Element>} */
  #picture = {};
  /** @type {State | null} */
  #state = null;
  #layout = layOut({ owner: [], store: [] });
  /** What is drawn, but for the load. */
  #drawn = "";
  /** @type {number[]} */
  #epochs = [];
  #seenAt = 0;
  /** @type {Map<number, number>} */
  #changedAt = new Map();
  /** The place that is looked at, by pointer or else by keys. @type {number | null} */
  #pointed = null;
  /** @type {number | null} */
  #chosen = null;

  constructor() {
    /** @type {(name: string, more?: Record<string, string>) => SVGElement} */
    const layer = (name, more = {}) => (this.#picture[name] = s("path", { class: `ring-${name}`, ...more }));
    /** @param {string} name */
    const group = (name) => (this.#picture[name] = s("g", { class: `ring-${name}` }));
    const svg = s(
      "svg",
      { viewBox: `${-EDGE} ${-EDGE} ${2 * EDGE} ${2 * EDGE}`, "aria-hidden": "true" },
      s("defs", {}, stripes("moving", 7, 3), stripes("absent", 9, 2.5)),
      layer("load"),
      group("stores"),
      group("owners"),
      layer("moving", { fill: "url(#moving)" }),
      layer("lines"),
      layer("fresh"),
      group("names"),
      layer("cursor"),
    );
    this.#picture.title = h("strong", {});
    this.#picture.details = h("span", {});
    const middle = h("div", { class: "ring-middle" }, this.#picture.title, this.#picture.details);
    this.element = h(
      "div",
      {
        class: "ring",
        testid: "ring",
        role: "slider",
        tabindex: "0",
        "aria-label": "Slots",
        "aria-valuemin": "0",
        onkeydown: (event) => this.#press(event),
        onpointermove: (event) => this.#point(event),
        onpointerdown: (event) => this.#choose(event),
        onpointerleave: () => this.#look({ pointed: null }),
      },
      svg,
      middle,
    );
  }

  /** The slot that was chosen; `null` where none is. */
  get slot() {
    return this.#chosen === null ? null : this.#layout.places[this.#chosen];
  }

  /** @param {State} state */
  update(state) {
    const chosen = this.slot;
    this.#state = state;
    this.#remember(state);
    const absent = state.nodes.filter((node) => !node.answers).map((node) => node.node);
    const fresh = [...this.#changedAt.keys()];
    const drawn = JSON.stringify([state.map_version, absent, fresh]);
    if (drawn !== this.#drawn) {
      this.#drawn = drawn;
      this.#layout = layOut(state.slots);
      if (chosen !== null) this.#chosen = this.#layout.places.indexOf(chosen);
      this.#draw(state, new Set(absent), new Set(fresh));
    }
    this.#drawLoad(state);
    this.#tell(state);
  }

  /**
   * When each slot changed hands, as far as the page has seen it.
   * @param {State} state
   */
  #remember({ at_ms: now, slots }) {
    // Of what changed while nobody looked it is not known when.
    const isFresh = now - this.#seenAt < FRESH_MS;
    slots.epoch.forEach((epoch, slot) => {
      const hasChanged = this.#epochs[slot] !== undefined && epoch !== this.#epochs[slot];
      if (hasChanged && isFresh) this.#changedAt.set(slot, now);
    });
    this.#epochs = slots.epoch;
    this.#seenAt = now;
    for (const [slot, at] of this.#changedAt) if (at < now - FRESH_MS) this.#changedAt.delete(slot);
  }

  /**
   * @param {State} state
   * @param {Set<number>} absent
   * @param {Set<number>} fresh
   */
  #draw(state, absent, fresh) {
    const { owner, store } = state.slots;
    const moving = new Set(state.moves.flatMap((move) => move.slots));
    const layout = this.#layout;
    const owners = pieces(layout, (slot) => `${store[slot]} ${owner[slot]}`).map((piece) => {
      const node = owner[layout.places[piece.first]];
      return { ...piece, node, isAbsent: node === null || absent.has(node) };
    });
    const stores = pieces(layout, (slot) => store[slot]);
    /** @param {number} id */
    const nameOf = (id) => state.stores.find((line) => line.store === id)?.name ?? `${id}`;
    this.#picture.owners.replaceChildren(...owners.map(ownerPart));
    /** @param {Arc} piece */
    const inStores = (piece) => s("path", { d: sector(piece, STORE_INNER, STORE_OUTER) });
    this.#picture.stores.replaceChildren(...stores.map(inStores));
    const ownerNames = owners.flatMap((piece, at) => {
      const texts = [nodeName(piece.node), `${piece.node ?? "–"}`];
      const className = piece.isAbsent ? "absent-name" : colourOf(piece.node);
      return name({ piece, id: `owner-line-${at}`, radius: (OWNER_INNER + OWNER_OUTER) / 2, texts, className });
    });
    const storeNames = stores.flatMap((piece, at) => {
      const texts = [nameOf(piece.key), `${piece.key}`];
      const radius = (STORE_INNER + STORE_OUTER) / 2;
      return name({ piece, id: `store-line-${at}`, radius, texts, className: "store-name" });
    });
    this.#picture.names.replaceChildren(...ownerNames, ...storeNames);
    /** @type {(slots: Set<number>, inner: number, outer: number) => string} */
    const shape = (slots, inner, outer) =>
      pieces(layout, (slot) => (slots.has(slot) ? 1 : null))
        .map((piece) => sector(piece, inner, outer))
        .join("");
    this.#picture.moving.setAttribute("d", shape(moving, OWNER_INNER, OWNER_OUTER));
    this.#picture.fresh.setAttribute("d", shape(fresh, OWNER_OUTER + 1, OWNER_OUTER + 4));
    /** @param {number} angle */
    const line = (angle) => `M${point(angle, OWNER_INNER)}L${point(angle, OWNER_OUTER)}`;
    const isParted = layout.places.length <= PARTED_SLOTS_MAX;
    this.#picture.lines.setAttribute("d", isParted ? layout.starts.map(line).join("") : "");
    this.element.setAttribute("aria-valuemax", `${layout.places.length - 1}`);
  }

  /** @param {State} state */
  #drawLoad(state) {
    const { places, starts, width } = this.#layout;
    const placeOf = new Map(places.map((slot, place) => [slot, place]));
    const busy = state.busy_slots;
    const top = Math.max(BUSY_EVENTS_PER_S, busy[0]?.events_per_s ?? 0);
    const bars = busy.map(({ slot, events_per_s: rate }) => {
      const from = starts[placeOf.get(slot) ?? 0];
      const length = Math.max(1.5, (rate / top) * (LOAD_OUTER - LOAD_INNER));
      return sector({ from: from + width * 0.1, to: from + width * 0.9 }, LOAD_INNER, LOAD_INNER + length);
    });
    this.#picture.load.setAttribute("d", bars.join(""));
  }

  /** @param {State} state */
  #tell(state) {
    const place = this.#pointed ?? this.#chosen;
    const { slots, moves, stores, nodes, map_version: version, busy_slots: busy } = state;
    if (place === null) {
      setText(this.#picture.title, count(slots.owner.length, "slot"));
      const members = `${count(nodes.length, "node")}, ${count(stores.length, "store")}`;
      setText(this.#picture.details, `${members}\nmap ${version}`);
      this.#picture.cursor.setAttribute("d", "");
      this.element.setAttribute("aria-valuenow", "0");
      this.element.setAttribute("aria-valuetext", "no slot selected");
      return;
    }
    const slot = this.#layout.places[place];
    const move = moves.find((it) => it.slots.includes(slot));
    const lines = [
      `${nodeName(slots.owner[slot])}, epoch ${slots.epoch[slot]}`,
      `store ${stores.find((it) => it.store === slots.store[slot])?.name}`,
    ];
    if (move) lines.push(`in move ${move.move}${move.sealed ? ", sealed" : ""}`);
    setText(this.#picture.title, `Slot ${slot}`);
    setText(this.#picture.details, [...lines, ...(move ? [] : [rateOf(slot, busy)])].join("\n"));
    const from = this.#layout.starts[place];
    const at = { from: from - 0.004, to: from + this.#layout.width + 0.004 };
    this.#picture.cursor.setAttribute("d", sector(at, OWNER_INNER - 1, OWNER_OUTER + 1));
    this.element.setAttribute("aria-valuenow", `${slot}`);
    // Without the rate, which a screen reader would read aloud each second.
    this.element.setAttribute("aria-valuetext", `slot ${slot}: ${lines.join(", ")}`);
  }

  /** @param {{ pointed?: number | null, chosen?: number | null }} places */
  #look({ pointed = this.#pointed, chosen = this.#chosen }) {
    this.#pointed = pointed;
    this.#chosen = chosen;
    if (this.#state) this.#tell(this.#state);
  }

  /** @param {PointerEvent} event */
  #placeOf(event) {
    const box = this.element.getBoundingClientRect();
    const scale = (2 * EDGE) / box.width;
    const [x, y] = [(event.clientX - box.left) * scale - EDGE, (event.clientY - box.top) * scale - EDGE];
    const distance = Math.hypot(x, y);
    return distance < STORE_INNER || distance > EDGE ? null : placeAt(this.#layout, x, y);
  }

  /** @param {PointerEvent} event */
  #point(event) {
    this.#look({ pointed: this.#placeOf(event) });
  }

  /** @param {PointerEvent} event */
  #choose(event) {
    const place = this.#placeOf(event);
    // The pointer of a finger does not stay.
    this.#look({ pointed: null, chosen: place === this.#chosen ? null : place });
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    if (!this.#layout.places.length || event.ctrlKey || event.metaKey || event.altKey) return;
    const last = this.#layout.places.length - 1;
    const at = this.#chosen ?? -1;
    const next = {
      ArrowRight: at >= last ? 0 : at + 1,
      ArrowUp: at >= last ? 0 : at + 1,
      ArrowLeft: at <= 0 ? last : at - 1,
      ArrowDown: at <= 0 ? last : at - 1,
      PageUp: Math.min(last, Math.max(0, at) + 16),
      PageDown: Math.max(0, at - 16),
      Home: 0,
      End: last,
      Escape: null,
    }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    this.#look({ pointed: null, chosen: next });
  }
}

/**
 * Only the busiest slots are told; beyond, no more is known than that a slot has less.
 * @type {(slot: number, busy: State["busy_slots"]) => string}
 */
function rateOf(slot, busy) {
  const rate = busy.find((it) => it.slot === slot)?.events_per_s;
  if (rate === undefined && busy.length >= BUSY_SLOTS_TOLD)
    return `at most ${number(busy[busy.length - 1].events_per_s)} events/s`;
  return `${number(rate ?? 0)} events/s`;
}

/** @param {Arc & { first: number, last: number, node: number | null, isAbsent: boolean }} piece */
function ownerPart(piece) {
  const inner = piece.isAbsent ? { class: "absent", fill: "url(#absent)" } : { class: colourOf(piece.node) };
  const told = { "data-owner": piece.node ?? "none", "data-slots": piece.last - piece.first + 1 };
  return s("path", { d: sector(piece, OWNER_INNER, OWNER_OUTER), ...inner, ...told });
}

/**
 * The first of the texts that fits along the piece, and the line that it stands on.
 * @param {{ piece: Arc, id: string, radius: number, texts: string[], className: string }} label
 */
function name({ piece, id, radius, texts, className }) {
  const room = (piece.to - piece.from) * radius;
  const text = texts.find((it) => it.length * LETTER_WIDTH + 6 < room);
  if (!text) return [];
  const along = s("textPath", { href: `#${id}`, startOffset: "50%" }, text);
  const line = s("path", { id, class: "text-line", d: textLine(piece, radius, LETTER_HEIGHT) });
  return [line, s("text", { class: className }, along)];
}

/** @type {(id: string, step: number, thickness: number) => SVGElement} */
function stripes(id, step, thickness) {
  const line = s("rect", { width: thickness, height: step, class: `stripe-${id}` });
  const units = { patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" };
  return s("pattern", { id, width: step, height: step, ...units }, line);
}
