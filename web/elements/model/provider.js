// The page's one user and language. It merges the options of `configure` and of the elements, and keeps a session that matches them.
//
// Sessions open and close one at a time. The elements drop their views before a session closes, which saves their drafts.

import { SHARED_TYPES, invalidOption } from "../options.js";
import { asVisitor } from "../tertulia-client/rooms/index.js";
import { validLocale } from "../tertulia-client/views/index.js";
import { keysView } from "../tertulia-client/views/index.js";
import { toast } from "../ui/announce.js";
import { contentRules, setLanguage, t } from "../words/texts.js";
import { diagnose } from "./diagnose.js";
import { dropTabCaches, removeEarlierAccounts } from "./earlier-accounts.js";
import { lastAccount } from "./last-account.js";
import { notifyOfMessages, wantsNotifications } from "./notifications.js";
import { preferences } from "./preferences.js";
import { Session, encryptionFlag } from "./session.js";
import { browserStorage } from "./storage.js";
import { STOP_REASONS, fetchToken, roomOf, subjectOf, tokenProblem } from "./tokens.js";
import { WorkerLink, endPushes } from "./worker-link.js";

/** @typedef {import("../options.js").Options} Options */
/** @typedef {import("../options.js").Problem} Problem */
/** @typedef {import("./session.js").Account} Account */
/** @typedef {{ options(): Options, refresh(): void, emit(name: string, detail?: unknown): void, open(place: ChatPlace): boolean }} Consumer */

/**
 * How long the connection stays open after the last element with a token is gone, for the outbox and the app's next
 * screen.
 */
const LINGER_MS = 10_000;
const RETRY_MAX_MS = 30_000;
const SIGNED_OUT_KEY = "tertulia.signed-out";

class Provider {
  /** @type {Options} */
  #defaults = {};
  /** @type {Set<Consumer>} the elements; if two set a shared option, the later one wins */
  #consumers = new Set();
  /** @type {unknown[]} the options that the session was last matched with */
  #credentials = [];
  /** Grows when the credentials change, so that a late token for earlier ones is dropped. */
  #generation = 0;
  /** The generation whose user the session is known to have. */
  #confirmed = 0;
  /** @type {Account | null | undefined} outlasts its session, for a later `signOut`. `undefined` before the first session */
  #account;
  #queue = Promise.resolve();
  #isScheduled = false;
  #timer = 0;
  #failures = 0;
  #lastReport = "";
  /** @type {WorkerLink | undefined} of the session */
  #worker;
  /** @type {Options} */
  options = {};
  /** @type {Session | null} */
  session = null;
  /** @type {import("../options.js").Status} */
  status = "loading";
  /** @type {Problem | null} */
  problem = null;
  /** Changes when the views must be built again with other texts or message types. */
  wording = "";

  constructor() {
    preferences.addEventListener("change", () => this.#updatePushes());
    globalThis.addEventListener?.("storage", ({ key, newValue }) => {
      const userId = this.#account?.userId;
      if (key === SIGNED_OUT_KEY && newValue === userId) this.signOut({ isEcho: true }).catch(reportError);
      else if (key === SIGNED_OUT_KEY) dropTabCaches(userId ?? this.session?.client.userId);
      // Tabs share the outbox, so all of them encrypt or none does.
      else if (userId && key === encryptionFlag(userId) && newValue) this.retry();
    });
  }

  configure(/** @type {Options} */ options) {
    const invalid = invalidOption(options);
    if (invalid) throw new TypeError(invalid);
    Object.assign(this.#defaults, options);
    if ("token" in options) this.retry();
    else this.update();
  }

  /** Registers an element. Call it again when one of the element's shared options has changed. */
  add(/** @type {Consumer} */ consumer) {
    this.#consumers.delete(consumer);
    this.#consumers.add(consumer);
    this.update();
  }

  remove(/** @type {Consumer} */ consumer) {
    this.#consumers.delete(consumer);
    this.update();
  }

  /** Signs in again although no option has changed. */
  retry() {
    this.#credentials = [];
    this.update();
  }

  /** Makes this browser one of the user's devices. */
  turnOnEncryption(/** @type {string} */ userId) {
    browserStorage.setItem(encryptionFlag(userId), "1");
    this.retry();
  }

  #retryLater() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.retry(), Math.min(RETRY_MAX_MS, 1000 * 2 ** this.#failures++));
  }

  /** Applies all changes from one turn of the event loop together. */
  update() {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#enqueue(() => this.#apply()).catch(reportError);
  }

  /**
   * Signs the user out. With `isEcho`, another tab has already done so.
   * @param {{ isEcho?: boolean, confirm?: (question: string) => boolean | Promise<boolean> }} [options]
   */
  signOut({ isEcho = false, confirm = (question) => globalThis.confirm(question) } = {}) {
    return this.#enqueue(async () => {
      const visit = this.session?.account?.visits ? this.session : null;
      const open = visit ? null : this.session;
      const account = this.#account === undefined ? lastAccount(this.options) : this.#account;
      this.#supersede();
      [this.session, this.#account] = [null, null];
      this.#show("loading");
      try {
        this.#worker?.close();
        await endPushes().catch(reportError);
        await visit?.close();
        if (await (open ?? (account && (await Session.open(account, () => {}))))?.wipe())
          this.#report({
            code: "backup_unfinished",
            message: "the user has signed out before the backup had all keys",
          });
        if (isEcho) return dropTabCaches(undefined);
        // An app with its own client also owns its storage.
        if (this.options.client) return;
        browserStorage.setItem(SIGNED_OUT_KEY, account?.userId ?? "");
        browserStorage.removeItem(SIGNED_OUT_KEY);
        await removeEarlierAccounts(() => confirm(t.web.earlierAccounts));
      } finally {
        // A listener that calls `signOut` again must not cause a loop.
        if (open || account) for (const it of [...this.#consumers]) it.emit("signed-out");
        this.#show("signed-out");
      }
    });
  }

  #enqueue(/** @type {() => Promise<void>} */ work) {
    const done = this.#queue.then(work);
    this.#queue = done.catch(() => {});
    return done;
  }

  /** Cancels what waits for earlier options. Returns a function that queues work for the current ones. */
  #supersede() {
    const generation = ++this.#generation;
    clearTimeout(this.#timer);
    return (/** @type {() => Promise<void>} */ work) =>
      this.#enqueue(async () => {
        if (generation !== this.#generation) return;
        await work().catch((error) =>
          this.#close("error", {
            code: "open_failed",
            message: `The chat could not be opened. Check \`url\` and \`userId\`: ${error}`,
          }),
        );
      });
  }

  async #apply() {
    this.#isScheduled = false;
    const own = [...this.#consumers].map((it) => it.options());
    const shared = own.flatMap(Object.entries).filter(([name]) => name in SHARED_TYPES);
    const hadToken = Boolean(this.options.token);
    this.options = { ...this.#defaults, ...Object.fromEntries(shared) };
    const users = new Set(own.flatMap((it) => it.client?.userId ?? it.userId ?? []).map(String));
    const invalid =
      users.size > 1
        ? "The elements of a page share one user, but `userId` or `client` names several."
        : own.map(invalidOption).find(Boolean);
    await this.#applyWording();
    const { url, token, userId, client, encryption, recoverySecret } = this.options;
    const isUnused = own.length === 0 && token === undefined && !client;
    const credentials = [url, token, userId, client, encryption, !recoverySecret, invalid, isUnused];
    if (credentials.some((it, index) => it !== this.#credentials[index])) {
      this.#credentials = credentials;
      const later = this.#supersede();
      if (invalid) return this.#close("error", { code: "invalid_option", message: invalid });
      // Show `loading` only for the first token, because an app may respond to each change of status with a new token
      // function.
      if (token && !hadToken && this.status === "signed-out") this.status = "loading";
      if (!isUnused) return void later(() => this.#signIn(later));
      this.#timer = setTimeout(() => later(() => this.#close("loading")), LINGER_MS);
      return this.#show("loading");
    }
    // One user's session must not get the next user's `recoverySecret` function.
    if (this.session?.account && this.#confirmed === this.#generation)
      this.session.account.recoverySecret = recoverySecret;
    this.#show(this.status, this.problem);
  }

  async #applyWording() {
    const { locale, texts, markup, messageTypes, partTypes, personMark } = this.options;
    const [ofPage, ofBrowser] = [document.documentElement.lang, navigator.language].map(validLocale);
    // On a page in "en", a browser in "en-GB" keeps its 24-hour clock.
    const chosen = validLocale(locale) ?? (ofPage && !ofBrowser?.startsWith(`${ofPage}-`) ? ofPage : ofBrowser) ?? "en";
    const wording = JSON.stringify([chosen, texts, markup, Object.keys({ ...messageTypes, ...partTypes })]);
    Object.assign(contentRules, { markup: markup ?? true, messageTypes, partTypes, personMark });
    if (wording !== this.wording) await setLanguage(chosen, texts);
    this.wording = wording;
  }

  /** @param {(work: () => Promise<void>) => void} later */
  async #signIn(later) {
    const { token, userId, client, encryption } = this.options;
    if (client) {
      const device = (typeof encryption === "object" && encryption) || undefined;
      if (client === this.session?.client && device === this.session.encryption) return this.#showClient();
      await this.#close("loading");
      return this.#adopt(new Session(client, device));
    }
    if (token === undefined && userId !== null)
      console.info("tertulia: waiting for `token` or `client`. See configure().");
    if (!token || userId === null || userId === "") return this.#close("signed-out");
    if (userId !== undefined) return this.#open(String(userId));
    this.#show(this.status, this.problem);
    // Not awaited: a slow token must not hold up a sign-out or another user.
    fetchToken(token, null)
      .then((first) => {
        const subject = first && subjectOf(first);
        later(() => (subject ? this.#open(subject, first) : this.#close("signed-out")));
      })
      .catch((error) =>
        later(() => {
          this.#retryLater();
          return this.#close("error", tokenProblem(error));
        }),
      );
  }

  /**
   * @param {string} userId
   * @param {string | null} [firstToken]
   */
  async #open(userId, firstToken) {
    const { token, encryption, recoverySecret } = this.options;
    const url = this.options.url || new URL(import.meta.url).origin;
    const visits = firstToken && userId === asVisitor().userId ? roomOf(firstToken) : undefined;
    const encrypts = !visits && Boolean(encryption ?? recoverySecret ?? browserStorage.getItem(encryptionFlag(userId)));
    const { account, client } = this.session ?? {};
    const encryptsAlike = account?.encrypts === encrypts && !account.recoverySecret === !recoverySecret;
    this.#confirmed = this.#generation;
    if (account?.userId === userId && account.url === url && account.visits === visits && encryptsAlike) {
      Object.assign(account, { token, recoverySecret });
      if (client?.stoppedBy) client.start();
      return this.status === "loading" ? this.#showClient() : this.#show(this.status, this.problem);
    }
    await this.#close("loading");
    const session = await Session.open(
      { url, userId, token, encrypts, recoverySecret, visits },
      (it) => this.#report(it),
      firstToken,
    );
    this.#adopt(session);
    this.#checkAddress(session, url);
    if (encrypts && !session.encryption) toast(t.web.encryptionFailed);
  }

  #adopt(/** @type {Session} */ session) {
    const { client } = session;
    this.session = session;
    // `signOut` must still find the last user's data after the page has become a visitor's.
    if (!session.account?.visits) this.#account = session.account ?? null;
    // While the status is `loading`, it is not known whether the session is still wanted.
    const changed = (/** @type {Problem["ban"]} */ ban = undefined) =>
      this.status !== "loading" && this.#showClient(ban);
    const open = (/** @type {ChatPlace} */ place) => [...this.#consumers].some((it) => it.open(place));
    const worker = (this.#worker = new WorkerLink(client, open, (it) => this.#report(it)));
    session.onClose(
      () => worker.close(),
      client.on("stopped", (_, ban) => changed(ban)),
      client.on("connection", (state) => state === "online" && changed()),
      client.on("connection", () => {
        const error = client.connectionError;
        if (error) this.#report({ code: error.code, message: error.message });
      }),
      client.on("change", () => client.stoppedBy === "signed_out" && this.status === "ready" && changed()),
      notifyOfMessages(client, open, worker),
    );
    if (session.encryption) {
      const keys = keysView(client, session.encryption);
      session.onClose(keys.onRemoved((removed) => [...this.#consumers].at(0)?.emit("device-removed", removed)));
    }
    session.start();
    this.#showClient();
  }

  /**
   * Looks for a wrong `url` or origin until the first connection. A router may accept the socket and still block files.
   * @param {Session} session
   * @param {string} url
   */
  #checkAddress(session, url) {
    const end = session.client.on("connection", async (state) => {
      if (state === "online") end();
      if (state === "connecting" || this.problem || (state === "online" && url === location.origin)) return;
      const problem = await diagnose(url);
      if (!problem || session !== this.session) return;
      // With cached conversations, the address has worked before, and the user can go on offline.
      const isFatal =
        this.status === "ready" && state === "offline" && session.client.state !== "online" && !session.client.isSynced;
      if (isFatal) this.#show("error", problem);
      else this.#report(problem);
    });
    session.onClose(end);
  }

  /** @param {Problem["ban"]} [ban] */
  #showClient(ban) {
    const code = this.session?.client.stoppedBy ?? "";
    if (!code) [this.#lastReport, this.#failures] = ["", 0];
    if (code === "token_expired" && typeof this.session?.account?.token === "function") this.#retryLater();
    if (code in STOP_REASONS) this.#show("error", { code, message: STOP_REASONS[code], ban });
    else this.#show(code === "signed_out" ? "signed-out" : "ready");
  }

  /**
   * @param {Provider["status"]} status
   * @param {Problem} [problem]
   */
  async #close(status, problem) {
    const { session } = this;
    this.session = null;
    this.#show(status, problem);
    await session?.close();
  }

  /**
   * @param {Provider["status"]} status
   * @param {Problem | null} [problem]
   */
  #show(status, problem = null) {
    [this.status, this.problem] = [status, problem];
    for (const it of [...this.#consumers]) it.refresh();
    if (problem) this.#report(problem);
    this.#updatePushes();
  }

  #updatePushes() {
    const { token, userId, client } = this.options;
    // Without any of these options, the app has not yet said who the user is.
    const isKnown = token !== undefined || userId === null || client;
    if (this.status === "signed-out" && isKnown) {
      this.#worker?.reset();
      endPushes().catch(reportError);
    } else if (this.status === "ready")
      this.#worker?.update(this.options, wantsNotifications() && !this.session?.account?.visits);
  }

  /** Retries would repeat a problem, so it is reported once. */
  #report(/** @type {Problem} */ problem) {
    if (problem.message === this.#lastReport) return;
    this.#lastReport = problem.message;
    console.warn(`tertulia: ${problem.message}`);
    for (const it of [...this.#consumers]) it.emit("error", problem);
  }
}

export const provider = new Provider();
