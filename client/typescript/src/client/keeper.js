// Sends how the user keeps conversations. What waits is one change for each conversation, which includes those before
// it and is in the storage: a draft may be set with every key, and survives a reload without a network.
//
// The draft of an encrypted conversation is not sent. It becomes the conversation's `localDraft`, and the server's is emptied.

import { utf8Bytes } from "../environment.js";
import { CommandError, asError } from "../errors.js";
import { combined, keptAfter } from "../model/fields.js";
import { patiently, report, sleep } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../model/fields.js").Keeping} Keeping */

/**
 * @typedef {object} KeeperParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {import("./conversations.js").Conversations} conversations
 * @property {Pick<import("./plaintext.js").PlaintextGuard, "check">} plaintext
 * @property {import("../storage/store.js").Store} store
 * @property {(conversation: Conversation) => void} updated
 */

const PREFIX = "tertulia.keeping";
const LOCAL_DRAFT_PREFIX = "tertulia.local-draft";
const INTERVAL_MS = 400;
/** Of a draft, and of `custom`. */
const FIELD_BYTES = 4096;

export class Keeper {
  #prefix;
  #draftPrefix;
  #parts;
  #isSending = false;

  /**
   * @param {string} userKey
   * @param {KeeperParts} parts
   */
  constructor(userKey, parts) {
    this.#prefix = `${PREFIX}.${userKey}.`;
    this.#draftPrefix = `${LOCAL_DRAFT_PREFIX}.${userKey}.`;
    this.#parts = parts;
  }

  /** Reads what an earlier life left. Rejects with a `StorageError`. */
  async load() {
    const { conversations, store } = this.#parts;
    for (const key of await store.keys(this.#prefix)) {
      const text = await store.get(key);
      try {
        const { peerId, ...stored } = JSON.parse(text ?? "");
        const keeping = combined(null, stored);
        const conversation = conversations.ensure(key.slice(this.#prefix.length));
        conversation.keeping = keeping;
        if (peerId) conversation.setPeer(peerId);
      } catch {
        void store.remove(key);
      }
    }
    for (const key of await store.keys(this.#draftPrefix)) {
      conversations.ensure(key.slice(this.#draftPrefix.length)).localDraft = (await store.get(key)) ?? "";
    }
  }

  /**
   * Shown at once. Resolves once the storage has it.
   * @param {Conversation} conversation
   * @param {Partial<Keeping>} keeping
   */
  async add(conversation, keeping) {
    if (conversation.isDeleted) return;
    checkSizes(keeping.change ?? {});
    const { id, peerId } = conversation;
    conversation.keeping = combined(conversation.keeping, keeping);
    this.#parts.updated(conversation);
    await this.#parts.store.set(this.#prefix + id, JSON.stringify({ ...conversation.keeping, peerId }));
    this.flush();
  }

  /** Drops what this device has of it and the server does not. */
  forget(/** @type {Conversation} */ conversation) {
    this.#setLocalDraft(conversation, "");
    this.#dropWaiting(conversation);
  }

  #dropWaiting(/** @type {Conversation} */ conversation) {
    if (conversation.keeping) void this.#parts.store.remove(this.#prefix + conversation.id);
    conversation.keeping = null;
  }

  /** A change of a conversation that does not exist yet waits for it. */
  async flush() {
    if (this.#isSending) return;
    const { connection, conversations } = this.#parts;
    this.#isSending = true;
    while (connection.isOnline) {
      const due = conversations.all.filter((it) => it.exists && it.keeping);
      if (due.length === 0) break;
      for (const conversation of due) await this.#send(conversation);
      await sleep(INTERVAL_MS);
    }
    this.#isSending = false;
  }

  async #send(/** @type {Conversation} */ conversation) {
    const { updated } = this.#parts;
    const { keeping } = conversation;
    if (!keeping) return;
    try {
      const { kept } = await patiently(() => this.#request(conversation, keeping));
      conversation.applyKept(kept);
    } catch (error) {
      if (asError(error).code === "lost") return;
      report("conversation:keep", error);
      // Refused for good: it holds on this device, until the server has something newer.
      conversation.keptByServer = keptAfter(conversation.keptByServer, keeping);
    }
    if (conversation.keeping === keeping) this.#dropWaiting(conversation);
    updated(conversation);
  }

  /**
   * @param {Conversation} conversation
   * @param {Keeping} keeping
   */
  async #request(conversation, keeping) {
    const { draft } = keeping.change;
    const isWithheld = draft && !(await this.#maySendDraft(conversation));
    // Nothing waits if the conversation was deleted meanwhile.
    if (draft !== undefined && conversation.keeping) this.#setLocalDraft(conversation, isWithheld ? draft : "");
    const change = isWithheld ? { ...keeping.change, draft: "" } : keeping.change;
    return this.#parts.connection.request("conversation:keep", { conversation_id: conversation.id, ...keeping, change });
  }

  async #maySendDraft(/** @type {Conversation} */ conversation) {
    try {
      await this.#parts.plaintext.check(conversation);
      return true;
    } catch (error) {
      if (asError(error).retryable) throw error;
      return false;
    }
  }

  /**
   * @param {Conversation} conversation
   * @param {string} draft
   */
  #setLocalDraft(conversation, draft) {
    if (draft === conversation.localDraft) return;
    const [{ store }, key] = [this.#parts, this.#draftPrefix + conversation.id];
    conversation.localDraft = draft;
    void (draft ? store.set(key, draft) : store.remove(key));
  }
}

/** Before it is combined with other changes, which the server would refuse with it. */
function checkSizes(/** @type {Keeping["change"]} */ change) {
  for (const [name, value] of Object.entries(change)) {
    if (utf8Bytes(typeof value === "string" ? value : JSON.stringify(value ?? null)) <= FIELD_BYTES) continue;
    throw new CommandError({ code: "too_large", message: `${name}: more than ${FIELD_BYTES} bytes`, retryable: false });
  }
}
