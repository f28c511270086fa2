// One user's client, wired to the phone. No React.

import { Platform } from "react-native";
import { Client, type ClientOptions } from "tertulia-client";
import { files } from "tertulia-client/files";
import { push } from "tertulia-client/push";
import { rooms } from "tertulia-client/rooms";

import { Alerts } from "./alerts";
import { Background } from "./background";
import { NO_PUSH, type Native } from "./context";
import type { OpenEncryption } from "./encryption";
import { defaultModules } from "./expo";
import { lastUserIn } from "./last-user";
import { overridden, type NativeModules, type Unsubscribe } from "./modules";
import type { AnyProviderProps, TertuliaProviderProps } from "./props";
import { asError, Registration } from "./registration";
import { readSettings } from "./settings";
import { DEFAULT_NAME, destroyStorage, isCorrupt, markDamaged, withStorage } from "./storage";
import { textsFor } from "./texts";
import { Unsent } from "./unsent";

/** A background task gets a few minutes on iOS, and ten on Android. */
const FLUSH_TIMEOUT_MS = 120_000;

type Props = () => TertuliaProviderProps;

export const reporter = (props: () => AnyProviderProps) => (error: unknown) =>
  (props().onError ?? console.warn)(asError(error));

export function modulesOf({ encryption, modules, photos, storage }: AnyProviderProps) {
  const name = storage?.name ?? DEFAULT_NAME;
  if (!/^\w[\w.-]{0,39}$/.test(name))
    throw new TypeError(`storage.name must be 1 to 40 letters, digits, dots or dashes: ${name}`);
  const openDatabase = encryption && { openDatabase: encryption.openDatabase };
  return overridden({ ...defaultModules(name, photos), ...openDatabase }, modules);
}

/** If a user goes away while the cluster is unreachable, the phone keeps trying to invalidate its push token. This stops that. */
let stopInvalidating: Unsubscribe | undefined;

/** If this fails, the chat does not open: it must not go on without encryption. */
async function openEncryption(props: Props, { openDatabase }: NativeModules) {
  const { encryption, storage, userId } = props();
  if (!encryption) return undefined;
  if (!openDatabase) throw new TypeError("encryption needs a database: do not turn modules.openDatabase off");
  return encryption.open({ userId, storageName: storage?.name ?? DEFAULT_NAME, openDatabase, report: reporter(props) });
}

function withStorageOf<T>(
  props: AnyProviderProps,
  { openDatabase }: NativeModules,
  work: (storage: ClientOptions["storage"]) => Promise<T>,
) {
  const { encryption, options, storage } = props;
  if (!openDatabase || options?.storage) return work(options?.storage);
  return withStorage(
    openDatabase,
    { ...storage, isPrivate: Boolean(encryption) },
    reporter(() => props),
    work,
  );
}

/** Call it only while no session is open. */
export const readLastUser = (props: AnyProviderProps) =>
  withStorageOf(props, modulesOf(props), (storage) => lastUserIn(storage).read());

function openClient(props: Props, modules: NativeModules, encryption?: OpenEncryption) {
  const { url, userId, options, storage: storageOptions = {} } = props();
  if (!modules.openDatabase && !options?.storage && Platform.OS !== "web")
    reporter(props)(
      "Unsent messages will be lost when the app ends: install expo-sqlite, or pass modules.openDatabase",
    );
  return withStorageOf(props(), modules, async (storage) => ({
    lastUser: lastUserIn(storage),
    client: await Client.open({
      platform: Platform.OS,
      version: versionOf(modules),
      previews: "onScreen",
      random: modules.random,
      files: modules.fileStore && files({ store: modules.fileStore, maxBytes: storageOptions.maxFileBytes }),
      push: push(),
      rooms: rooms(),
      ...options,
      ...(encryption && { encryption }),
      storage,
      url,
      userId,
      token(refused) {
        const { token } = props();
        return typeof token === "function" ? token(refused) : token;
      },
    }),
  }));
}

export const versionOf = ({ appVersion }: NativeModules) => /\d+(\.\d+){0,2}/.exec(appVersion ?? "")?.[0] ?? "1.0.0";

/** The functions that `useNative` has once there is a client. */
function nativeOf(client: Client, modules: NativeModules, { keepConnected }: Background): Omit<Native, "locale"> {
  const dialog = <Args extends unknown[], T>(open?: (...args: Args) => Promise<T>) =>
    open && ((...args: Args) => keepConnected(() => open(...args)));
  const { adoptFile, copyText, openFile, vibrate } = modules;
  return {
    ...{ copyText, keepConnected, openFile, vibrate },
    shareFile: dialog(modules.shareFile),
    ...(client.files && {
      adoptFile,
      pickPhotos: dialog(modules.pickPhotos),
      takePhoto: dialog(modules.takePhoto),
      pickMedia: dialog(modules.pickMedia),
      recordVideo: dialog(modules.recordVideo),
      pickFiles: dialog(modules.pickFiles),
    }),
  };
}

export class Session {
  readonly client;
  readonly encryption;
  readonly modules;
  readonly native;
  readonly alerts?: Alerts;
  readonly #registration?: Registration;
  readonly #background;
  readonly #unsent;
  readonly #lastUser;
  readonly #props;
  readonly #report;
  readonly #listeners = new Set<() => void>();
  readonly #subscriptions: (Unsubscribe | undefined)[] = [];
  #signingOut: Promise<void> | undefined;
  #isSilenced = false;

  static async open(props: Props) {
    const modules = modulesOf(props());
    // iOS starts the app for a silent push, and may suspend it as soon as that is handled.
    const release = modules.keepAwake?.();
    let encryption;
    try {
      encryption = await openEncryption(props, modules);
      return new Session(await openClient(props, modules, encryption), modules, props, encryption);
    } catch (error) {
      encryption?.close();
      throw error;
    } finally {
      release?.();
    }
  }

  private constructor(
    { client, lastUser }: Awaited<ReturnType<typeof openClient>>,
    modules: NativeModules,
    props: Props,
    device?: OpenEncryption,
  ) {
    this.client = client;
    this.#lastUser = lastUser;
    this.encryption = device && { device, screens: props().encryption?.screens };
    this.modules = modules;
    this.#props = props;
    const report = (this.#report = reporter(props));
    const locale = () => props().locale ?? readSettings(props().modules).locale;
    const texts = () => textsFor(locale(), props().texts);
    this.#unsent = new Unsent(client, modules, { push: () => props().push ?? {}, texts, report });
    this.#background = new Background(client, {
      keepAwake: modules.keepAwake,
      unsent: this.#unsent,
      inFront: () => this.#inFront(),
      report,
    });
    this.native = nativeOf(client, modules, this.#background);
    if (!modules.notifications || props().push === false) return;
    const options = () => props().push || {};
    this.alerts = new Alerts(client, modules.notifications, options, report);
    this.#registration = new Registration(client, modules.notifications, {
      options,
      report,
      locale,
      texts,
      keepConnected: this.#background.keepConnected,
      changed: () => this.#changed(),
    });
  }

  subscribe = (listener: () => void) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };
  pushState = () => this.#registration?.state ?? NO_PUSH;

  start() {
    const { client } = this;
    this.#claimPhone();
    this.#subscriptions.push(
      ...this.#background.listen(),
      this.modules.watchNetwork?.((isConnected) => client.network(isConnected)),
      client.on("storage", (error) => {
        if (isCorrupt(error)) markDamaged(this.#props().storage?.name).catch(this.#report);
        this.#report(error);
      }),
      client.on("change", () => this.#registration?.publish()),
      client.on("change", () => void this.#unsent.update()),
      client.on("connection", (state) => {
        if (state !== "online") return;
        if (this.#isSilenced) this.#claimPhone();
        this.#registration?.retry();
      }),
      client.on("stopped", (code) => code === "signed_out" && void this.silence().catch(this.#report)),
      ...(this.alerts?.listen(() => this.refreshPush()) ?? []),
    );
    this.connect();
  }

  connect() {
    this.client.start();
    this.#background.apply();
  }

  /** Sends the outbox from a background task. The session need not be started. */
  async flush() {
    // Record the unsent messages first, so that their notification is removed once they are sent.
    await this.#unsent.update();
    await this.client.flush({ timeoutMs: FLUSH_TIMEOUT_MS });
    await this.#unsent.update();
  }

  refreshPush() {
    void this.#registration?.refresh();
  }

  async close() {
    this.#unsubscribe();
    try {
      await (this.#signingOut ?? this.client.stop());
    } finally {
      this.encryption?.device.close();
    }
  }

  /** Ends the notifications of a user who has gone away, and keeps their data. The session need not be started. */
  async silence() {
    if (this.#signingOut || this.#isSilenced) return;
    this.#isSilenced = true;
    const [serverKnows] = await Promise.all([this.#registration?.withdraw(), this.clearNotifications()]);
    if (this.#signingOut || !this.#isSilenced) return;
    const done = () => void (this.#signingOut || this.#remember({ isNotified: false }));
    if (serverKnows === false) this.#invalidateToken(done);
    else done();
    // One may have arrived meanwhile.
    await this.clearNotifications();
  }

  async clearNotifications() {
    await Promise.all([this.#unsent.clear(), this.alerts?.clear().catch(this.#report)]);
  }

  #claimPhone() {
    stopInvalidating?.();
    this.#isSilenced = false;
    void this.#remember({ isNotified: true });
  }

  #remember({ isNotified }: { isNotified: boolean }) {
    const { url, userId } = this.#props();
    return this.#lastUser.save({ url, userId: String(userId), isNotified });
  }

  signOut() {
    return (this.#signingOut ??= this.#wipe().catch((error) => {
      this.#signingOut = undefined;
      throw error;
    }));
  }

  async #wipe() {
    this.#unsubscribe();
    await this.#lastUser.forget(String(this.#props().userId));
    const { serverKnows, isBackupUnfinished } = await this.client.signOutAndWipe().catch(async (error) => {
      if (!isCorrupt(error) || !(await destroyStorage(this.#props().storage?.name))) throw error;
      return { serverKnows: false, isBackupUnfinished: false };
    });
    if (isBackupUnfinished) this.#report("The user has signed out before the backup had all keys");
    if (!serverKnows && this.alerts) this.#invalidateToken();
    await Promise.all([this.clearNotifications(), this.modules.clearCaches?.().catch(this.#report)]);
    this.#props().onSignedOut?.();
  }

  /** Invalidates the push token, because the cluster still has it. On Android that must wait for a network. */
  #invalidateToken(done?: () => void) {
    stopInvalidating?.();
    const stop = () => {
      if (stopInvalidating !== stop) return;
      stopInvalidating = undefined;
      unwatch?.();
    };
    const invalidated = () => {
      if (stopInvalidating === stop) done?.();
      stop();
    };
    const attempt = () => void this.modules.notifications?.invalidateToken?.().then(invalidated, this.#report);
    const unwatch = this.modules.watchNetwork?.((isConnected) => isConnected && attempt());
    stopInvalidating = stop;
    attempt();
  }

  #inFront() {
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
