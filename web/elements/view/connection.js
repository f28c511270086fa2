// The line at the top while there is no connection.

import { button, h, setText } from "../ui/dom.js";
import { format, t } from "../words/texts.js";

const COUNTDOWN_MS = 500;
/** A connection that comes as quickly as this needs no word. */
const GRACE_MS = 1_500;

export class ConnectionBanner {
  #client;
  #text = h("span", { role: "status" });
  /** Apart, so that screen readers do not say each second. */
  #countdown = h("span");
  #retry;
  #onlineAtMs = Date.now();

  /**
   * @param {Client} client
   * @param {AbortSignal} end
   */
  constructor(client, end) {
    this.#client = client;
    this.#retry = button({ class: "link", onclick: () => client.online() }, t.web.retryNow);
    this.element = h(
      "div",
      { class: "banner", part: "connection-banner", testid: "banner", hidden: true },
      this.#text,
      this.#countdown,
      this.#retry,
    );
    const timer = setInterval(() => this.render(), COUNTDOWN_MS);
    end.addEventListener("abort", () => clearInterval(timer));
  }

  render() {
    const { state, retryInMs, stoppedBy } = this.#client;
    const isOutdated = stoppedBy === "client_outdated";
    if (state === "online") this.#onlineAtMs = Date.now();
    this.element.hidden = !isOutdated && Date.now() - this.#onlineAtMs < GRACE_MS;
    this.#retry.hidden = isOutdated;
    const waitS = Math.ceil((retryInMs ?? 0) / 1000);
    setText(this.#text, isOutdated ? t.web.outdated : this.#client.rooms?.isVisitor ? t.offline : t.offlineBanner);
    setText(
      this.#countdown,
      isOutdated ? "" : waitS > 0 ? format(t.web.retryIn, { count: waitS }) : t.web.connection.connecting,
    );
  }
}
