// How many replies the user has not read in each thread that the user takes part in. The server counts them.

/** Replies come in bursts. */
const DELAY_MS = 500;

export class ThreadCounts {
  #client;
  #conversation;
  #changed;
  /** @type {Map<string, number>} by the id of the first message */
  #unread = new Map();
  /** The newest reply that the counts include. */
  #asOfSeq = 0;
  #isAsking = false;

  /**
   * @param {Client} client
   * @param {Conversation} conversation
   * @param {() => void} changed
   */
  constructor(client, conversation, changed) {
    this.#client = client;
    this.#conversation = conversation;
    this.#changed = changed;
  }

  of(/** @type {ChatEvent} */ { id, seq, replies }) {
    const readSeq = this.#conversation.kept.threads_read.find((mark) => mark.thread_seq === seq)?.read_seq ?? 0;
    return replies && replies.last_seq > readSeq ? (this.#unread.get(id) ?? 0) : 0;
  }

  /** Asks again if replies have come since. */
  async refresh() {
    if (this.#conversation.isOnlyWatched) return;
    const newest = this.#conversation.log.events.findLast((event) => event.thread)?.seq ?? 0;
    if (this.#isAsking || newest <= this.#asOfSeq || this.#client.state !== "online") return;
    this.#isAsking = true;
    this.#asOfSeq = newest;
    await new Promise((resolve) => setTimeout(resolve, DELAY_MS));
    // Without counts, threads still show their number of replies.
    const threads = await this.#client.threads.list(this.#conversation).catch(() => []);
    this.#unread = new Map(threads.map(({ message, unread }) => [message.id, unread]));
    this.#isAsking = false;
    this.#changed();
  }
}
