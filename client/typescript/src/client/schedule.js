// Scheduled messages. The server keeps and sends them, so each call needs a connection, and rejects with its error.

import { newUlid } from "../model/ids.js";
import { forWire } from "../model/placeholders.js";
import { patiently } from "./patience.js";

/** @typedef {import("../model/conversation.js").Conversation} Conversation */
/** @typedef {import("../protocol.js").Content} Content */
/** @import * as schemas from "../schemas.generated.js" */
/** @typedef {Omit<schemas.ScheduledMessage, "message"> & { message: Content & { temp_id: string } }} ScheduledMessage */

export class Schedule {
  #core;

  /** @param {Pick<import("./core.js").Core, "connection" | "random" | "encryption" | "plaintext">} core */
  constructor(core) {
    this.#core = core;
  }

  /**
   * Resolves with its `temp_id`. With that of a scheduled message, it changes that one.
   * @param {Conversation} conversation
   * @param {string | (Content & { temp_id?: string })} content
   * @param {number} sendAtMs
   */
  async set(conversation, content, sendAtMs) {
    const { id, to } = conversation;
    const fields = typeof content === "string" ? { content } : content;
    this.#core.encryption?.writing(conversation, "schedule:set", fields);
    const temp_id = fields.temp_id ?? newUlid(Date.now(), this.#core.random);
    const message = { ...forWire(fields), temp_id, to, conversation_id: to ? null : id };
    await patiently(async () => {
      await this.#core.plaintext.checkSend(conversation, "schedule:set", fields);
      await this.#core.connection.request("schedule:set", { send_at_ms: sendAtMs, message });
    });
    return temp_id;
  }

  /**
   * Those that wait or have failed, the earliest first.
   * @param {Conversation} [conversation] all if left out
   * @returns {Promise<ScheduledMessage[]>}
   */
  async list(conversation) {
    const query = { conversation_id: conversation?.id };
    /** @type {{ messages: (ScheduledMessage & Pick<Content, "media" | "link">)[] }} */
    const { messages } = await patiently(() => this.#core.connection.request("schedule:list", query));
    // The protocol has these two beside the message.
    return messages.map(({ media, link, ...it }) => ({ ...it, message: { ...it.message, ...(media && { media }), ...(link && { link }) } }));
  }

  /**
   * @param {Conversation} conversation
   * @param {string} tempId
   */
  async cancel({ id }, tempId) {
    await patiently(() => this.#core.connection.request("schedule:cancel", { conversation_id: id, temp_id: tempId }));
  }
}
