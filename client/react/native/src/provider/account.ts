// The life cycle of one user's session, or of a guest's state without one. It does not use React.

import { AppState, Platform } from "react-native";

import type { ChatStatus } from "./context";
import type { Unsubscribe } from "./modules";
import type { AnyProviderProps } from "./props";
import { asError } from "./registration";
import { modulesOf, readLastUser, reporter, Session } from "./session";
import { listenWithoutUser } from "./taps";

/** How long an app may take to load its user at a start. After that, the last user counts as gone. */
const LOADING_USER_MS = 10_000;

let turn: Promise<unknown> = Promise.resolve();

/** Sessions open and close in turn, so that a new client reads all that the former one wrote. */
export function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const result = turn.then(work);
  turn = result.catch(() => {});
  return result;
}

let mounted: Account | undefined;
/** The account that was last mounted with a user. It outlasts its provider. */
let latest: Account | undefined;
let mounting: Promise<void> | undefined;
let resolveMounting: (() => void) | undefined;

/** The account of the provider that is mounted with a user. */
export const mountedAccount = () => mounted;

export const untilMounted = () =>
  mounted ? Promise.resolve() : (mounting ??= new Promise<void>((resolve) => (resolveMounting = resolve)));

const isGuest = (props: AnyProviderProps) => Boolean(props.embedded) && props.userId == null;

/** Identifies the props whose change requires a new client. */
export const identityOf = (props: AnyProviderProps) =>
  JSON.stringify([
    props.url,
    isGuest(props) ? null : String(props.userId),
    props.storage?.name,
    props.push === false,
    Boolean(props.embedded),
    Boolean(props.encryption),
  ]);

interface Snapshot {
  status: ChatStatus;
  /** Present only while the status is `ready`. */
  session?: Session;
}

export class Account {
  readonly identity;
  /** The latest props with this identity. A closing session must not get the next user's token. */
  #props;
  readonly #report = reporter(() => this.#props);
  readonly #listeners = new Set<() => void>();
  #snapshot: Snapshot;
  #session: Session | undefined;
  /** Identifies the current mount. Each mount creates a new object. */
  #mount: object | undefined;
  #isSignedOut;
  /** The account that had this storage before. A guest ends its notifications, and can sign it out. */
  #former: Account | undefined;
  #stopListening: Unsubscribe | undefined;

  constructor(props: AnyProviderProps) {
    this.identity = identityOf(props);
    this.#props = props;
    this.#isSignedOut = isGuest(props);
    const placeOf = ({ url, storage }: AnyProviderProps) => JSON.stringify([url, storage?.name]);
    if (latest && placeOf(latest.#props) === placeOf(props)) this.#former = latest;
    this.#snapshot = { status: { state: this.#isSignedOut ? "signed_out" : "opening" } };
  }

  subscribe = (listener: () => void) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };
  snapshot = () => this.#snapshot;

  setProps(props: AnyProviderProps) {
    this.#props = props;
  }

  mount(): Unsubscribe {
    this.#mount = {};
    if (!this.#isSignedOut) setMounted(this);
    const appState = AppState.addEventListener("change", (state) => state === "active" && this.#retryOpening());
    const stopWaiting = this.#silenceFormer();
    this.#open();
    return () => {
      appState?.remove();
      stopWaiting?.();
      this.#mount = undefined;
      if (mounted === this) mounted = undefined;
      if (!this.#isSignedOut) this.#set({ state: "opening" });
      inTurn(async () => {
        this.#stopListeningWithoutUser();
        await this.#session?.close();
      }).catch(this.#report);
    };
  }

  /** Also works while the storage opens, after it has failed to, and after the app has dropped the user. */
  signOut = async () => {
    if (!isGuest(this.#props)) return this.#signOut(inTurn);
    await inTurn(async () => {
      const former = this.#former ?? (await this.#storedFormer())?.account;
      if (former) await former.#signOut((work) => work());
    });
  };

  async #signOut(run: (work: () => Promise<void>) => Promise<void>) {
    // A browser's key store cannot be used after it was closed.
    const reopens = Platform.OS === "web" && !this.#mount && !this.#isSignedOut;
    this.#isSignedOut = true;
    this.#set({ state: "signed_out" });
    try {
      await run(async () => {
        if (reopens) this.#session = undefined;
        this.#session ??= await this.#openSession();
        await this.#session.signOut().finally(() => this.#listenWithoutUser());
      });
    } catch (error) {
      this.#set({ state: "failed", error: asError(error), retry: () => void this.signOut().catch(this.#report) });
      throw error;
    }
  }

  /** Ends the former user's notifications. Returns what cancels the wait for an app that may be loading its user. */
  #silenceFormer() {
    const former = this.#former;
    const later = (work: () => Promise<unknown>) => void inTurn(work).catch(this.#report);
    const { push, userId } = this.#props;
    if (!isGuest(this.#props)) {
      this.#former = undefined;
      // This user's registration replaces the former one's.
      const replaces = former && String(former.#props.userId) !== String(userId) && !(push && push.shared);
      if (replaces) later(async () => former.#session?.clearNotifications());
    } else if (former) {
      later(() => former.#silence());
    } else if (push !== false) {
      return afterTimeInFront(LOADING_USER_MS, () =>
        later(async () => {
          const stored = modulesOf(this.#props).notifications && (await this.#storedFormer());
          if (stored?.isNotified) await stored.account.#silence();
        }),
      );
    }
  }

  async #silence() {
    if (this.#mount || this.#isSignedOut) return;
    const session = (this.#session ??= await this.#openSession());
    await session.silence().finally(() => session.close());
  }

  /** The user of an earlier run of the app. Their token is not known. */
  async #storedFormer() {
    const last = mounted ? null : await readLastUser(this.#props);
    if (last?.url !== this.#props.url) return undefined;
    this.#former = new Account({ ...this.#props, embedded: true, userId: last.userId, token: null });
    return { account: this.#former, isNotified: last.isNotified };
  }

  /** Sends the outbox, in the background too. */
  async flush() {
    this.#retryOpening();
    await turn;
    await this.#snapshot.session?.flush();
  }

  #open() {
    const mount = this.#mount;
    const isWanted = () => mount === this.#mount && !this.#isSignedOut;
    if (!this.#isSignedOut) this.#set({ state: "opening" });
    inTurn(async () => {
      this.#listenWithoutUser();
      if (!isWanted()) return;
      await this.#session?.close();
      const session = (this.#session = await this.#openSession());
      if (!isWanted()) return;
      this.#stopListeningWithoutUser();
      session.start();
      this.#set({ state: "ready" }, session);
    }).catch((error) => {
      if (isWanted()) this.#set({ state: "failed", error: asError(error), retry: () => this.#retryOpening() });
      this.#report(error);
    });
  }

  /** The system may have suspended the app, or locked its files, while the storage opened. */
  #retryOpening() {
    if (this.#mount && this.#snapshot.status.state === "failed" && !this.#isSignedOut) this.#open();
  }

  #openSession() {
    return Session.open(() => ({
      ...this.#props,
      userId: this.#props.userId ?? "",
      token: this.#props.token ?? noToken,
    }));
  }

  #listenWithoutUser() {
    if (!this.#mount || !this.#props.embedded || this.#props.push === false || this.#stopListening) return;
    const { notifications } = modulesOf(this.#props);
    this.#stopListening = notifications && listenWithoutUser(notifications, () => this.#props.push || {});
  }

  #stopListeningWithoutUser() {
    this.#stopListening?.();
    this.#stopListening = undefined;
  }

  #set(status: ChatStatus, session?: Session) {
    if (status.state === this.#snapshot.status.state && !status.error) return;
    this.#snapshot = { status, session };
    for (const listener of [...this.#listeners]) listener();
  }
}

const noToken = () => null;

/** Calls `action` once the app has been in front for this long. In the background, a locked phone may hide the user. */
function afterTimeInFront(delayMs: number, action: () => void): Unsubscribe {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const restart = () => {
    clearTimeout(timer);
    if (AppState.currentState === "active") timer = setTimeout(() => (stop(), action()), delayMs);
  };
  const appState = AppState.addEventListener("change", restart);
  const stop = () => {
    clearTimeout(timer);
    appState?.remove();
  };
  restart();
  return stop;
}

function setMounted(account: Account) {
  mounted = latest = account;
  resolveMounting?.();
  mounting = resolveMounting = undefined;
}
