// Sends the app's own small events to the members who are online. They are not stored, and never encrypted.

import { checkedUser } from "../model/ids.js";

export class Signals {
  #connection;

  /** @param {{ connection: Pick<import("./connection.js").Connection, "request"> }} parts */
  constructor({ connection }) {
    this.#connection = connection;
  }

  /**
   * Needs a connection. It is not retried, because a late signal may be worse than none.
   * @param {{ id: string }} conversation
   * @param {string} name
   * @param {import("../protocol.js").Custom} [data]
   * @param {{ userIds?: (string | number)[] }} [options] the recipients, if not all members
   */
  async send({ id }, name, data, { userIds } = {}) {
    await this.#connection.request("signal:send", {
      conversation_id: id,
      name,
      data,
      user_ids: userIds?.map(checkedUser),
    });
  }
}
