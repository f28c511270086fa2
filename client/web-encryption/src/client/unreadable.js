// Says who cannot read a message of this user. The records are held in memory, because a timeline is built at once.

import { isSameUser } from "../crypto/bytes.js";
import { unreadableIn, unreadableOf } from "../rules/unreadable.js";

/** @typedef {import("tertulia-client").Event} Event */

const indexOf = (/** @type {Event} */ event) => Number.parseInt(event.nonce ?? "", 10);

export class UnreadableMessages {
  #parts;
  /** @type {import("../rules/unreadable.js").Unreadable[]} */
  #sessions = [];

  /** @param {import("./parts.js").GivenParts} parts */
  constructor(parts) {
    this.#parts = parts;
  }

  async load() {
    const sessions = await this.#parts.vault.transact(unreadableOf);
    if (JSON.stringify(sessions) === JSON.stringify(this.#sessions)) return;
    this.#sessions = sessions;
    this.#parts.host.changed();
  }

  /** Without those who have joined or left since: it was not meant for them, or cannot be sent to them any more. */
  by(/** @type {Event} */ event) {
    const { client } = this.#parts;
    const session = event.sender_id === client.userId && this.#sessions.find((it) => it.id === event.key_version);
    if (!session || event.deleted_at_ms !== undefined || session.sentAgain.includes(indexOf(event))) return [];
    const later = client.conversation(event.conversation_id)?.log.events.filter((it) => it.seq > event.seq) ?? [];
    const changed = later.flatMap(({ kind, members = [] }) =>
      // Where an owner leaves, the next one is named too.
      kind === "joined" ? members : members.filter((it) => kind === "left" && it.role !== "owner"),
    );
    return Object.values(session.users)
      .filter(({ user, before }) => indexOf(event) < before && !changed.some((it) => isSameUser(it.user_id, user)))
      .map((it) => it.user);
  }

  async sentAgain(/** @type {Event} */ event) {
    const { notices, vault } = this.#parts;
    await vault.transact(async (tx) =>
      (await unreadableIn(tx, event.key_version ?? ""))?.sentAgain.push(indexOf(event)),
    );
    notices.announce({ hasReaders: true });
  }
}
