// Sends how the user keeps conversations. What waits is one change for each conversation, which includes those before
// it and is in the storage: a draft may be set with every key, and survives a reload without a network.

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
 * @property {import("../storage/store.js").Store} store
 * @property {(conversation: Conversation) => void} updated
 */

const PREFIX = "tertulia.keeping";
const INTERVAL_MS = 400;
/** Of a draft, and of `custom`. */
const FIELD_BYTES = 4096;

export class Keeper {
  #prefix;
  #parts;
  #isSending = false;

  /**
   * @param {string} userKey
   * @param {KeeperParts} parts
   */
  constructor(userKey, parts) {
    this.#prefix = `${PREFIX}.${userKey}.`;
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

  /** Nothing of this conversation waits any more. */
  forget(/** @type {Conversation} */ conversation) {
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
    const { connection, updated } = this.#parts;
    const { id, keeping } = conversation;
    if (!keeping) return;
    try {
      const { kept } = await patiently(() => connection.request("conversation:keep", { conversation_id: id, ...keeping }));
      conversation.applyKept(kept);
    } catch (error) {
      if (asError(error).code === "lost") return;
      report("conversation:keep", error);
      // Refused for good: it holds on this device, until the server has something newer.
      conversation.keptByServer = keptAfter(conversation.keptByServer, keeping);
    }
    if (conversation.keeping === keeping) this.forget(conversation);
    updated(conversation);
  }
}

/** Before it is combined with other changes, which the server would refuse with it. */
function checkSizes(/** @type {Keeping["change"]} */ change) {
  for (const [name, value] of Object.entries(change)) {
    if (utf8Bytes(typeof value === "string" ? value : JSON.stringify(value ?? null)) <= FIELD_BYTES) continue;
    throw new CommandError({ code: "too_large", message: `${name}: more than ${FIELD_BYTES} bytes`, retryable: false });
  }
}
