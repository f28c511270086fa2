// Gets the permission and the push token, and hands them to the client, which retries the request by itself.

import { Linking } from "react-native";
import type { Client } from "tertulia-client";

import type { PushState } from "./context";
import { CHANNEL, type Notifications, type Permission } from "./modules";
import type { PushOptions } from "./props";
import type { ProviderTexts } from "./texts";

interface Host {
  options: () => PushOptions;
  locale: () => string;
  texts: () => ProviderTexts;
  keepConnected: <T>(work: () => Promise<T>) => Promise<T>;
  changed: () => void;
  report: (error: unknown) => void;
}

const WITHDRAW_TIMEOUT_MS = 5_000;

export const asError = (error: unknown) => (error instanceof Error ? error : new Error(String(error)));

export class Registration {
  readonly #client;
  readonly #notifications;
  readonly #host;
  #permission: Permission | null = null;
  #error: Error | undefined;
  #hasAsked = false;
  #withdraws: Promise<boolean> | undefined;
  #registered = "";
  /**
   * Only the latest attempt counts. Attempts are not queued, because iOS answers no request for a token while offline.
   */
  #attempt = 0;
  #isStopped = false;
  #isWithdrawn = false;
  state: PushState = { status: "registering", enable: () => this.#enable() };

  constructor(client: Client, notifications: Notifications, host: Host) {
    this.#client = client;
    this.#notifications = notifications;
    this.#host = host;
  }

  stop() {
    this.#isStopped = true;
  }

  /** Call it when the client is online. */
  retry() {
    const isDue = this.#error || this.#isWithdrawn;
    this.#isWithdrawn = false;
    if (isDue) void this.refresh();
  }

  /** Removes the registration until the client is online again. Resolves with whether the cluster knows that. */
  async withdraw() {
    const { push } = this.#client;
    this.#isWithdrawn = true;
    this.#registered = "";
    await push?.unregister();
    await push?.settled({ timeoutMs: WITHDRAW_TIMEOUT_MS });
    return !push || push.state === "none";
  }

  /** Call it whenever the permission, the token or the language may have changed. Never rejects. */
  async refresh(ask = !this.#hasAsked && !this.#client.isInBackground && this.#host.options().ask !== false) {
    if (this.#isStopped || this.#isWithdrawn) return;
    this.#hasAsked ||= ask;
    let attempt = ++this.#attempt;
    const isStale = () => this.#isStopped || this.#isWithdrawn || attempt !== this.#attempt;
    try {
      // Android 13 shows no prompt before the app has a channel.
      const channelName = this.#host.options().channelName ?? this.#host.texts().channelName;
      await this.#notifications.createChannel?.(CHANNEL, channelName);
      const read = () => this.#notifications.permission({ ask });
      const permission = await (ask ? this.#host.keepConnected(read) : read());
      // Make this the latest attempt: the user's answer is newer than any permission that was read while the prompt was
      // open.
      if (ask) attempt = ++this.#attempt;
      if (isStale()) return;
      this.#permission = permission;
      this.#error = undefined;
      this.publish();
      const device = permission === "granted" ? await this.#device() : null;
      if (isStale() || (JSON.stringify(device) === this.#registered && this.#client.push?.state !== "refused")) return;
      await (device ? this.#client.push?.register(device) : this.#client.push?.unregister());
      this.#registered = JSON.stringify(device);
    } catch (error) {
      if (isStale()) return;
      this.#error = asError(error);
    }
    this.publish();
  }

  publish() {
    if (this.#isWithdrawn) return;
    const { push } = this.#client;
    const error = this.#error ?? (push?.state === "refused" ? (push.error ?? undefined) : undefined);
    let status: PushState["status"] = push?.state === "registered" ? "registered" : "registering";
    if (this.#permission && this.#permission !== "granted") status = this.#permission;
    if (error) status = "failed";
    if (status === this.state.status && error === this.state.error) return;
    this.state = { ...this.state, status, error };
    if (error) this.#host.report(error);
    this.#host.changed();
  }

  async #device() {
    const { provider, app, sandbox, shared, events = true, withdraw = true } = this.#host.options();
    const token = await this.#notifications.token(provider);
    if (withdraw) {
      this.#withdraws ??= this.#notifications.listenInBackground?.().catch((error) => {
        this.#host.report(error);
        return false;
      });
    }
    return {
      ...token,
      sandbox: token.provider === "apns" ? (sandbox ?? token.sandbox) : undefined,
      app,
      ...(shared && { shared }),
      language: this.#host.locale(),
      events,
      withdraw: withdraw && Boolean(await this.#withdraws),
    };
  }

  async #enable() {
    await (this.#permission === "denied" ? Linking.openSettings() : this.refresh(true));
  }
}
