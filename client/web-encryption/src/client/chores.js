// The background work: publishing, fetching device messages, requesting and giving keys, passing on statements and
// confirmations, recovery and backing up. One turn runs at a time, and only while the client is online.

import { CommandError } from "tertulia-client";

import { confirm, confirmable } from "../rules/additions.js";
import { missingOf } from "../rules/inbound.js";
import { answer, ask, hold, requestsOf, toBeAsked } from "../rules/missing.js";
import { isWithin, queueOf } from "../rules/records.js";
import { tell, toBeTold } from "../rules/telling.js";
import { membersOf } from "./members.js";

/** The pause after a failure, unless the server asks for a longer one. */
const AGAIN_MS = 5_000;
const AGAIN_MOST_MS = 10 * 60_000;
/** The push that announces a device message can be lost, so the queue is also fetched this often. */
const IDLE_MS = 5 * 60_000;
const PAUSE_LEAST_MS = 50;

export class Chores {
  #parts;
  /** Blocked users for whom requests are held back. @type {string[]} */
  #held = [];
  #isRunning = false;
  #isDue = false;
  #isFetchDue = true;
  #isStopped = false;
  /** Publishing failed. Until the next `fetch`, no turn is started. */
  #isRefused = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /**
   * @param {import("./parts.js").SharedParts & { backups: import("./backups.js").Backups, sealer: import("./sealer.js").Sealer,
   *   recovery: import("./recovery.js").Recovery, secret?: import("./secret.js").SuppliedSecret }} parts
   */
  constructor(parts) {
    this.#parts = parts;
    parts.client.on(
      "change",
      () => this.#held.some((user) => !parts.client.blocks.has(user)) && ((this.#held = []), this.wake()),
    );
  }

  /** Starts a turn that also fetches the messages of this device and of the recovery device. */
  fetch() {
    this.#isFetchDue = true;
    this.#parts.recovery.expect();
    this.#isRefused = false;
    this.wake();
  }

  /** Starts a turn, now or after the one that is running. */
  wake() {
    this.#isDue = true;
    if (!this.#isRunning && !this.#isRefused) void this.#run();
  }

  /** Until the next `fetch` or `wake`. */
  rest() {
    clearTimeout(this.#timer);
  }

  stop() {
    this.#isStopped = true;
    this.#parts.secret?.stop();
    this.rest();
  }

  get #mayRun() {
    return !this.#isStopped && !this.#parts.notices.isRemoved && this.#parts.client.state === "online";
  }

  async #run() {
    this.#isRunning = true;
    let pauseMs = IDLE_MS;
    while (this.#isDue && !this.#isRefused && this.#mayRun) {
      this.#isDue = false;
      pauseMs = await this.#turn();
    }
    this.#isRunning = false;
    this.rest();
    if (this.#mayRun) this.#timer = setTimeout(() => this.fetch(), pauseMs);
  }

  /** Resolves with the time until the next turn. */
  async #turn() {
    const { backups, client, exchange, notices, readings, recovery, sealer, secret, vault } = this.#parts;
    let pauseMs = 0;
    const attempt = async (/** @type {() => Promise<unknown>} */ step) => {
      try {
        if (this.#mayRun) await step();
        return true;
      } catch (error) {
        if (!this.#isStopped) notices.failed(error);
        const askedMs = error instanceof CommandError ? (error.retryable ? error.retryAfterMs : AGAIN_MOST_MS) : 0;
        pauseMs = Math.max(pauseMs, AGAIN_MS, Math.min(AGAIN_MOST_MS, askedMs || 0));
        return false;
      }
    };
    if (!(await attempt(() => exchange.publish()))) {
      this.#isRefused = true;
      return pauseMs;
    }
    // One step's failure, such as a shard that is down, does not hold up the others.
    await attempt(() => this.#fetch());
    await attempt(() => backups.resume());
    await attempt(() => recovery.pause());
    await attempt(() => recovery.collect());
    await attempt(() => backups.seek());
    await attempt(() => this.#ask());
    await attempt(() => this.#answer());
    await attempt(() => this.#tell());
    await attempt(() => this.#confirm());
    await attempt(() => exchange.flush());
    await attempt(() => exchange.publish());
    await attempt(() => backups.fill());
    await attempt(() => recovery.acknowledge());
    await attempt(async () => secret?.ensure());
    await attempt(() => sealer.sweep());
    readings.prune(client);
    let dueMs = IDLE_MS;
    await attempt(async () => (dueMs = await vault.transact(dueInMs)));
    return pauseMs || Math.max(PAUSE_LEAST_MS, dueMs);
  }

  async #fetch() {
    if (!this.#isFetchDue) return;
    this.#isFetchDue = false;
    await this.#parts.exchange.fetch().catch((error) => {
      this.#isFetchDue = true;
      throw error;
    });
  }

  async #ask() {
    const { client, exchange, vault } = this.#parts;
    this.#held = await vault.transact((tx) => hold(tx, (user) => client.blocks.has(user)));
    const users = await vault.transact(toBeAsked);
    if (users.length === 0) return;
    await exchange.prepare(users);
    await vault.transact((tx) => ask(tx, users));
  }

  async #answer() {
    const { exchange, notices, vault } = this.#parts;
    const requests = await vault.transact(requestsOf);
    await eachOf(
      requests,
      (request) => `${request.conversation} ${request.from.user}`,
      async (request) => {
        await exchange.prepare([request.from.user]);
        // Last, so that the list is not stale after a long wait.
        const members = await this.#membersOf(request.conversation, [request.from.user]);
        await vault.transact((tx) => answer(tx, request, members));
        notices.announce({ hasReaders: true });
      },
    );
  }

  async #tell() {
    const { exchange, vault } = this.#parts;
    const users = await vault.transact(toBeTold);
    if (users.length === 0) return;
    await exchange.prepare(users);
    if (await vault.transact((tx) => tell(tx, users))) this.#isDue = true;
  }

  async #confirm() {
    const { client, exchange, isEncrypted, notices, vault } = this.#parts;
    const eventOf = (/** @type {{ group: string, tempId: string }} */ { group, tempId }) =>
      client.conversation(group)?.log.events.find((it) => it.temp_id === tempId && it.sender_id === client.userId);
    const additions = await vault.transact((tx) => confirmable(tx, eventOf));
    await eachOf(
      additions,
      ({ group }) => group,
      async ({ group, tempId, users }) => {
        const conversation = client.conversation(group);
        if (!conversation || !isEncrypted(conversation)) return;
        const listed = await this.#membersOf(group, []);
        // The server's list may not have the new members yet.
        const members = listed.length > 0 ? [...new Set([...listed, ...users])] : [];
        await exchange.prepare(members);
        await vault.transact((tx) => confirm(tx, tempId, members));
        notices.announce({ hasKeys: true });
      },
    );
  }

  /**
   * Nobody, if this user is no member any more.
   * @param {string} conversation
   * @param {string[]} candidates
   */
  async #membersOf(conversation, candidates) {
    try {
      return (await membersOf(this.#parts, conversation, candidates)).users;
    } catch (error) {
      if (error instanceof CommandError && !error.retryable) return [];
      throw error;
    }
  }
}

/**
 * A failure skips only the items with the same key. The first one is thrown at the end.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => string} keyOf
 * @param {(item: T) => Promise<void>} work
 */
async function eachOf(items, keyOf, work) {
  const failures = new Map();
  for (const item of items) {
    if (!failures.has(keyOf(item))) await work(item).catch((error) => failures.set(keyOf(item), error));
  }
  if (failures.size > 0) throw [...failures.values()][0];
}

/** The time until a device message is retried or a session is requested. */
async function dueInMs(/** @type {import("../rules/records.js").Transaction} */ tx) {
  let soonestMs = IDLE_MS;
  for (const { sinceMs, waitMs } of [...(await queueOf(tx)), ...(await missingOf(tx))]) {
    if (waitMs !== null)
      soonestMs = Math.min(soonestMs, isWithin(tx, sinceMs, waitMs) ? sinceMs + waitMs - tx.nowMs : 0);
  }
  return soonestMs;
}
