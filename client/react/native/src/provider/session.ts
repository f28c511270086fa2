// One user's client, wired to the phone. No React.

import { AppState, Platform } from "react-native";
import { Client, type ClientOptions } from "tertulia-client";
import { files } from "tertulia-client/files";
import { push } from "tertulia-client/push";

import { Alerts } from "./alerts";
import { NO_PUSH, systemLocale } from "./context";
import { defaultModules } from "./expo";
import { overridden, type NativeModules, type Unsubscribe } from "./modules";
import type { TertuliaProviderProps } from "./props";
import { asError, Registration } from "./registration";
import { DEFAULT_NAME, destroyStorage, isCorrupt, markDamaged, withStorage } from "./storage";

/** iOS suspends an app about five seconds after it leaves the screen. */
const BACKGROUND_TIMEOUT_MS = 4000;

type Props = () => TertuliaProviderProps;

export const reporter = (props: Props) => (error: unknown) => (props().onError ?? console.warn)(asError(error));

/** Ends the attempts to invalidate the push token of a user who signed out offline. */
let stopInvalidating: Unsubscribe | undefined;

export class Session {
  readonly client;
  readonly modules;
  readonly alerts?: Alerts;
  readonly #registration?: Registration;
  readonly #props;
  readonly #report;
  readonly #listeners = new Set<() => void>();
  readonly #subscriptions: (Unsubscribe | undefined)[] = [];
  #phoneLocale;
  #signingOut: Promise<void> | undefined;

  static async open(props: Props) {
    const { url, userId, options, photos, storage: storageOptions = {} } = props();
    const name = storageOptions.name ?? DEFAULT_NAME;
    if (!/^\w[\w.-]{0,39}$/.test(name))
      throw new TypeError(`storage.name must be 1 to 40 letters, digits, dots or dashes: ${name}`);
    const modules = overridden(defaultModules(name, photos), props().modules);
    const open = (storage?: ClientOptions["storage"]) =>
      Client.open({
        platform: Platform.OS,
        version: /\d+(\.\d+){0,2}/.exec(modules.appVersion ?? "")?.[0] ?? "1.0.0",
        previews: true,
        random: modules.random,
        files: modules.fileStore && files({ store: modules.fileStore, maxBytes: storageOptions.maxFileBytes }),
        push: push(),
        ...options,
        storage,
        url,
        userId,
        token(refused) {
          const { token } = props();
          return typeof token === "function" ? token(refused) : token;
        },
      });
    const report = reporter(props);
    if (modules.openDatabase && !options?.storage) {
      return new Session(await withStorage(modules.openDatabase, storageOptions, report, open), modules, props);
    }
    if (!options?.storage)
      report("Unsent messages will be lost when the app ends: install expo-sqlite, or pass modules.openDatabase");
    return new Session(await open(options?.storage), modules, props);
  }

  private constructor(client: Client, modules: NativeModules, props: Props) {
    this.client = client;
    this.modules = modules;
    this.#props = props;
    this.#phoneLocale = modules.locale?.() ?? systemLocale();
    const report = (this.#report = reporter(props));
    if (!modules.notifications || props().push === false) return;
    const options = () => props().push || {};
    this.alerts = new Alerts(client, modules.notifications, options, report);
    const locale = () => props().locale ?? this.#phoneLocale;
    this.#registration = new Registration(client, modules.notifications, {
      options,
      report,
      locale,
      changed: () => this.#changed(),
    });
  }

  subscribe = (listener: () => void) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };
  phoneLocale = () => this.#phoneLocale;
  pushState = () => this.#registration?.state ?? NO_PUSH;

  start() {
    const { client } = this;
    stopInvalidating?.();
    const appState = AppState.addEventListener("change", (state) => {
      // Not "inactive", which iOS also reports under a prompt or the notification centre.
      if (state === "background") this.#background();
      if (state === "active") this.#foreground();
    });
    this.#subscriptions.push(() => appState?.remove());
    this.#subscriptions.push(
      this.modules.watchNetwork?.((isConnected) => client.network(isConnected)),
      client.on("storage", (error) => {
        if (isCorrupt(error)) markDamaged(this.#props().storage?.name).catch(this.#report);
        this.#report(error);
      }),
      client.on("change", () => this.#registration?.publish()),
      client.on("connection", (state) => state === "online" && this.#registration?.retry()),
      ...(this.alerts?.listen(() => this.refreshPush()) ?? []),
    );
    this.connect();
  }

  connect() {
    this.client.start();
    // iOS renders the app when it starts it for a silent push.
    if (AppState.currentState === "background") this.#background();
    else this.#foreground();
  }

  refreshPush() {
    void this.#registration?.refresh();
  }

  async close() {
    this.#unsubscribe();
    await (this.#signingOut ?? this.client.stop());
  }

  signOut() {
    return (this.#signingOut ??= this.#wipe().catch((error) => {
      this.#signingOut = undefined;
      throw error;
    }));
  }

  async #wipe() {
    this.#unsubscribe();
    const { serverKnows } = await this.client.signOutAndWipe().catch(async (error) => {
      if (!isCorrupt(error) || !(await destroyStorage(this.#props().storage?.name))) throw error;
      return { serverKnows: false };
    });
    if (!serverKnows && this.alerts) this.#invalidateToken();
    await Promise.all([this.alerts?.clear().catch(this.#report), this.modules.clearCaches?.().catch(this.#report)]);
    this.#props().onSignedOut?.();
  }

  /** The cluster still has the device. Android needs the network to invalidate a token, so this waits for it. */
  #invalidateToken() {
    const stop = () => {
      if (stopInvalidating !== stop) return;
      stopInvalidating = undefined;
      unwatch?.();
    };
    const attempt = () => void this.modules.notifications?.invalidateToken?.().then(stop, this.#report);
    const unwatch = this.modules.watchNetwork?.((isConnected) => isConnected && attempt());
    stopInvalidating = stop;
    attempt();
  }

  #background() {
    this.client.background({ timeoutMs: BACKGROUND_TIMEOUT_MS }).catch(this.#report);
  }

  #foreground() {
    this.client.foreground();
    this.#phoneLocale = this.modules.locale?.() ?? systemLocale();
    this.#changed();
    this.refreshPush();
    this.alerts?.foreground().catch(this.#report);
  }

  #changed() {
    for (const listener of this.#listeners) listener();
  }

  #unsubscribe() {
    this.#registration?.stop();
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe?.();
  }
}
