// Tells the server what arrived and what was seen, a few times a second at most.

import { Watermarks } from "../model/watermarks.js";
import { asError } from "../errors.js";
import { report } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */

const INTERVAL_MS = 400;
/** Only the user's other devices see a large group's receipts. */
const LARGE_GROUP_INTERVAL_MS = 5_000;
const COMMANDS_AT_ONCE = 4;
const RETRY_MS = 2_000;
/** The pause after a delivery that was held back doubles up to this. */
const HELD_PAUSE_MAX_MS = 60_000;

export class Marker {
  #connection;
  #told;
  #sendableSeq;
  #marks = new Watermarks();
  /** @type {ReturnType<typeof setTimeout> | null} */
  #timer = null;
  /** @type {Map<string, number>} when each large group's last read receipt was confirmed */
  #largeGroups = new Map();
  #isAway = false;
  #isIdle = false;
  /** The pause after the last round, if the server held a delivery back because its notification was pending. */
  #heldMs = 0;

  /**
   * @param {{ connection: Pick<import("./connection.js").Connection, "isOnline" | "request">,
   *   sendableSeq?: (conversation: Conversation, seq: number) => number,
   *   told: (conversationId: string, marks: import("../model/watermarks.js").Marks) => void }} parts
   *   `told`: the server knows of these
   */
  constructor({ connection, told, sendableSeq = (_, seq) => seq }) {
    this.#sendableSeq = sendableSeq;
    this.#connection = connection;
    this.#told = told;
  }

  /**
   * Something of another's arrived here.
   * @param {Conversation} conversation
   * @param {number} seq
   */
  delivered(conversation, seq) {
    // Nobody is told of it in a large group.
    if (!conversation.isMember || conversation.isNotes || conversation.kind === "large_group") return;
    this.#marks.delivered(conversation.id, seq);
    this.#arm(INTERVAL_MS);
  }

  /**
   * @param {Conversation} conversation
   * @param {number} seq
   */
  read(conversation, seq) {
    if (!conversation.isMember) return;
    const { id, kind } = conversation;
    conversation.markedSeq = Math.max(conversation.markedSeq, seq);
    if (kind === "large_group" && !this.#largeGroups.has(id)) this.#largeGroups.set(id, -Infinity);
    this.#marks.read(id, this.#sendableSeq(conversation, seq));
    this.#endHeldPause();
    this.#arm(INTERVAL_MS);
  }

  /**
   * @param {string} conversationId
   * @param {Partial<import("../model/watermarks.js").Marks>} marks
   */
  known(conversationId, marks) {
    this.#marks.known(conversationId, marks);
    this.#told(conversationId, this.#marks.told(conversationId));
  }

  /** What an earlier life saw and could not tell any more. */
  restored(/** @type {Conversation} */ conversation) {
    this.#marks.known(conversation.id, conversation.told);
    const { id, markedSeq, readSeq, log } = conversation;
    if (markedSeq > conversation.told.readSeq) this.#marks.read(id, this.#sendableSeq(conversation, markedSeq));
    if (log.lastSeq > Math.max(conversation.told.deliveredSeq, readSeq)) this.delivered(conversation, log.lastSeq);
  }

  /** A restored server reuses positions for other events. */
  reset() {
    this.#marks = new Watermarks();
  }

  welcomed() {
    if (this.#isIdle) this.#sendIdle();
    this.#arm(INTERVAL_MS);
  }

  setIdle(/** @type {boolean} */ isIdle) {
    if (isIdle === this.#isIdle) return;
    this.#isIdle = isIdle;
    if (this.#connection.isOnline) this.#sendIdle();
    this.#endHeldPause();
  }

  #sendIdle() {
    // If it is lost, the next connection sends it again.
    this.#connection.request("session:idle", { idle: this.#isIdle }).catch(() => {});
  }

  #endHeldPause() {
    if (this.#heldMs === 0) return;
    clearTimeout(this.#timer ?? undefined);
    [this.#timer, this.#heldMs] = [null, 0];
    this.#arm(INTERVAL_MS);
  }

  /** In the background, reads go out at once. Deliveries wait, because confirming one cancels its notification. */
  setAway(/** @type {boolean} */ isAway) {
    if (isAway === this.#isAway) return;
    this.#isAway = isAway;
    if (!this.#connection.isOnline) return;
    if (isAway) for (const command of this.#marks.due(COMMANDS_AT_ONCE, true)) this.#tell(command);
    else this.#arm(INTERVAL_MS);
  }

  get hasReads() {
    return this.#marks.due(1, true).length > 0;
  }

  #arm(/** @type {number} */ delayMs) {
    this.#timer ??= setTimeout(() => this.#flush(), delayMs);
  }

  async #flush() {
    // Without a connection it waits: `welcomed` begins anew.
    const { isOnline } = this.#connection;
    const isPaused = (/** @type {string} */ id) =>
      !this.#isAway && Math.abs(Date.now() - (this.#largeGroups.get(id) ?? -Infinity)) < LARGE_GROUP_INTERVAL_MS;
    const commands = isOnline ? this.#marks.due(COMMANDS_AT_ONCE, this.#isAway, isPaused) : [];
    const lastHeldMs = this.#heldMs;
    this.#heldMs = 0;
    const results = await Promise.all(commands.map((command) => this.#tell(command)));
    this.#timer = null;
    const isHeld = commands.some(({ data }) => this.#marks.told(data.conversation_id).deliveredSeq < data.seq);
    if (this.#isIdle && isHeld) this.#heldMs = Math.min(2 * lastHeldMs || RETRY_MS, HELD_PAUSE_MAX_MS);
    if (commands.length > 0 || (isOnline && this.hasReads)) this.#arm(this.#heldMs || (results.every(Boolean) ? INTERVAL_MS : RETRY_MS));
  }

  async #tell(/** @type {{ type: string, data: { conversation_id: string, seq: number } }} */ { type, data }) {
    try {
      const marked = await this.#connection.request(type, data);
      if (this.#largeGroups.has(data.conversation_id)) this.#largeGroups.set(data.conversation_id, Date.now());
      this.known(data.conversation_id, { deliveredSeq: marked.delivered_seq, readSeq: marked.read_seq });
      return true;
    } catch (thrown) {
      const error = asError(thrown);
      if (error.retryable) return false;
      this.#marks.forget(data.conversation_id);
      if (error.code !== "not_found") report(type, error);
      return true;
    }
  }
}
