// Fetches the settings that rows say have changed, one conversation at a time. While connected, events keep them current.

import { asError } from "../errors.js";
import { patiently, report } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */

/**
 * @typedef {object} SettingsParts
 * @property {Pick<import("./connection.js").Connection, "isOnline" | "request">} connection
 * @property {import("./conversations.js").Conversations} conversations
 * @property {(conversation: Conversation) => void} updated
 */

const isStale = (/** @type {Conversation} */ it) => it.isMember && it.settings.seq < it.settingsSeq;

export class SettingsLoader {
  #parts;
  #isLoading = false;

  /** @param {SettingsParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  async load() {
    if (this.#isLoading) return;
    const { connection, conversations } = this.#parts;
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
