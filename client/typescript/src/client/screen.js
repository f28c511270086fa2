// Tracks which rows of the conversation list are on screen. With `previews: "onScreen"`, only those get previews,
// presence and fresh profiles.
//
// Something is on screen if a list has reported its row, or if the app has read it since this connection began. So a
// list that reports nothing works too, and costs as much as if all its rows were on screen.

/** @typedef {import("../model/conversation.js").Conversation} Conversation */

export class Screen {
  #core;
  /** Whether only what is on screen is fetched. */
  isActive;
  /** @type {Map<object, readonly string[]>} the conversations that each list shows */
  #lists = new Map();
  /** @type {Set<string>} conversations whose preview was read */
  #previews = new Set();
  /** @type {Set<string>} users whose presence was read */
  #people = new Set();
  #isUpdateQueued = false;
  /** True during `peek`, when reading a value does not count as showing it. */
  isPeeking = false;

  /**
   * @param {import("./core.js").Core} core
   * @param {boolean} isActive
   */
  constructor(core, isActive) {
    this.#core = core;
    this.isActive = isActive;
  }

  /**
   * Reports the rows that a list shows now, replacing its last report. Report no rows when the list is removed.
   * @param {object} list any object that stands for the list
   * @param {readonly string[]} conversationIds
   */
  show(list, conversationIds) {
    if (String(conversationIds) === String(this.#lists.get(list) ?? [])) return;
    if (conversationIds.length > 0) this.#lists.set(list, conversationIds);
    else this.#lists.delete(list);
    this.update();
  }

  /**
   * Runs `read`. The previews, presence and known names that it reads do not count as on screen.
   * @template T
   * @param {() => T} read
   */
  peek(read) {
    const before = this.isPeeking;
    this.isPeeking = true;
    try {
      return read();
    } finally {
      this.isPeeking = before;
    }
  }

  readPreview(/** @type {Conversation} */ { id }) {
    this.#read(this.#previews, id);
  }

  readPresence(/** @type {string} */ userId) {
    this.#read(this.#people, userId);
  }

  #read(/** @type {Set<string>} */ read, /** @type {string} */ id) {
    if (!this.isActive || this.isPeeking || read.has(id)) return;
    read.add(id);
    this.update();
  }

  #hasRow(/** @type {Conversation} */ { id }) {
    return [...this.#lists.values()].some((ids) => ids.includes(id));
  }

  /** If the changed conversation's row is on screen, schedules an update, which also checks for a new name. */
  changed(/** @type {Conversation} */ conversation) {
    if (this.#hasRow(conversation)) this.update();
  }

  hasPreview(/** @type {Conversation} */ conversation) {
    return !this.isActive || this.#previews.has(conversation.id) || this.#hasRow(conversation);
  }

  hasPresence(/** @type {Conversation} */ conversation) {
    if (!this.isActive || conversation === this.#core.shown) return true;
    return this.#people.has(conversation.peerId ?? "") || this.#hasRow(conversation);
  }

  /**
   * Forgets what was on screen. Views read their values again after a `welcome`, and so report what they show.
   */
  welcomed() {
    this.#previews.clear();
    this.#people.clear();
    this.update();
  }

  /** Fetches the missing data of the rows on screen, once for all changes in this turn of the event loop. */
  update() {
    if (this.#isUpdateQueued || !this.isActive) return;
    this.#isUpdateQueued = true;
    queueMicrotask(() => {
      this.#isUpdateQueued = false;
      const { conversations, history, names, previews } = this.#core;
      const rows = [...this.#lists.values()].flat().flatMap((id) => conversations.get(id) ?? []);
      for (const { peerId, isGroup, log, summary } of rows) {
        const named = isGroup ? (log.last ?? summary?.message)?.sender_id : peerId;
        if (named) names.of(named);
      }
      this.#core.watchPresence();
      previews.load();
      history.preview([...rows, ...[...this.#previews].flatMap((id) => conversations.get(id) ?? [])]);
    });
  }
}
