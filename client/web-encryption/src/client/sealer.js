// Encrypts the commands of the client's outbox, right before they are sent, and only once the server has their keys.
//
// The encrypted command is stored in the transaction that made it, so every retry, from any tab, sends the same bytes.

import { CommandError } from "tertulia-client";

import { isSameUser } from "../crypto/bytes.js";
import { ENCRYPTED_FILE_TYPE } from "../crypto/files.js";
import { offline, refused, unavailable } from "../errors.js";
import { detailsOf } from "../rules/details.js";
import { missingOf } from "../rules/inbound.js";
import { requestsOf } from "../rules/missing.js";
import { endSession, seal } from "../rules/outbound.js";
import { areMembers, isDirect, progressOf, readLog } from "../rules/recipients.js";
import { contactOf, removeWhere } from "../rules/records.js";
import { listsOtherRecovery } from "../rules/recovery.js";
import { policyOf, readers } from "../rules/trust.js";
import { membersOf } from "./members.js";
import { fetchSince, heldSince } from "./unread.js";

/** @typedef {import("tertulia-client").Conversation} Conversation */
/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("tertulia-client").Outgoing} Outgoing */
/** @typedef {import("../rules/outbound.js").Draft} Draft */
/** @typedef {import("../rules/outbound.js").Sealed} Sealed */
/** @typedef {import("../rules/records.js").Transaction} Transaction */

/** Attempts in a row during which the members change. After them the message waits. */
const ROUNDS_MAX = 3;
/** The lists of devices were fetched or checked after the message was written, and at most so long ago. */
const LISTS_AGE_MS = 10_000;
/** A command whose outcome no tab has seen is encrypted anew after so long. */
const KEPT_MS = 24 * 60 * 60_000;

/**
 * Commands that are encrypted and not yet acknowledged.
 * @returns {Promise<{ conversation: string, tempId: string, atMs: number, sealed: Sealed, fileKeys?: string }[]>}
 */
const sealedOf = (/** @type {Transaction} */ tx) => tx.record("sealed", []);

/**
 * @param {Transaction} tx
 * @param {Draft} draft
 */
async function sealedBefore(tx, draft) {
  const all = (await sealedOf(tx)).filter((it) => it.conversation === draft.conversation && it.tempId === draft.tempId);
  return all.find((it) => it.fileKeys === undefined || it.fileKeys === fileKeysOf(draft))?.sealed;
}

/** A ciphertext names its files, so a message whose files were uploaded again needs another. */
const fileKeysOf = (/** @type {Draft} */ { files }) =>
  /** @type {{ attachment_key: string }[]} */ (files).map((it) => it.attachment_key).join();

export class Sealer {
  #parts;
  /** Conversations whose newest events were fetched on this connection. @type {Set<string>} */
  #current = new Set();

  /** @param {import("./parts.js").SharedParts & { backups: import("./backups.js").Backups }} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  connected() {
    this.#current.clear();
  }

  /**
   * The command's data with ciphertext in place of its text, its payload and its files' keys. The client leaves the other
   * details out.
   * @param {Outgoing} item
   * @param {Outgoing["data"]} data
   * @returns {Promise<Outgoing["data"]>}
   */
  async seal(item, data) {
    const { client, notices, readings } = this.#parts;
    const { encrypts: _, payload: __, content, files, ...open } = data;
    const conversation = client.conversation(item.conversationId);
    // Discarded while it waited. The client does not send it.
    if (!conversation || !client.outgoing(conversation).includes(item)) return data;
    const names = { conversation: conversation.id, tempId: open.temp_id, messageId: open.message_id };
    const draft = { ...names, content: content ?? "", files: files ?? [], details: detailsOf(data) };
    try {
      if (client.state !== "online") throw offline();
      const hasKey = (/** @type {{ key: string }} */ { key }) => files?.some((file) => file.attachment_key === key);
      if (open.attachments?.some((it) => it.content_type === ENCRYPTED_FILE_TYPE && !hasKey(it))) {
        throw refused("bad_request", "the key of an encrypted file is not on this device");
      }
      const ageMs = Math.min(LISTS_AGE_MS, Math.max(0, Date.now() - item.createdAtMs));
      const sealed = await this.#sealed(conversation, draft, Date.now() - ageMs);
      readings.sealed(draft, sealed.ciphertext);
      notices.announce({ hasReaders: true });
      return { ...open, ...sealed };
    } catch (cause) {
      // The storage may work again later.
      const error = cause instanceof CommandError ? cause : Object.assign(unavailable(String(cause)), { cause });
      if (error.retryable) notices.emit("waiting", item, error);
      else if (["device_removed", "keys_lost"].includes(error.code)) notices.failed(error);
      throw error;
    }
  }

  /** The command has left the outbox. Its ciphertext must not outlive a message that is deleted or disappears. */
  forget(/** @type {Outgoing} */ { conversationId, data }) {
    return this.#parts.vault.transact(async (tx) => {
      removeWhere(await sealedOf(tx), (it) => it.conversation === conversationId && it.tempId === data.temp_id);
    });
  }

  /** Inbound sessions stay, because the other user may go on with one if the pair meets again. */
  deleted(/** @type {Conversation} */ conversation) {
    const { client, vault } = this.#parts;
    const isIts = (/** @type {{ conversation: string }} */ it) => it.conversation === conversation.id;
    return vault.transact(async (tx) => {
      const unsent = client.outgoing(conversation).map(({ data }) => data.temp_id);
      removeWhere(await sealedOf(tx), (it) => isIts(it) && !unsent.includes(it.tempId));
      removeWhere(await missingOf(tx), isIts);
      removeWhere(await requestsOf(tx), isIts);
      await endSession(tx, conversation.id);
      tx.put(`log/${conversation.id}`, undefined);
    });
  }

  /** Forgets the commands whose acknowledgement no tab has seen, once the log has them or they are old. */
  sweep() {
    const { client, vault } = this.#parts;
    const isOwn = (/** @type {Event} */ event) => event.sender_id === client.userId;
    return vault.transact(async (tx) => {
      removeWhere(await sealedOf(tx), ({ conversation, tempId, atMs }) => {
        const isLogged = client.conversation(conversation)?.log.events.some((it) => it.temp_id === tempId && isOwn(it));
        return isLogged || atMs < tx.nowMs - KEPT_MS;
      });
    });
  }

  /**
   * @param {Conversation} conversation
   * @param {Draft} draft
   * @param {number} sinceMs how new those lists of devices must be
   */
  async #sealed(conversation, draft, sinceMs) {
    const { exchange, notices, vault } = this.#parts;
    const before = await vault.transact((tx) => sealedBefore(tx, draft));
    if (before) return before;
    await exchange.publish();
    await exchange.catchUp().catch((error) => notices.failed(error));
    for (let rounds = 0; rounds < ROUNDS_MAX; rounds++) {
      const sealed = await this.#attempt(conversation, draft, sinceMs);
      if (sealed) return sealed;
      this.#current.delete(conversation.id);
    }
    throw unavailable("the members keep changing");
  }

  /**
   * Resolves with `null` if the members changed while it waited.
   * @param {Conversation} conversation
   * @param {Draft} draft
   * @param {number} sinceMs
   */
  async #attempt(conversation, draft, sinceMs) {
    const { backups, exchange, vault } = this.#parts;
    const { knownSeq } = conversation.log;
    const recipients = await this.#recipients(conversation);
    if (!recipients) return null;
    const { members, readSeq } = recipients;
    const isChecked = await exchange.checkLists(members, sinceMs);
    // The server's answer to the keys can show that a list of devices is stale.
    for (let rounds = 0; rounds < ROUNDS_MAX; rounds++) {
      await exchange.prepare(members, isChecked ? 0 : sinceMs);
      if (await vault.transact(listsOtherRecovery)) await backups.inUse();
      const outcome = await vault.transact(async (tx) => {
        const meanwhile = await sealedBefore(tx, draft);
        if (meanwhile) return meanwhile;
        if (!(await areMembers(tx, conversation.id, members)) || mayHaveChanged(conversation, readSeq, knownSeq))
          return null;
        return (
          (await lackOfReaders(tx, conversation.id, members)) ??
          (await sealAndKeep(tx, draft, members)) ??
          "keys_queued"
        );
      });
      if (outcome instanceof CommandError) throw outcome;
      if (outcome !== "keys_queued") return outcome;
      await exchange.flush();
    }
    throw unavailable("the server has not taken the message's keys yet");
  }

  /** Reads the log to its end. Resolves with `null` if the server's list, or another tab, is ahead of what it read. */
  async #recipients(/** @type {Conversation} */ conversation) {
    const { client, host, notices, vault } = this.#parts;
    const { id } = conversation;
    const { mark } = await vault.transact((tx) => progressOf(tx, id));
    const held = this.#current.has(id) ? heldSince(conversation, mark) : null;
    const unread = held ?? (await fetchSince(host, conversation, mark));
    const { users: listed, joinedSeq } = await membersOf(this.#parts, id);
    if (joinedSeq > unread.end.seq) return null;
    const read = await vault.transact(async (tx) => {
      const now = (await progressOf(tx, id)).mark;
      const isAdvanced = unread.isContinued && (now?.seq ?? 0) > (mark?.seq ?? 0);
      return isAdvanced || (now?.seq === mark?.seq && now?.id === mark?.id) ? readLog(tx, id, listed, unread) : null;
    });
    if (!read) return null;
    this.#current.add(id);
    // Before anything is sent to them.
    notices.announce({ users: read.fresh.filter((user) => user !== client.userId) });
    return { members: read.users, readSeq: unread.end.seq };
  }
}

/**
 * @param {Transaction} tx
 * @param {Draft} draft
 * @param {string[]} members
 */
async function sealAndKeep(tx, draft, members) {
  const sealed = await seal(tx, draft, members);
  const { conversation, tempId } = draft;
  if (sealed) (await sealedOf(tx)).push({ conversation, tempId, atMs: tx.nowMs, sealed, fileKeys: fileKeysOf(draft) });
  return sealed;
}

/**
 * The reason to wait, if no device of the other user of a direct conversation would get the key.
 * @param {Transaction} tx
 * @param {string} conversation
 * @param {string[]} members
 */
async function lackOfReaders(tx, conversation, members) {
  const peer = isDirect(conversation) ? members.find((user) => !isSameUser(user, tx.me.user)) : undefined;
  if (peer === undefined || (await readers(tx, peer)).length > 0) return null;
  (await contactOf(tx, peer)).isStale = true;
  const lack = (await policyOf(tx)).isVerifiedOnly ? "verified device" : "device with encryption keys yet";
  return Object.assign(unavailable(`the other user has no ${lack}`), { detail: "no_device" });
}

/**
 * Whether a group's log shows a joining or leaving after `readSeq`, or has a new gap that could hide one.
 * @param {Conversation} conversation
 * @param {number} readSeq
 * @param {number} knownSeq the log's before it was read. A gap up to there is one that the server cannot fill
 */
function mayHaveChanged({ id, log }, readSeq, knownSeq) {
  if (isDirect(id)) return false;
  if (log.hasGap && log.knownSeq > Math.max(readSeq, knownSeq)) return true;
  return log.events.some(({ kind, seq }) => seq > readSeq && (kind === "joined" || kind === "left"));
}
