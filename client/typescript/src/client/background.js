// While the app is out of sight, the client sends what is waiting and then disconnects, so that notifications take over.
// Android stops timers in the background, so only the deadline depends on one.

/** A longer delay overflows, and fires at once. */
const DELAY_MAX_MS = 2 ** 31 - 1;

export class Background {
  #core;
  isActive = false;
  /** Whether the background, and not the app or the server, has ended the connection. */
  #isSuspended = false;
  /** @type {Set<() => void>} ends each call that is still sending */
  #waits = new Set();

  /** @param {import("./core.js").Core} core */
  constructor(core) {
    this.#core = core;
  }

  get #unsent() {
    return this.#core.outbox.items.filter((item) => item.state === "pending");
  }

  /** Resolves with what is still unsent. */
  async enter(/** @type {number} */ timeoutMs) {
    const core = this.#core;
    this.isActive = true;
    if (core.shown) core.typing.tell(core.shown, false);
    core.marker.setAway(true);
    core.changed();
    // The system may end the app before the deadline, so storing does not wait for sending.
    await Promise.all([this.#send(Math.min(timeoutMs, DELAY_MAX_MS)), core.keep()]);
    if (this.isActive) await core.keep();
    return this.#unsent;
  }

  /** Returns whether the client was started, and has not been stopped since. */
  leave() {
    const isStarted = this.#isSuspended || !this.#core.connection.isStopped;
    if (this.isActive) this.#core.changed();
    this.isActive = this.#isSuspended = false;
    this.#core.marker.setAway(false);
    for (const end of this.#waits) end();
    return isStarted;
  }

  /** @returns {Promise<void> | void} */
  #send(/** @type {number} */ timeoutMs) {
    const { connection, emitter } = this.#core;
    const deadlineMs = Date.now() + timeoutMs;
    if (!(timeoutMs > 0 && this.#hasWork(deadlineMs))) return this.#suspend();
    if (this.#isSuspended) connection.start();
    this.#isSuspended = false;
    connection.reconnectNow();
    return new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        unsubscribe();
        this.#waits.delete(end);
        if (this.isActive && this.#waits.size === 0) this.#suspend();
        resolve();
      };
      const timer = setTimeout(end, timeoutMs);
      const unsubscribe = emitter.on("change", () => {
        if (connection.isStopped || !this.#hasWork(deadlineMs)) end();
      });
      this.#waits.add(end);
    });
  }

  /** Read marks and drafts use an open connection, and are not worth a new one. */
  #hasWork(/** @type {number} */ deadlineMs) {
    const { connection, conversations, marker, outbox } = this.#core;
    return (
      this.#core.files?.outgoing.isCopying ||
      this.#unsent.some((it) => outbox.next(it.conversationId) || (it.delayedUntilMs ?? Infinity) < deadlineMs) ||
      (connection.isOnline && (marker.hasReads || conversations.all.some((it) => it.exists && it.keeping)))
    );
  }

  #suspend() {
    const { connection } = this.#core;
    if (connection.isStopped) return;
    this.#isSuspended = true;
    connection.stop();
  }
}
