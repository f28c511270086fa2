// The part of `Client` that is about the user and the connection.

import { patiently } from "./patience.js";
import { signOutAndWipe, wipe } from "./wipe.js";

/** @typedef {import("./options.js").ClientEvents} ClientEvents */
/** @typedef {import("./outbox.js").Outgoing} Outgoing */

const BACKGROUND_MS = 3_000;
const FLUSH_MS = 20_000;
const SIGN_OUT_MS = 5_000;

export class ClientBase {
  #core;
  /** Whether the app calls `foreground`. In apps that never do, `online` ends the background. */
  #usesForeground = false;

  /** @param {import("./core.js").Core} core */
  constructor(core) {
    this.#core = core;
  }

  get user() {
    return this.#core.user;
  }

  get userId() {
    return this.#core.user.user_id;
  }

  /** `offline`, `connecting` or `online`. */
  get state() {
    return this.#core.connection.state;
  }

  /** Why the client has stopped reconnecting, as in the event `stopped`; otherwise `null`. */
  get stoppedBy() {
    return this.#core.stoppedBy;
  }

  /**
   * An error with the code `server_outdated` while the server is too old for this client; otherwise `null`. The client
   * stays offline, keeps its outbox, and tries again until the server is upgraded.
   */
  get connectionError() {
    return this.#core.connection.error;
  }

  /** Milliseconds until the next attempt to connect; `null` if none is scheduled. */
  get retryInMs() {
    return this.#core.connection.retryInMs;
  }

  get isInBackground() {
    return this.#core.background.isActive;
  }

  /** Whether the whole list of conversations was fetched, in this run or an earlier one. */
  get isSynced() {
    return this.#core.inbox.isComplete;
  }

  /**
   * Whether the client is online, and has fetched the conversations that changed while it was offline. Names, blocks and
   * older events follow a moment later, with a `change`.
   */
  get isCaughtUp() {
    return this.state === "online" && this.isSynced && !this.#core.inbox.isSyncing;
  }

  /** The outbox of all conversations, the oldest first: what is pending or has failed. */
  get unsent() {
    return this.#core.outbox.items.filter((item) => item.state !== "sent");
  }

  /** Grows with every change: a snapshot for React's `useSyncExternalStore`. */
  get version() {
    return this.#core.version;
  }

  /**
   * Adds a listener, and returns a function that removes it.
   * @template {keyof ClientEvents} Name
   * @param {Name} name
   * @param {(...values: ClientEvents[Name]) => void} listener
   * @returns {() => void}
   */
  on(name, listener) {
    return this.#core.emitter.on(name, listener);
  }

  /** Connects, and stays connected until `stop`. */
  start() {
    if (this.#core.isWiped) return;
    this.#core.background.isBorrowed = false;
    this.#core.background.leave();
    this.#core.stoppedBy = null;
    this.#core.disappearing.resume();
    this.#core.connection.start();
  }

  /** Disconnects. Resolves once everything is stored. */
  async stop() {
    this.#core.connection.stop();
    this.#core.background.leave();
    await Promise.all([this.#core.keep(), this.#core.files?.outgoing.queued()]);
  }

  /** Reports a network change. It is only a hint, and does not end the background. */
  network(/** @type {boolean} */ isReachable) {
    if (isReachable) {
      this.#core.flushOutbox();
      this.#core.connection.reconnectNow();
    }
    this.probe();
  }

  /** The same as `network(true)`. In an app that has never called `foreground`, it also ends the background. */
  online() {
    if (!this.#usesForeground) this.#resume();
    this.network(true);
  }

  /** The same as `network(false)`. */
  offline() {
    this.network(false);
  }

  /**
   * Reports that the app has gone to the background. Stores everything, sends what is waiting for up to `timeoutMs`,
   * and disconnects until `foreground`. Resolves with what is still unsent. With `keepsUploads`, running uploads go on
   * after that, and the client connects again for their messages.
   * @overload
   * @param {{ timeoutMs?: number, keepsUploads?: boolean }} options
   * @returns {Promise<Outgoing[]>}
   */
  /**
   * Enters the background, sending for up to three seconds.
   * @overload
   * @returns {Promise<void>}
   */
  /**
   * @param {{ timeoutMs?: number, keepsUploads?: boolean }} [options]
   * @returns {Promise<Outgoing[] | void>}
   */
  background(options) {
    return this.#core.background.enter(options?.timeoutMs ?? BACKGROUND_MS, options?.keepsUploads === true);
  }

  /**
   * Sends the outbox for up to `timeoutMs`, as from a background task. A client that is stopped or in the background
   * connects for that, and disconnects again. Resolves with what is still pending.
   * @param {{ timeoutMs?: number }} [options]
   */
  flush({ timeoutMs = FLUSH_MS } = {}) {
    return this.#core.background.flush(timeoutMs);
  }

  /** Reports that the app is in the foreground again. A stopped client stays stopped. */
  foreground() {
    this.#usesForeground = true;
    this.#resume();
    this.network(true);
  }

  /**
   * Sets whether the app is connected but unused, as in a hidden tab. Messages that arrive meanwhile still cause
   * notifications on the user's devices.
   */
  setIdle(/** @type {boolean} */ isIdle) {
    this.#core.marker.setIdle(isIdle);
  }

  #resume() {
    if (this.isInBackground && this.#core.background.leave()) this.start();
  }

  /** Pings the server, so that a dead connection is noticed within seconds. */
  probe() {
    this.#core.connection.probe();
  }

  /**
   * The user's sessions, this one first.
   * @returns {Promise<import("../protocol.js").Session[]>}
   */
  async sessions() {
    return (await this.request("session:list", {})).sessions;
  }

  /**
   * Signs out a scope or a listed session, and stops if that includes this client.
   * @param {import("../protocol.js").SignOut} which
   */
  async signOut(which = "this") {
    const data = typeof which === "string" ? { scope: which } : { sign_in_id: which.sign_in_id };
    if ((await this.request("session:sign_out", data)).current) await this.stop();
  }

  /**
   * Ends this sign-in and its notifications if the server answers within `timeoutMs`, and then wipes in any case. If a
   * key backup is unfinished, it first waits up to `timeoutMs` for the backup.
   * @param {{ timeoutMs?: number }} [options]
   * @returns {Promise<{ serverKnows: boolean, isBackupUnfinished?: boolean }>}
   */
  signOutAndWipe({ timeoutMs = SIGN_OUT_MS } = {}) {
    return signOutAndWipe(this.#core, timeoutMs);
  }

  /**
   * Stops permanently, and removes all of the user's data, including unsent messages. May reject with a `StorageError`.
   */
  wipe() {
    return wipe(this.#core);
  }

  /**
   * Sends any command of docs/reference/commands.md that creates no event. Resolves with the reply's data.
   * @param {string} type
   * @param {object} [data]
   */
  request(type, data) {
    return patiently(() => this.#core.connection.request(type, data));
  }
}
