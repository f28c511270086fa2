// Unsent text. A conversation's draft is kept state, so it reaches the user's other devices. What does not fit there, a
// thread's draft or a very long one, stays in this window and survives a reload.

const KEPT_BYTES_MAX = 4096;

export class Drafts {
  #client;
  #storage;

  /**
   * @param {Client} client
   * @param {Storage} storage
   */
  constructor(client, storage) {
    this.#client = client;
    this.#storage = storage;
  }

  /**
   * @param {Conversation} conversation
   * @param {string} [thread]
   */
  get(conversation, thread) {
    return this.#storage.getItem(this.#key(conversation, thread)) ?? (thread ? "" : conversation.kept.draft);
  }

  /**
   * @param {Conversation} conversation
   * @param {string | undefined} thread
   * @param {string} text
   */
  set(conversation, thread, text) {
    if (conversation.isDeleted) return;
    const key = this.#key(conversation, thread);
    const fits = !thread && new TextEncoder().encode(text).length <= KEPT_BYTES_MAX;
    // Other devices must not offer the beginning of a long draft as if it were all.
    const draft = fits ? text : "";
    if (!thread && draft !== conversation.kept.draft) this.#client.keep(conversation, { draft });
    try {
      if (fits || !text) this.#storage.removeItem(key);
      else this.#storage.setItem(key, text);
    } catch {
      // The storage is full: the text is still in the field.
    }
  }

  /** @param {Conversation} [conversation] all of the user's if left out */
  forget(conversation) {
    const prefix = conversation ? this.#key(conversation) : `tertulia.draft.${this.#client.userId}.`;
    for (const key of Object.keys(this.#storage)) if (key.startsWith(prefix)) this.#storage.removeItem(key);
  }

  /**
   * @param {Conversation} conversation
   * @param {string} [thread]
   */
  #key(conversation, thread = "") {
    return `tertulia.draft.${this.#client.userId}.${conversation.id}.${thread}`;
  }
}
