// The API of `client.push`.

import { within } from "../client/wipe.js";
import { asError } from "../errors.js";
import { Carried } from "./carried.js";
import { Device } from "./device.js";
import { parseNotification } from "./payload.js";

/** @typedef {import("../client/core.js").Core} Core */
/** @typedef {{ platform: string, version: string }} App */
/** Minutes since midnight. `time_zone` is a name such as `Europe/Madrid`; `utc_offset` is in minutes.
 * @typedef {{ from_minute: number, to_minute: number, time_zone?: string, utc_offset?: number }} QuietHours
 */

export class Push {
  #core;
  #app;
  #device;
  #carried;
  #isWiped = false;

  static async open(/** @type {Core} */ core, /** @type {App} */ app) {
    const push = new Push(core, app);
    await Promise.all([push.#device.load(), push.#carried.load()]);
    return push;
  }

  constructor(/** @type {Core} */ core, /** @type {App} */ app) {
    this.#core = core;
    this.#app = app;
    this.#device = new Device(core);
    this.#carried = new Carried(core);
  }

  /** `pending` while a registration or a removal has not reached the server. */
  get state() {
    return this.#device.state;
  }

  /** Why the last attempt failed. */
  get error() {
    return this.#device.error;
  }

  get deviceId() {
    return this.#device.id;
  }

  /** Stores the registration. It is sent when the client is online, and replaces the device of an earlier token. */
  async register(/** @type {import("./device.js").Registration} */ registration) {
    const { token, platform = this.#app.platform, app_version = this.#app.version } = registration;
    if (typeof token !== "string" || !token) throw new TypeError("`token` must be the device's push token, as text");
    if (!this.#isWiped) await this.#device.want({ ...registration, platform, app_version });
  }

  /** Ends notifications on this device. Resolves once that is stored. */
  unregister() {
    return this.#device.want(null);
  }

  /** Resolves when the attempt that is under way has ended, or after `timeoutMs`. */
  async settled(/** @type {{ timeoutMs?: number }} */ { timeoutMs } = {}) {
    const { running } = this.#device;
    await (running && timeoutMs !== undefined ? within(timeoutMs, running, undefined) : running);
  }

  /** @returns {Promise<{ previews: boolean, quiet_hours: QuietHours | null }>} */
  async preferences() {
    const { previews = true, quiet_hours = null } = await this.#core.rest.request("GET", "/v1/notifications");
    return { previews, quiet_hours };
  }

  /** Whether notifications show the message, on all of the user's devices. */
  async setPreviews(/** @type {boolean} */ enabled) {
    await this.#core.rest.request("PUT", "/v1/notifications/previews", { enabled });
  }

  /** Sets quiet hours; `null` turns them off. Without a zone or an offset, the device's zone applies. */
  async setQuietHours(/** @type {QuietHours | null} */ hours) {
    const put = (/** @type {QuietHours} */ body) =>
      this.#core.rest.request("PUT", "/v1/notifications/quiet-hours", body);
    const device = {
      time_zone: globalThis.Intl?.DateTimeFormat().resolvedOptions().timeZone,
      utc_offset: -new Date().getTimezoneOffset(),
    };
    const given = hours ?? { from_minute: 0, to_minute: 0, utc_offset: 0 };
    const isLocal = given.time_zone ? given.time_zone === device.time_zone : given.utc_offset === undefined;
    const body = isLocal ? { ...given, ...device } : given;
    try {
      await put(body);
    } catch (error) {
      // Android can report a zone such as "GMT+02:00".
      const mayBeZone = isLocal && asError(error).code === "bad_request";
      if (!mayBeZone || !body.time_zone) throw error;
      await put({ ...body, time_zone: undefined });
    }
  }

  /**
   * Imports a notification, so that its conversation opens with its message, even offline. Returns `null` if the
   * notification is not Tertulia's, or is another user's.
   * @param {unknown} payload as for `parseNotification`
   * @param {{ title?: string }} [shown] its title, which names the conversation until the client knows better
   */
  take(payload, { title } = {}) {
    const data = parseNotification(payload);
    const { userId } = this.#core;
    if (!data || this.#isWiped || (data.userId ?? userId) !== userId) return null;
    this.#carried.take(data, title);
    return data;
  }

  /** The title of a conversation's latest notification. Views show it while they have no other. */
  titleOf(/** @type {string} */ conversationId) {
    return this.#carried.titleOf(conversationId);
  }

  /** Called by `client.wipe`. */
  async wipe() {
    this.#isWiped = true;
    this.#carried.clear();
    await this.#device.forget();
  }
}
