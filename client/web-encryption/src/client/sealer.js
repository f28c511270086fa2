// Encrypts the commands of the client's outbox, right before they are sent.
//
// The encrypted command is stored in the transaction that made it, so every retry, from any tab, sends the same bytes.

import { CommandError } from "tertulia-client";

import { ENCRYPTED_FILE_TYPE } from "../crypto/files.js";
import { codeOf, offline, refused, unavailable } from "../errors.js";
import { seal } from "../rules/outbound.js";
import { groupRecipients, isDirect } from "../rules/recipients.js";
import { contactOf, removeWhere } from "../rules/records.js";
import { policyOf, readers } from "../rules/trust.js";
import { membersOf } from "./members.js";

/** @typedef {import("tertulia-client").Conversation} Conversation */
/** @typedef {import("tertulia-client").Event} Event */
/** @typedef {import("tertulia-client").Outgoing} Outgoing */
/** @typedef {import("../rules/outbound.js").Draft} Draft */
/** @typedef {import("../rules/outbound.js").Sealed} Sealed */
/** @typedef {import("../rules/records.js").Transaction} Transaction */

/** The newest events that are fetched before a connection's first message to a conversation. */
const RECENT_EVENTS = 20;
/** How long a message waits for the client to fill a gap in the log. */
const GAP_MS = 5_000;
const GAP_POLL_MS = 25;
/** A command whose outcome no tab has seen is encrypted anew after so long. */
const KEPT_MS = 24 * 60 * 60_000;

/**
 * Commands that are encrypted and not yet acknowledged.
 * @returns {Promise<{ conversation: string, tempId: string, atMs: number, sealed: Sealed }[]>}
 */
const sealedOf = (/** @type {Transaction} */ tx) => tx.record("sealed", []);

/**
 * @param {Transaction} tx
 * @param {Draft} draft
 */
async function sealedBefore(tx, { conversation, tempId }) {
  return (await sealedOf(tx)).find((it) => it.conversation === conversation && it.tempId === tempId)?.sealed;
}

export class Sealer {
  #parts;
  /** Conversations whose newest events were fetched on this connection. @type {Set<string>} */
  #current = new Set();

  /** @param {import("./parts.js").SharedParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  connected() {
    this.#current.clear();
  }

  /**
   * The command's data with ciphertext in place of its text and its files' keys.
   * @returns {Promise<Outgoing["data"]>}
   */
  async seal(/** @type {Outgoing} */ item) {
    const { client, exchange, notices, readings } = this.#parts;
    const { encrypts: _, content, files, ...open } = item.data;
    const conversation = client.conversation(item.conversationId);
    // Discarded while it waited. The client does not send it.
    if (!conversation || !client.outgoing(conversation).includes(item)) return item.data;
    const names = { conversation: conversation.id, tempId: open.temp_id, messageId: open.message_id };
    const draft = { ...names, content: content ?? "", files: files ?? [] };
    try {
      if (client.state !== "online") throw offline();
      const hasKey = (/** @type {{ key: string }} */ { key }) => files?.some((file) => file.attachment_key === key);
      if (open.attachments?.some((it) => it.content_type === ENCRYPTED_FILE_TYPE && !hasKey(it))) {
        throw refused("bad_request", "the key of an encrypted file is not on this device");
      }
      const sealed = await this.#sealed(conversation, draft);
      readings.sealed(draft, sealed.ciphertext);
      // Keys go first, so that the message is readable when it arrives. If that fails, they follow.
      await exchange.flush().catch((error) => notices.failed(error));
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
   */
  async #sealed(conversation, draft) {
    const { client, exchange, vault } = this.#parts;
    const before = await vault.transact((tx) => sealedBefore(tx, draft));
    if (before) return before;
    await exchange.publish();
    const { users: listed, joinedSeq } = await membersOf(client, conversation.id);
    const events = await this.#catchUp(conversation, joinedSeq);
    const members = isDirect(conversation.id) ? listed : await this.#recipients(conversation.id, listed, events);
    await exchange.prepare(members);
    const peer = isDirect(conversation.id) ? members.find((user) => user !== client.userId) : undefined;
    const outcome = await vault.transact(async (tx) => {
      const meanwhile = await sealedBefore(tx, draft);
      if (meanwhile) return meanwhile;
      if (peer !== undefined && (await readers(tx, peer)).length === 0) {
        (await contactOf(tx, peer)).isStale = true;
        const lack = (await policyOf(tx)).isVerifiedOnly ? "verified device" : "device yet that could read it";
        return unavailable(`the other user has no ${lack}`);
      }
      const sealed = await seal(tx, draft, members);
      (await sealedOf(tx)).push({ conversation: conversation.id, tempId: draft.tempId, atMs: tx.nowMs, sealed });
      return sealed;
    });
    if (outcome instanceof CommandError) throw outcome;
    return outcome;
  }

  /**
   * Brings the log up to date, and resolves with its events. They show who has joined, and whether this device has sent
   * messages that it does not remember.
   * @param {Conversation} conversation
   * @param {number} joinedSeq
   * @returns {Promise<Event[]>}
   */
  async #catchUp(conversation, joinedSeq) {
    const { client, host, readings, vault } = this.#parts;
    /** @type {Event[]} */
    let recent = [];
    if (!this.#current.has(conversation.id) || !conversation.log.last) {
      try {
        recent = (await client.request("history", { conversation_id: conversation.id, limit: RECENT_EVENTS })).events;
      } catch (error) {
        // A direct conversation begins with its first message.
        if (codeOf(error) !== "not_found") throw error;
      }
    }
    conversation.log.heardOf(Math.max(joinedSeq, recent.at(-1)?.seq ?? 0));
    if (conversation.log.hasGap) host.repair(conversation);
    for (let waitedMs = 0; conversation.log.hasGap && waitedMs < GAP_MS; waitedMs += GAP_POLL_MS) {
      if (client.state !== "online") throw offline();
      await new Promise((resolve) => setTimeout(resolve, GAP_POLL_MS));
    }
    const held = [...conversation.log.events];
    const own = [...held, ...recent].filter((event) => event.tag === vault.me.device);
    await Promise.all(own.map((event) => readings.settled(event)));
    this.#current.add(conversation.id);
    return held.length > 0 ? held : recent;
  }

  /**
   * @param {string} group
   * @param {string[]} listed
   * @param {Event[]} events
   */
  async #recipients(group, listed, events) {
    const { client, notices, vault } = this.#parts;
    const { users, fresh } = await vault.transact((tx) => groupRecipients(tx, group, listed, events));
    // Before anything is sent to them.
    notices.announce({ users: fresh.filter((user) => user !== client.userId) });
    return users;
  }
}
