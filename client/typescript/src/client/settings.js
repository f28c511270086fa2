// Fetches the settings that rows say have changed, one conversation at a time. While connected, events keep them current.

import { asError } from "../errors.js";
import { patiently, report } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */

/**
 * @typedef {object} SettingsParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {import("./conversations.js").Conversations} conversations
 * @property {(conversation: Conversation) => void} updated
 * @property {(conversation: Conversation) => boolean} [awaitsPreview]
 */

export class SettingsLoader {
  #parts;
  #isLoading = false;
  /** @type {WeakSet<Conversation>} those of which a preview is not enough */
  #wanted = new WeakSet();

  /** @param {SettingsParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  want(/** @type {Conversation} */ conversation) {
    this.#wanted.add(conversation);
    if (conversation.hasStaleSettings) this.load();
  }

  /** Resolves once what a preview would have of the settings is known, or cannot be fetched now. */
  async current(/** @type {Conversation} */ conversation) {
    const isKnown = conversation.summary || !conversation.hasStaleSettings;
    if (!isKnown && this.#parts.connection.isOnline) await this.#fetch(conversation);
  }

  async load() {
    if (this.#isLoading) return;
    const { awaitsPreview, connection, conversations } = this.#parts;
    const isStale = (/** @type {Conversation} */ it) =>
      it.hasStaleSettings && (this.#wanted.has(it) || !(it.summary || awaitsPreview?.(it)));
    this.#isLoading = true;
    for (let next; connection.isOnline && (next = conversations.all.find(isStale)); ) await this.#fetch(next);
    this.#isLoading = false;
  }

  async #fetch(/** @type {Conversation} */ conversation) {
    const { connection, updated } = this.#parts;
    const wanted = conversation.settingsSeq;
    try {
      const query = { conversation_id: conversation.id };
      conversation.applySettings((await patiently(() => connection.request("conversation:get", query))).settings);
    } catch (error) {
      if (asError(error).code === "lost") return;
      if (asError(error).code !== "not_found") report("conversation:get", error);
    }
    // Whatever the answer was, asking again would bring the same.
    if (conversation.settingsSeq === wanted) conversation.settingsSeq = conversation.settings.seq;
    updated(conversation);
  }
}
