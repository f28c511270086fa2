// Brings the server's record of this device in line with what the app wants. Both are stored, so that a registration or
// a removal outlives a restart.

import { fullJitterMs } from "../client/patience.js";
import { Timers } from "../client/timers.js";
import { asError } from "../errors.js";
import { userKey } from "../model/ids.js";

/** @import { CommandError } from "../errors.js" */

/**
 * The fields of `POST /v1/devices/register`.
 * @typedef {object} Registration
 * @property {string} token
 * @property {string} [platform] `ios`, `android` or `web`; the client's if left out
 * @property {string} [app_version] the client's `version` if left out
 * @property {"fcm" | "apns" | "expo" | "webhook" | "webpush"} [provider]
 * @property {string} [app] the name of a set of credentials
 * @property {boolean} [sandbox] for APNs
 * @property {string} [language]
 * @property {boolean} [events] notifications carry their message
 * @property {boolean} [withdraw] the device gets withdrawals
 * @property {boolean} [draws] on Android: `true` if the app draws notifications from data messages, `false` if the system
 *   must. The cluster decides if it is left out
 * @property {boolean} [shared] other users are signed in on this device too
 */

export class Device {
  #core;
  #key;
  /** @type {Registration | null} */
  #wanted = null;
  /**
   * @type {{ registration: Registration, id?: string } | null} the last registration that was sent, which the server
   *   may have stored
   */
  #sent = null;
  /** @type {{ registration: Registration | null } | null} the last registration that the server accepted or refused */
  #answered = null;
  #timers = new Timers();
  #failures = 0;
  /** @type {Promise<void> | null} */
  running = null;
  /** @type {CommandError | null} */
  error = null;

  constructor(/** @type {import("../client/core.js").Core} */ core) {
    this.#core = core;
    this.#key = `tertulia.push1.${userKey(core.userId)}`;
    core.emitter.on("connection", (state) => {
      // Register again, because the operator may have added the provider.
      if (state === "online" && this.error) this.#answered = null;
      this.#flush();
    });
    // A sign-out removes the device.
    core.emitter.on("stopped", () => (this.#answered = null));
  }

  async load() {
    try {
      const { wanted, sent } = JSON.parse((await this.#core.store.get(this.#key)) ?? "{}");
      if (wanted?.token) this.#wanted = wanted;
      if (sent?.registration.token) this.#sent = sent;
    } catch {
      // An unreadable record is harmless, because the app registers at every start.
    }
  }

  get #isPending() {
    return this.#wanted ? this.#answered?.registration !== this.#wanted : this.#sent !== null && !this.#answered;
  }

  get state() {
    if (this.#isPending) return "pending";
    if (this.error) return "refused";
    return this.#wanted ? "registered" : "none";
  }

  get id() {
    return this.#sent?.id ?? null;
  }

  async want(/** @type {Registration | null} */ registration) {
    this.#wanted = registration;
    this.#answered = this.error = null;
    const saved = this.#save();
    this.#flush();
    // Send a removal without waiting for a session, which a sign-out has often ended already.
    if (!registration && this.id) this.running ??= this.#run();
    this.#core.changed();
    await saved;
  }

  /** Forgets the device without notifying the server. */
  forget() {
    this.#sent = null;
    return this.want(null);
  }

  /** Sends the pending change once online: `welcome` proves which user the token belongs to. */
  #flush() {
    this.#timers.clearAll();
    if (this.#core.connection.isOnline && this.#isPending) this.running ??= this.#run();
  }

  async #run() {
    const { connection } = this.#core;
    do {
      const attempt = { registration: this.#wanted };
      const error = await this.#reconcile(attempt.registration).then(() => null, asError);
      if (attempt.registration !== this.#wanted) continue;
      this.error = /** @type {CommandError | null} */ (error);
      if (error?.retryable) {
        const waitMs = (error.retryAfterMs ?? 0) + fullJitterMs(this.#failures++);
        if (connection.isOnline) this.#timers.set("retry", waitMs, () => this.#flush());
        break;
      }
      this.#failures = 0;
      this.#answered = attempt;
    } while (connection.isOnline && this.#isPending);
    this.running = null;
    this.#core.changed();
  }

  async #reconcile(/** @type {Registration | null} */ wanted) {
    const former = this.#sent;
    if (former && former.registration.token !== wanted?.token) {
      // If the response was lost, registering again is the only way to learn the id.
      const id = former.id ?? (await this.#post({ ...former.registration, shared: true }).catch(nullIfRefused));
      if (id) await this.#core.rest.request("DELETE", `/v1/devices/${id}`);
      this.#sent = null;
      await this.#save();
    }
    if (!wanted || wanted !== this.#wanted) return;
    const sent = (this.#sent = { registration: wanted, id: this.#sent?.id });
    await this.#save();
    if (this.#sent !== sent) return;
    sent.id = await this.#post(wanted);
    await this.#save();
  }

  /** @returns {Promise<string>} */
  async #post(/** @type {Registration} */ registration) {
    try {
      return (await this.#core.rest.request("POST", "/v1/devices/register", registration)).device_id;
    } catch (error) {
      // A server of 0.6.0 does not know the field.
      if (registration.draws === undefined || asError(error).code !== "bad_request") throw error;
      return this.#post({ ...registration, draws: undefined });
    }
  }

  #save() {
    const { store } = this.#core;
    const [wanted, sent] = [this.#wanted, this.#sent];
    return wanted || sent ? store.set(this.#key, JSON.stringify({ wanted, sent })) : store.remove(this.#key);
  }
}

function nullIfRefused(/** @type {CommandError} */ error) {
  if (error.code !== "bad_request") throw error;
  return null;
}
