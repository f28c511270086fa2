// What is known of one conversation: a window of its log without a hole, and what arrived ahead of it. Pure: no
// socket, no clock.
//
// Messages in it are as all events of the window have left them. A page of history brings messages as they were at its
// `last_seq`; so each message has an `asOf`, and only events above that are applied to it, each once and in order.

import { revise, targetOf, withoutContent } from "./revise.js";

/** @typedef {import("../protocol.js").Event} Event */

/** @typedef {{ events: Event[], asOf: number[], knownSeq: number }} LogSnapshot */

/** Events kept ahead of a hole; more are dropped, for the repair brings them anyway. */
const AHEAD_MAX = 500;

export class Log {
  #me;
  /** @type {Event[]} contiguous, in order of `seq` */
  #events = [];
  /** @type {number[]} `asOf[i]`: the `seq` up to which events are in `events[i]` */
  #asOf = [];
  /** @type {Map<number, Event>} */
  #ahead = new Map();
  /** @type {Map<string, number>} */
  #seqOfId = new Map();
  /** The highest `seq` heard of, here or not. */
  knownSeq = 0;

  /** @param {string} me the user whose reactions are `mine` */
  constructor(me) {
    this.#me = me;
  }

  /** The window, the oldest first. Not to be changed. */
  get events() {
    return this.#events;
  }

  get firstSeq() {
    return this.#events[0]?.seq ?? 0;
  }

  get lastSeq() {
    return this.last?.seq ?? 0;
  }

  get last() {
    return this.#events.at(-1) ?? null;
  }

  /** Whether events between the window and the newest known one are missing. */
  get hasGap() {
    return this.#events.length > 0 && this.knownSeq > this.lastSeq;
  }

  /** The events of the window after this one. */
  after(/** @type {number} */ seq) {
    return this.#events.slice(Math.max(0, seq + 1 - this.firstSeq));
  }

  /** The event of an id, where the window has it. */
  find(/** @type {string} */ id) {
    const seq = this.#seqOfId.get(id);
    return seq === undefined ? null : (this.#events[seq - this.firstSeq] ?? null);
  }

  /**
   * Whether the window has another event in this place: then it is of another life of the server.
   * @param {number} seq
   * @param {string} id
   */
  contradicts(seq, id) {
    const event = this.#events[seq - this.firstSeq];
    return event !== undefined && event.id !== id;
  }

  heardOf(/** @type {number} */ seq) {
    this.knownSeq = Math.max(this.knownSeq, seq);
  }

  /**
   * A live event: takes it in if it is the next, keeps it if it is ahead. Returns the events that became visible.
   * @param {Event} event
   * @returns {Event[]}
   */
  add(event) {
    this.heardOf(event.seq);
    if (this.#events.length === 0 || event.seq === this.lastSeq + 1) {
      this.#append(event, event.seq);
      return [event, ...this.#takeAhead()];
    }
    if (event.seq > this.lastSeq && this.#ahead.size < AHEAD_MAX) this.#ahead.set(event.seq, event);
    return [];
  }

  /**
   * A page of history, which follows, precedes or begins the window; one that does neither is of no use and ignored.
   * Returns the events that became visible at the end of the window; earlier ones are not news.
   * @param {import("../protocol.js").HistoryPage & { asOf?: number[] }} page one from the disk has an `asOf` for each event
   * @returns {Event[]}
   */
  addPage({ events, last_seq: lastSeq, asOf = events.map(() => lastSeq) }) {
    this.heardOf(lastSeq);
    const [first] = events;
    if (!first) return [];
    if (this.#events.length > 0 && first.seq < this.firstSeq) this.#prepend(events, asOf);
    const fresh = [];
    for (const [index, event] of events.entries()) {
      if (this.#events.length > 0 && event.seq !== this.lastSeq + 1) continue;
      this.#append(event, asOf[index]);
      fresh.push(event);
    }
    return [...fresh, ...this.#takeAhead()];
  }

  /**
   * Replaces the events for which `change` returns another. Edits and reactions lose their content with their message.
   * Returns whether there were any.
   * @param {(event: Event) => Event} change
   */
  change(change) {
    let isChanged = false;
    this.#events.forEach((event, index) => {
      const changed = change(event);
      if (changed === event) return;
      isChanged = true;
      this.#events[index] = changed;
      if (changed.deleted_at_ms !== undefined) this.#emptyChanges(changed.id);
    });
    return isChanged;
  }

  /**
   * Replaces a message by another read of it.
   * @param {Event} message
   * @param {number} asOf
   */
  replace(message, asOf) {
    const { id, seq } = message;
    const [index, held] = [seq - this.firstSeq, this.find(id)];
    if (!held || held.deleted_at_ms !== undefined) return;
    const { disappears_at_ms, waits_for_reading } = held;
    this.#events[index] = held.timer ? { ...message, disappears_at_ms, waits_for_reading } : message;
    this.#asOf[index] = asOf;
    for (const event of this.after(asOf)) if (targetOf(event)?.id === id) this.#apply(event);
  }

  /** Forgets the oldest events beyond `count`. */
  trim(/** @type {number} */ count) {
    const surplus = this.#events.length - count;
    if (surplus <= 0) return;
    for (const { id } of this.#events.slice(0, surplus)) this.#seqOfId.delete(id);
    this.#events = this.#events.slice(surplus);
    this.#asOf = this.#asOf.slice(surplus);
  }

  /**
   * The newest events of the window, as they are to be kept.
   * @param {number} count
   * @returns {LogSnapshot}
   */
  snapshot(count) {
    const from = Math.max(0, this.#events.length - count);
    return { events: this.#events.slice(from), asOf: this.#asOf.slice(from), knownSeq: this.knownSeq };
  }

  /**
   * @param {string} me
   * @param {LogSnapshot} snapshot
   */
  static restore(me, { events, asOf, knownSeq }) {
    const log = new Log(me);
    log.#events = events;
    log.#asOf = asOf;
    log.#seqOfId = new Map(events.map(({ id, seq }) => [id, seq]));
    log.knownSeq = Math.max(knownSeq, log.lastSeq);
    return log;
  }

  /**
   * @param {Event} event
   * @param {number} asOf
   */
  #append(event, asOf) {
    this.#events.push(event);
    this.#asOf.push(asOf);
    this.#seqOfId.set(event.id, event.seq);
    this.#apply(event);
  }

  /**
   * @param {Event[]} page
   * @param {number[]} asOf
   */
  #prepend(page, asOf) {
    const older = page.filter((event) => event.seq < this.firstSeq);
    if (older.at(-1)?.seq !== this.firstSeq - 1) return;
    const later = this.#events;
    this.#events = [...older, ...later];
    this.#asOf = [...asOf.slice(0, older.length), ...this.#asOf];
    for (const event of older) this.#seqOfId.set(event.id, event.seq);
    for (const event of later) this.#apply(event);
  }

  /**
   * Lets an event of the window have its effect on an earlier message, unless the message was read after it.
   * @param {Event} event
   */
  #apply(event) {
    const target = targetOf(event);
    if (!target) return;
    if (event.kind === "delete") this.#emptyChanges(event.message_id);
    const index = target.seq - this.firstSeq;
    const message = this.#events[index];
    const asOf = this.#asOf[index];
    if (!message || asOf === undefined || message.id !== target.id || event.seq <= asOf) return;
    this.#events[index] = revise(message, event, this.#me);
    this.#asOf[index] = event.seq;
    // It has disappeared here, and not yet for the sender.
    if (message.deleted_at_ms !== undefined) this.#emptyChanges(message.id);
  }

  #emptyChanges(/** @type {string | undefined} */ messageId) {
    this.#events.forEach((event, index) => {
      const isChange = event.kind === "edit" || event.kind === "reaction";
      if (isChange && event.message_id === messageId) this.#events[index] = withoutContent(event);
    });
  }

  #takeAhead() {
    const taken = [];
    for (let next; (next = this.#ahead.get(this.lastSeq + 1)); ) {
      this.#ahead.delete(next.seq);
      this.#append(next, next.seq);
      taken.push(next);
    }
    for (const seq of this.#ahead.keys()) if (seq <= this.lastSeq) this.#ahead.delete(seq);
    return taken;
  }
}
