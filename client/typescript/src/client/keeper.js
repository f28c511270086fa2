// Sends how the user keeps conversations. What waits is one change for each conversation, which includes those before
// it and is in the storage: a draft may be set with every key, and survives a reload without a network.
//
// A change is sent only after catching up, and does not replace what another device has changed meanwhile.
//
// A draft that the server must not or cannot have becomes the conversation's `localDraft`, and the server's is emptied.
// One that meets another device's draft becomes `localDraft` too, and the server's stays.

import { utf8Bytes } from "../environment.js";
import { asError, failure, lost } from "../errors.js";
import { combined, joinDrafts, keptAfter } from "../model/fields.js";
import { patiently, report, sleep } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../model/fields.js").Keeping} Keeping */

/**
 * @typedef {object} KeeperParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {import("./conversations.js").Conversations} conversations
 * @property {Pick<import("./inbox.js").Inbox, "isSyncing" | "settled">} inbox
 * @property {Pick<import("./plaintext.js").PlaintextGuard, "check">} plaintext
 * @property {Pick<import("./unreadable.js").UnreadableReports, "passing" | "released">} [unreadable]
 * @property {import("../storage/store.js").Store} store
 * @property {(conversation: Conversation) => void} updated
 * @property {(error: import("../errors.js").CommandError, conversation: Conversation) => void} notifyRefused
 */

const PREFIX = "tertulia.keeping";
const LOCAL_DRAFT_PREFIX = "tertulia.local-draft";
const DETAILS_PREFIX = "tertulia.draft-details";
const INTERVAL_MS = 400;
/** Of a draft, and of `custom`, on the server. */
const FIELD_BYTES = 4096;
const LOCAL_DRAFT_BYTES = 262_144;

/** The server may order an object's keys in another way. */
const textOf = (/** @type {unknown} */ value) =>
  JSON.stringify(value, (_, it) => (it?.constructor === Object ? Object.entries(it).sort() : it));
const valueOf = (/** @type {object} */ kept, /** @type {string} */ name) => /** @type {Record<string, unknown>} */ (kept)[name];

export class Keeper {
  #prefix;
  #draftPrefix;
  #detailsPrefix;
  #parts;
  #isSending = false;

  /**
   * @param {string} userKey
   * @param {KeeperParts} parts
   */
  constructor(userKey, parts) {
    this.#prefix = `${PREFIX}.${userKey}.`;
    this.#draftPrefix = `${LOCAL_DRAFT_PREFIX}.${userKey}.`;
    this.#detailsPrefix = `${DETAILS_PREFIX}.${userKey}.`;
    this.#parts = parts;
  }

  /** Reads what an earlier life left. Rejects with a `StorageError`. */
  async load() {
    await this.#read(this.#prefix, (conversation, text) => {
      const { peerId, base, version, ...stored } = JSON.parse(text);
      conversation.keeping = { ...combined(null, stored), base, version };
      if (peerId) conversation.setPeer(peerId);
    });
    await this.#read(this.#draftPrefix, (conversation, text) => (conversation.localDraft = text));
    await this.#read(this.#detailsPrefix, (conversation, text) => {
      conversation.draftDetails = { ...JSON.parse(text) };
      const isOfViewer = Object.values(conversation.draftDetails).some((it) => it?.fromAudience);
      if (isOfViewer && !conversation.exists) conversation.setOnlyWatched(true);
    });
    for (const conversation of this.#parts.conversations.all) this.review(conversation);
  }

  /**
   * @param {string} prefix
   * @param {(conversation: Conversation, text: string) => void} apply throws if the text is damaged
   */
  async #read(prefix, apply) {
    const { conversations, store } = this.#parts;
    for (const key of await store.keys(prefix)) {
      const [text, id] = [await store.get(key), key.slice(prefix.length)];
      const wasKnown = conversations.get(id);
      try {
        apply(conversations.ensure(id), text ?? "");
      } catch {
        if (!wasKnown) conversations.forget(id);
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
    if (conversation.isDeleted || conversation.isOnlyWatched) return;
    checkSizes(keeping.change ?? {});
    // Clearing marks as read.
    if (keeping.change?.cleared_seq) this.#parts.unreadable?.passing(conversation, keeping.change.cleared_seq);
    const { exists, keptByServer } = conversation;
    const next = combined(conversation.keeping, keeping);
    // Before its row has come the user has seen no value, but another device's draft is text all the same.
    const seen = Object.keys(next.change).filter((name) => name === "draft" || (exists && name !== "cleared_seq"));
    const base = { ...Object.fromEntries(seen.map((name) => [name, [valueOf(keptByServer, name)]])), ...next.base };
    conversation.keeping = { ...next, base, version: Math.max(next.version ?? 0, keptByServer.version) };
    this.#parts.updated(conversation);
    await this.#save(conversation);
    this.flush();
  }

  /**
   * @param {Conversation} conversation
   * @param {string} thread
   * @param {import("../model/fields.js").DraftDetails | undefined} details
   */
  async setDetails(conversation, thread, details) {
    checkSizes({ draft: details?.text });
    if (details && conversation.isOnlyWatched) details = { ...details, fromAudience: true };
    const text = JSON.stringify({ ...conversation.draftDetails, [thread]: details });
    if (text === JSON.stringify(conversation.draftDetails) || conversation.isDeleted) return;
    conversation.draftDetails = JSON.parse(text);
    await this.#store(this.#detailsPrefix + conversation.id, text === "{}" ? "" : text);
  }

  /** Drops the fields of a waiting change that another device has changed since. A draft's text stays on this device. */
  review(/** @type {Conversation} */ conversation) {
    const { keeping, keptByServer: kept } = conversation;
    if (!keeping?.base || kept.version <= (keeping.version ?? 0)) return;
    const { change, base } = keeping;
    const holds = (/** @type {string} */ name) =>
      !base[name] ||
      [...base[name], valueOf(change, name)].map(textOf).includes(textOf(valueOf(kept, name))) ||
      (name === "draft" && change.draft?.includes(kept.draft));
    if (Object.keys(change).every(holds)) return;
    const { draft = "" } = change;
    if (!holds("draft")) this.#setLocalDraft(conversation, kept.draft.includes(draft) ? "" : draft);
    this.#narrow(conversation, keeping, holds);
  }

  /**
   * Keeps only some fields of the waiting change.
   * @param {Conversation} conversation
   * @param {Keeping} keeping
   * @param {(name: string) => boolean | undefined} holds
   */
  #narrow(conversation, keeping, holds) {
    const { change, base = {} } = keeping;
    const held = (/** @type {object} */ fields) => Object.fromEntries(Object.entries(fields).filter(([name]) => holds(name)));
    conversation.keeping = { ...keeping, change: held(change), base: held(base) };
    if (Object.keys(change).some(holds) || keeping.threads_read.length > 0) void this.#save(conversation);
    else this.#dropWaiting(conversation);
  }

  /** Drops what this device has of it and the server does not. */
  forget(/** @type {Conversation} */ conversation) {
    this.#setLocalDraft(conversation, "");
    for (const thread of Object.keys(conversation.draftDetails)) void this.setDetails(conversation, thread, undefined);
    this.#dropWaiting(conversation);
  }

  /** For a room whose row ends. Its drafts stay on this device. */
  keepOnlyDrafts(/** @type {Conversation} */ conversation) {
    const { kept, draftDetails } = conversation;
    const main = { ...draftDetails[""], text: joinDrafts(kept.draft, draftDetails[""]?.text ?? "") };
    this.#setLocalDraft(conversation, "");
    this.#dropWaiting(conversation);
    for (const [thread, it] of Object.entries({ ...draftDetails, "": main })) {
      void this.setDetails(conversation, thread, it?.text ? { ...it, fromAudience: true } : undefined);
    }
  }

  #dropWaiting(/** @type {Conversation} */ conversation) {
    if (conversation.keeping) void this.#store(this.#prefix + conversation.id, "");
    conversation.keeping = null;
  }

  #save(/** @type {Conversation} */ { id, keeping, peerId }) {
    return this.#store(this.#prefix + id, JSON.stringify({ ...keeping, peerId }));
  }

  #store(/** @type {string} */ key, /** @type {string} */ text) {
    const { store } = this.#parts;
    return text ? store.set(key, text) : store.remove(key);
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
    const { inbox, updated } = this.#parts;
    await inbox.settled();
    const { keeping } = conversation;
    if (!keeping) return;
    try {
      await patiently(() => this.#request(conversation, keeping));
    } catch (error) {
      if (asError(error).code === "lost") return;
      if (keeping.change.notify) return this.#takeBackNotify(conversation, keeping, error);
      report("conversation:keep", error);
      // Refused for good: it holds on this device, until the server has something newer.
      conversation.keptByServer = keptAfter(conversation.keptByServer, keeping);
    }
    if (conversation.keeping?.change === keeping.change) this.#dropWaiting(conversation);
    updated(conversation);
  }

  /**
   * The server decides who is notified, so a refused choice must not hold on this device. The other fields are sent again.
   * @param {Conversation} conversation
   * @param {Keeping} refused
   * @param {unknown} error
   */
  #takeBackNotify(conversation, refused, error) {
    const { keeping } = conversation;
    if (!keeping || keeping.change.notify !== refused.change.notify) return;
    this.#narrow(conversation, keeping, (name) => name !== "notify");
    this.#parts.updated(conversation);
    this.#parts.notifyRefused(/** @type {import("../errors.js").CommandError} */ (asError(error)), conversation);
  }

  /**
   * @param {Conversation} conversation
   * @param {Keeping} keeping
   */
  async #request(conversation, { change: wanted, threads_read }) {
    const { connection, inbox } = this.#parts;
    const { draft } = wanted;
    if (wanted.cleared_seq) await this.#parts.unreadable?.released(conversation);
    const isWithheld = draft && !(fitsServer(draft) && (await this.#maySendDraft(conversation)));
    const change = isWithheld ? { ...wanted, draft: "" } : wanted;
    /** Throws if what waits has changed, or the client is no longer caught up. The next round tries again. */
    const waiting = () => {
      if (conversation.keeping?.change !== wanted || inbox.isSyncing || !connection.isOnline) throw lost();
      return conversation.keeping;
    };
    const rebase = (/** @type {Keeping} */ keeping, /** @type {object[]} */ ...states) => {
      const names = Object.keys(keeping.base ?? {}).filter((name) => name in change);
      const values = names.map((name) => [name, states.map((state) => valueOf(state, name))]);
      conversation.keeping = { ...keeping, base: { ...keeping.base, ...Object.fromEntries(values) } };
      return this.#save(conversation);
    };
    // If the answer is lost, this device must still know its own values from another's.
    await rebase(waiting(), conversation.keptByServer, change);
    waiting();
    if (draft !== undefined) this.#setLocalDraft(conversation, isWithheld ? draft : "");
    const { kept } = await connection.request("conversation:keep", { conversation_id: conversation.id, change, threads_read });
    conversation.applyKept(kept);
    if (conversation.keeping && conversation.keeping.change !== wanted) void rebase(conversation.keeping, change);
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
    conversation.localDraft = draft;
    void this.#store(this.#draftPrefix + conversation.id, draft);
  }
}

const fitsServer = (/** @type {string} */ draft) =>
  utf8Bytes(draft) <= FIELD_BYTES && !/[\p{Cc}\p{Cs}]/u.test(draft.replace(/[\t\n\r]/g, ""));

/** Before it is combined with other changes, which the server would refuse with it. */
function checkSizes(/** @type {Keeping["change"]} */ change) {
  for (const [name, value] of Object.entries(change)) {
    const max = name === "draft" ? LOCAL_DRAFT_BYTES : FIELD_BYTES;
    if (utf8Bytes(typeof value === "string" ? value : JSON.stringify(value ?? null)) <= max) continue;
    throw failure("too_large", `${name}: more than ${max} bytes`);
  }
}
