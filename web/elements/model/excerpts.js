// Messages that may lie before the client's window of the log: a thread, the pinned ones, the context of a search hit.

/** @typedef {{ events: ChatEvent[], hasOlder?: boolean }} Page */

const CONTEXT_EVENTS = 25;

export class Excerpt {
  #conversation;
  #fetch;
  #belongs;
  #changed;
  /** @type {Map<number, ChatEvent>} by `seq` */
  #fetched = new Map();
  /** The newest change in the window that concerns a fetched message, when they were fetched. */
  #revision = 0;
  hasOlder = false;
  /** @type {"new" | "loading" | "loaded" | "failed"} */
  state = "new";

  /**
   * @param {Conversation} conversation
   * @param {object} source
   * @param {(beforeSeq?: number) => Promise<Page>} source.fetch
   * @param {(event: ChatEvent) => boolean} source.belongs whether an event of the window is part of it
   * @param {() => void} source.changed
   */
  constructor(conversation, { fetch, belongs, changed }) {
    this.#conversation = conversation;
    this.#fetch = fetch;
    this.#belongs = belongs;
    this.#changed = changed;
  }

  /** The oldest first. Where the window has an event too, that one is current. */
  get events() {
    const all = new Map(this.#fetched);
    for (const event of this.#conversation.log.events) if (this.#belongs(event)) all.set(event.seq, event);
    return [...all.values()].filter(this.#belongs).sort((a, b) => a.seq - b.seq);
  }

  /** Fetches it the first time, and again when a message outside the window was edited, deleted or reacted to. */
  refresh() {
    if (this.state === "new" || (this.state === "loaded" && this.#newestChange() > this.#revision)) this.load();
  }

  /** Fetches all that it has again. */
  load() {
    const oldest = Math.min(...this.#fetched.keys());
    return this.#loading(async () => {
      let page = await this.#take();
      while (page.hasOlder && this.#pageStart(page) > oldest) page = await this.#take(this.#pageStart(page));
    });
  }

  /** @param {number} beforeSeq */
  loadOlder(beforeSeq) {
    if (this.hasOlder && this.state === "loaded") this.#loading(() => this.#take(beforeSeq));
  }

  /** A thread's pages all begin with its first message, if the user can read it. */
  #pageStart(/** @type {Page} */ { events }) {
    return events.find((event) => event.thread)?.seq ?? 0;
  }

  async #take(/** @type {number | undefined} */ beforeSeq = undefined) {
    const page = await this.#fetch(beforeSeq);
    for (const event of page.events) this.#fetched.set(event.seq, event);
    this.hasOlder = page.hasOlder ?? false;
    return page;
  }

  async #loading(/** @type {() => Promise<unknown>} */ work) {
    this.state = "loading";
    this.#revision = this.#conversation.log.lastSeq;
    this.state = await work().then(
      () => /** @type {const} */ ("loaded"),
      () => /** @type {const} */ ("failed"),
    );
    this.#changed();
  }

  #newestChange() {
    const { events, firstSeq } = this.#conversation.log;
    const concerns = (/** @type {ChatEvent} */ event) => {
      const seq = event.message_seq ?? event.thread_seq ?? firstSeq;
      return seq < firstSeq && this.#fetched.has(seq);
    };
    return events.findLast(concerns)?.seq ?? 0;
  }
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {string} id of the thread's first message
 */
export function threadSource(client, conversation, id) {
  return {
    belongs: (/** @type {ChatEvent} */ event) => event.kind === "message" && (event.id === id || event.thread === id),
    fetch: async (/** @type {number | undefined} */ before) => {
      const page = await client.threads.page(conversation, id, { before_seq: before });
      // The first message comes with the oldest page only, and is wanted at once.
      const first = page.has_more ? await client.threads.page(conversation, id, { after_seq: 0, limit: 1 }) : null;
      const root = first?.messages.filter((event) => event.id === id) ?? [];
      return { events: [...root, ...page.messages], hasOlder: page.has_more };
    },
  };
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 */
export function pinsSource(client, conversation) {
  return {
    belongs: (/** @type {ChatEvent} */ event) =>
      conversation.settings.pinned.some((pin) => pin.message_id === event.id),
    fetch: async () => {
      // The server unpins an expired message without an event.
      conversation.applySettings(
        (await client.request("conversation:get", { conversation_id: conversation.id })).settings,
      );
      conversation.dropExpiredPins();
      const events = [];
      for (const { message_id: id, message_seq: seq } of conversation.settings.pinned) {
        if (!conversation.log.find(id)) events.push(...(await history(client, conversation, seq - 1, 1)));
      }
      return { events };
    },
  };
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {number} seq
 */
export function contextSource(client, conversation, seq) {
  return {
    belongs: (/** @type {ChatEvent} */ event) => Math.abs(event.seq - seq) <= CONTEXT_EVENTS,
    fetch: async () => ({
      events: await history(client, conversation, Math.max(0, seq - CONTEXT_EVENTS), 2 * CONTEXT_EVENTS),
    }),
  };
}

/**
 * @param {Client} client
 * @param {Conversation} conversation
 * @param {number} afterSeq
 * @param {number} limit
 * @returns {Promise<ChatEvent[]>}
 */
async function history(client, { id }, afterSeq, limit) {
  return (await client.request("history", { conversation_id: id, after_seq: afterSeq, limit })).events;
}
