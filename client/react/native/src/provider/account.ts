// The life cycle of one user's session, or of a guest's state without one. It does not use React.

import { AppState } from "react-native";

import type { ChatStatus } from "./context";
import type { Unsubscribe } from "./modules";
import type { AnyProviderProps } from "./props";
import { asError } from "./registration";
import { modulesOf, reporter, Session } from "./session";
import { listenWithoutUser } from "./taps";

let turn: Promise<unknown> = Promise.resolve();

/** Sessions open and close in turn, so that a new client reads all that the former one wrote. */
export function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const result = turn.then(work);
  turn = result.catch(() => {});
  return result;
}

let mounted: Account | undefined;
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
  #stopListening: Unsubscribe | undefined;

  constructor(props: AnyProviderProps) {
    this.identity = identityOf(props);
    this.#props = props;
    this.#isSignedOut = isGuest(props);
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
    this.#open();
    return () => {
      appState?.remove();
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
    if (isGuest(this.#props)) return;
    this.#isSignedOut = true;
    this.#set({ state: "signed_out" });
    try {
      await inTurn(async () => {
        this.#session ??= await this.#openSession();
        await this.#session.signOut().finally(() => this.#listenWithoutUser());
      });
    } catch (error) {
      this.#set({ state: "failed", error: asError(error), retry: () => void this.signOut().catch(this.#report) });
      throw error;
    }
  };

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

function setMounted(account: Account) {
  mounted = account;
  resolveMounting?.();
  mounting = resolveMounting = undefined;
}
