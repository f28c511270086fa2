// The user's previews and quiet hours. The server keeps them for all devices, and does not push their changes.

const FRESH_MS = 60_000;
const TIMEOUT_MS = 3_000;

export class NotificationSettings {
  #client;
  #askedAtMs = -Infinity;
  #loading = Promise.resolve();
  /** Until the server has answered, notifications show nothing of a message. */
  previews = false;
  /** @type {import("../tertulia-client/push/index.js").QuietHours | null} */
  quietHours = null;

  constructor(/** @type {Client} */ client) {
    this.#client = client;
  }

  /** Fetches them, unless they are fresh. After a failure, the last known ones apply. */
  refresh() {
    if (Math.abs(Date.now() - this.#askedAtMs) >= FRESH_MS) this.#loading = this.#load();
    return this.#loading;
  }

  async #load() {
    this.#askedAtMs = Date.now();
    try {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const settings = await this.#client.rest("GET", "/v1/notifications", undefined, { signal });
      this.previews = settings.previews ?? true;
      this.quietHours = settings.quiet_hours ?? null;
    } catch {
      this.#askedAtMs = -Infinity;
    }
  }
}
