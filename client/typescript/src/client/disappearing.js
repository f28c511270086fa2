// Runs the timers of disappearing messages by the server's clock, with or without a network.

import { timed } from "../model/disappear.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */

/**
 * @typedef {object} DisappearingParts
 * @property {string} me
 * @property {import("./clock.js").Clock} clock
 * @property {() => Conversation[]} all
 * @property {(conversation: Conversation) => void} updated
 */

/** Timers stand still while a device sleeps, so the time of day is looked at this often. */
const WAIT_MAX_MS = 10_000;

export class Disappearing {
  #parts;
  #dueMs = Infinity;
  #isResting = true;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /** @param {DisappearingParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  /** Its events have changed, or how far it is read. */
  consider(/** @type {Conversation} */ conversation) {
    const { log, readNo, markedSeq, summary } = conversation;
    const { me, clock } = this.#parts;
    const reader = { me, readNo, markedSeq, nowMs: clock.now(), unreadAtMs: clock.syncedAtMs() };
    const previewed = summary?.message;
    if (previewed) summary.message = timed(previewed, reader);
    const isChanged = log.change((event) => timed(event, reader)) || previewed !== summary?.message;
    if (conversation.dropExpiredPins() || isChanged) this.#parts.updated(conversation);
    const held = summary?.message ? [...log.events, summary.message] : log.events;
    for (const { disappears_at_ms: atMs } of held) if (atMs !== undefined && atMs < this.#dueMs) this.#wait(atMs);
  }

  /** Empties what has run out meanwhile, and goes on by itself. */
  resume() {
    this.#isResting = false;
    this.#dueMs = Infinity;
    for (const conversation of this.#parts.all()) this.consider(conversation);
  }

  /** Does nothing by itself until `resume`. */
  rest() {
    this.#isResting = true;
    clearTimeout(this.#timer);
  }

  #wait(/** @type {number} */ dueMs) {
    this.#dueMs = dueMs;
    clearTimeout(this.#timer);
    if (!this.#isResting) this.#timer = setTimeout(() => this.resume(), Math.min(WAIT_MAX_MS, dueMs - this.#parts.clock.now()));
  }
}
