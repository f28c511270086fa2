// Exchanges keys with the server: each method asks the rules what to send, sends it, and commits the response.
//
// They hold the lock `network`, so that no two tabs publish, claim or fetch at once, and an older response never
// overwrites a newer one. Decryption does not wait for that lock.

import { codeOf, refused, unavailable } from "../errors.js";
import { upload, uploaded } from "../rules/account.js";
import { SMALL_MEMBERS_MAX, expireChanged, lookedAt, needs } from "../rules/devices.js";
import { beginSessions } from "../rules/olm.js";
import { noteDelivery } from "../rules/outbound.js";
import { sent, unsent } from "../rules/queue.js";
import { collect, receive, strangers } from "../rules/receive.js";

/** @typedef {import("./notices.js").Notices} Notices */

/** Requests of one kind in a row. A server that keeps asking for more is tried again later. */
const ROUNDS_MAX = 250;

export class Exchange {
  #vault;
  #server;
  #notices;
  #deviceName;
  /** On this connection, and since a one-time key was last used. */
  #isPublished = false;
  /** On this connection. */
  #isFetched = false;
  /** The members whose lists were checked last. */
  #checked = { users: "", atMs: 0 };

  /**
   * @param {{ vault: import("../storage/vault.js").Vault, server: import("./server.js").Server, notices: Notices,
   *   deviceName?: string }} parts
   */
  constructor({ vault, server, notices, deviceName }) {
    this.#deviceName = deviceName;
    this.#vault = vault;
    this.#server = server;
    this.#notices = notices;
  }

  connected() {
    this.#isPublished = this.#isFetched = false;
  }

  /** Makes the next `publish` ask the server how many one-time keys are left. */
  republish() {
    this.#isPublished = false;
  }

  /** Resolves once others can encrypt for this device. */
  async publish() {
    if (this.#isPublished) return;
    await this.#repeat(async () => {
      if (this.#isPublished) return false;
      const keys = { ...(await this.#vault.transact(upload)), name: this.#deviceName };
      const left = await this.#server.publish(this.#vault.me.device, keys).catch((error) => {
        throw codeOf(error) === "conflict"
          ? refused("device_removed", "this device was removed from its user's devices")
          : error;
      });
      this.#isPublished = !(await this.#vault.transact((tx) => uploaded(tx, left)));
      return !this.#isPublished;
    });
  }

  /** Fetches these users' devices now. */
  look(/** @type {string[]} */ users) {
    return this.#vault.store.exclusive("network", () => this.#look(users));
  }

  /**
   * Checks the cached lists of a large group's members, and marks those that have changed. Resolves with whether it could.
   * @param {string[]} users
   * @param {number} sinceMs a check after that time is not repeated
   */
  async checkLists(users, sinceMs) {
    if (users.length <= SMALL_MEMBERS_MAX) return false;
    await this.#vault.store.exclusive("network", async () => {
      const [last, check] = [this.#checked, { users: users.join(), atMs: Date.now() }];
      if (last.users === check.users && sinceMs < last.atMs && last.atMs <= check.atMs) return;
      const listed = await this.#server.deviceIds(users);
      await this.#vault.transact((tx) => expireChanged(tx, users, listed));
      this.#checked = check;
    });
    return true;
  }

  /**
   * Fetches the devices and starts the sessions that are needed to write to these users.
   * @param {string[]} users
   * @param {number} [sinceMs] lists from before then are fetched again
   */
  prepare(users, sinceMs) {
    return this.#repeat(async () => {
      const need = await this.#vault.transact((tx) => needs(tx, users, sinceMs));
      if (need.users.length > 0) {
        await this.#look(need.users);
      } else if (need.keys.length > 0) {
        const claimed = await this.#server.claim(need.keys);
        const asked = need.keys.filter((it) => !claimed.unavailable.includes(it.device));
        const total = asked.length;
        const progress = (/** @type {number} */ done) => this.#notices.emit("progress", done, total);
        await this.#vault
          .transact((tx) => beginSessions(tx, asked, claimed.keys, progress))
          .finally(() => progress(total));
        if (total < need.keys.length) throw unavailable("the keys of some devices are not available");
      }
      return need.users.length + need.keys.length > 0;
    });
  }

  /** Takes the messages that wait for this device. Each is acknowledged after its effect is stored. */
  fetch() {
    const { device } = this.#vault.me;
    return this.#repeat(async () => {
      const { messages, upTo, hasMore } = await this.#server.messages(device).catch((error) => {
        // The next `publish` finds out whether this device was removed, or is only unknown after a restore.
        if (codeOf(error) === "not_found") this.republish();
        throw error;
      });
      this.#isFetched ||= upTo === 0;
      if (upTo === 0) return false;
      await this.#lookForSenders(messages);
      const changes = await this.#vault.transact((tx) => receive(tx, messages));
      this.#notices.announce({ ...changes, hasKeys: true });
      if (messages.some(({ body }) => body.startsWith("olm1.0."))) this.republish();
      await this.#server.acknowledge(device, upTo);
      this.#isFetched ||= !hasMore;
      return hasMore;
    });
  }

  /** Fetches once on each connection, so that approvals and removals arrive before anything is encrypted. */
  async catchUp() {
    if (!this.#isFetched) await this.fetch();
  }

  /**
   * Takes the sessions that wait for the recovery device, without acknowledging them. Resolves with the last position, and with
   * the number of sessions that were new.
   * @param {import("../rules/olm.js").RecoveryAccount} account
   * @param {number} [after]
   */
  async collect(account, after = 0) {
    const collected = { upTo: after, count: 0 };
    await this.#repeat(async () => {
      const { messages, upTo, hasMore } = await this.#server.messages(account.address.device, collected.upTo);
      if (upTo <= collected.upTo) return false;
      await this.#lookForSenders(messages);
      const { count, ...changes } = await this.#vault.transact((tx) => collect(tx, account, messages));
      this.#notices.announce({ ...changes, hasKeys: count > 0 });
      Object.assign(collected, { upTo, count: collected.count + count });
      return hasMore;
    });
    return collected;
  }

  /** Sends the queued device messages that are due. */
  flush() {
    return this.#repeat(async () => {
      const messages = await this.#vault.transact(unsent);
      if (messages.length === 0) return false;
      const ids = messages.map(({ id }) => id);
      const results = await this.#server.send(messages).catch(async (error) => {
        if (codeOf(error) !== "lost") await this.#sent(ids, []);
        throw error;
      });
      await this.#sent(ids, results);
      return true;
    });
  }

  /**
   * @param {string[]} ids
   * @param {{ id: string, status: string }[]} results
   */
  async #sent(ids, results) {
    const hasReaders = await this.#vault.transact(async (tx) => {
      const deliveries = await sent(tx, ids, results);
      for (const delivery of deliveries) await noteDelivery(tx, delivery);
      return deliveries.length > 0;
    });
    if (hasReaders) this.#notices.announce({ hasReaders });
  }

  async #lookForSenders(/** @type {import("../rules/receive.js").WaitingMessage[]} */ messages) {
    const unknown = await this.#vault.transact((tx) => strangers(tx, messages));
    if (unknown.length > 0) await this.#look(unknown);
  }

  async #look(/** @type {string[]} */ users) {
    const listed = await this.#server.devices(users);
    this.#notices.announce(await this.#vault.transact((tx) => lookedAt(tx, users, listed)));
  }

  /** @param {() => Promise<boolean>} round resolves with whether there is more to do */
  async #repeat(round) {
    for (let rounds = 0; rounds < ROUNDS_MAX; rounds++)
      if (!(await this.#vault.store.exclusive("network", round))) return;
    throw unavailable("the key exchange did not finish");
  }
}
