// What is still to be told of what arrived and what was seen: per conversation the highest `seq` of each, so that many
// messages cost one command. Pure: who sends, and when, is elsewhere.

/** @typedef {{ deliveredSeq: number, readSeq: number }} Marks */

export class Watermarks {
  /** @type {Map<string, Marks>} what is wanted, by conversation */
  #wanted = new Map();
  /** @type {Map<string, Marks>} */
  #told = new Map();

  /**
   * @param {string} conversationId
   * @param {number} seq
   */
  delivered(conversationId, seq) {
    const mark = entry(this.#wanted, conversationId);
    mark.deliveredSeq = Math.max(mark.deliveredSeq, seq);
  }

  /**
   * @param {string} conversationId
   * @param {number} seq
   */
  read(conversationId, seq) {
    const mark = entry(this.#wanted, conversationId);
    mark.readSeq = Math.max(mark.readSeq, seq);
  }

  /** What the server knows already. */
  told(/** @type {string} */ conversationId) {
    return { ...entry(this.#told, conversationId) };
  }

  /**
   * The server knows of these already.
   * @param {string} conversationId
   * @param {Partial<Marks>} marks
   */
  known(conversationId, { deliveredSeq = 0, readSeq = 0 }) {
    const mark = entry(this.#told, conversationId);
    mark.readSeq = Math.max(mark.readSeq, readSeq);
    mark.deliveredSeq = Math.max(mark.deliveredSeq, deliveredSeq, readSeq);
  }

  /** Up to `count` commands that tell what is not told yet, as `{ type, data }`. Reading implies delivery. */
  due(/** @type {number} */ count, onlyReads = false, skips = (/** @type {string} */ _conversationId) => false) {
    /** @type {{ type: "dm:read" | "dm:delivered", data: { conversation_id: string, seq: number } }[]} */
    const commands = [];
    for (const [conversationId, { deliveredSeq, readSeq }] of this.#wanted) {
      if (commands.length === count) break;
      if (skips(conversationId)) continue;
      const told = entry(this.#told, conversationId);
      const mark = (/** @type {"dm:read" | "dm:delivered"} */ type, /** @type {number} */ seq) =>
        commands.push({ type, data: { conversation_id: conversationId, seq } });
      if (readSeq > told.readSeq && readSeq >= deliveredSeq) mark("dm:read", readSeq);
      else if (deliveredSeq > told.deliveredSeq && !onlyReads) mark("dm:delivered", deliveredSeq);
      else if (readSeq > told.readSeq) mark("dm:read", readSeq);
      else if (!onlyReads) this.#wanted.delete(conversationId);
    }
    return commands;
  }

  /** The conversation is not ours to mark. */
  forget(/** @type {string} */ conversationId) {
    this.#wanted.delete(conversationId);
  }
}

/**
 * @param {Map<string, Marks>} map
 * @param {string} conversationId
 */
function entry(map, conversationId) {
  let mark = map.get(conversationId);
  if (!mark) map.set(conversationId, (mark = { deliveredSeq: 0, readSeq: 0 }));
  return mark;
}
