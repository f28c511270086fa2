// The page's side of the service worker: it subscribes to pushes, opens the chat after a click, and withdraws notifications.

import { clear, read, subjectOf, write } from "../service-worker/store.js";
import { isAlertOver } from "../tertulia-client/views/index.js";
import { currentLocale } from "../words/texts.js";
import { placeOf } from "./place.js";

/** @typedef {import("../service-worker/store.js").Recipient} Recipient */
/** @typedef {Pick<import("../options.js").Options, "serviceWorker" | "pushKey" | "notificationPage">} Settings */

/** How long a click waits for a page, which may first have to sign in. */
const CLICK_MS = 60_000;
const WITHDRAW_EVERY_MS = 500;

/** @type {Promise<unknown>} */
let queue = Promise.resolve();

/**
 * Runs changes of the store in order, so that none that began before a sign-out ends after it.
 * @template T
 * @param {() => Promise<T>} work
 */
function inTurn(work) {
  const done = queue.then(work);
  queue = done.catch(() => {});
  return done;
}

export const pageIcon = () => /** @type {HTMLLinkElement | null} */ (document.querySelector("link[rel~=icon]"))?.href;

/**
 * Closes the worker's notifications, and ends the subscription. It needs neither a session nor a network.
 * @param {string} [exceptUserId] nothing happens if the notifications are this user's
 */
export const endPushes = (exceptUserId) => inTurn(() => end(exceptUserId));

async function end(/** @type {string | undefined} */ exceptUserId) {
  const recipient = await read("recipient");
  if (exceptUserId && (recipient?.userId ?? exceptUserId) === exceptUserId) return;
  await clear();
  for (const registration of await registrations()) {
    for (const it of (await registration.getNotifications?.()) ?? []) if (subjectOf(it)) it.close();
    if (!recipient?.pushKey || recipient.scope !== registration.scope) continue;
    // A push service that cannot be reached must not hold up a sign-out.
    (await registration.pushManager.getSubscription())?.unsubscribe().catch(() => {});
  }
}

/** There are none without HTTPS, or in a frame that is denied storage. */
const registrations = () =>
  Promise.resolve()
    .then(() => navigator.serviceWorker.getRegistrations())
    .catch(() => []);

/** One session's use of the worker. */
export class WorkerLink {
  #client;
  #open;
  #report;
  #end = new AbortController();
  /** @type {unknown[]} what `update` last applied */
  #applied = [];
  /** @type {ServiceWorkerRegistration | undefined} while the user wants notifications */
  #registration;
  #page = "";
  #timer = 0;
  /**
   * @type {Set<string> | undefined} the notified messages whose conversation the client must know, unless it is gone.
   *   A later push can be ahead of the client
   */
  #expected;

  /**
   * @param {Client} client
   * @param {(place: ChatPlace) => boolean} open returns whether an element has opened it
   * @param {(problem: import("../options.js").Problem) => void} report
   */
  constructor(client, open, report) {
    this.#client = client;
    this.#open = open;
    this.#report = report;
    const { signal } = this.#end;
    const stopListening = client.on("change", () => this.#withdrawSoon());
    signal.addEventListener("abort", stopListening);
  }

  /** Stops using the worker until the next `update`. */
  reset() {
    this.#applied = [];
    this.#registration = undefined;
  }

  close() {
    this.reset();
    this.#end.abort();
    clearTimeout(this.#timer);
  }

  /**
   * Call it whenever the options, the preferences or the elements of the page may have changed.
   * @param {Settings} settings
   * @param {boolean} isWanted whether the user has turned notifications on
   */
  update({ serviceWorker, pushKey, notificationPage }, isWanted) {
    const wanted = [serviceWorker, pushKey, notificationPage, isWanted, currentLocale];
    if (wanted.every((it, index) => it === this.#applied[index])) return void this.#takeClick();
    this.#applied = wanted;
    this.#registration = undefined;
    this.#apply({ serviceWorker, pushKey, notificationPage }, isWanted).catch((error) =>
      this.#report({ code: "push_failed", message: `Check \`serviceWorker\` and \`pushKey\`: ${error}` }),
    );
  }

  /**
   * Has the worker show a notification. Returns `false` if there is no worker.
   * @param {ChatEvent} message
   * @param {{ title: string, body: string, icon?: string }} content
   * @param {{ isEdit: boolean }} options an edit only changes a notification that is still shown
   */
  show({ id, conversation_id, seq, sender_id, thread, thread_seq }, content, { isEdit }) {
    const subject = {
      userId: this.#client.userId,
      message: { id, conversation_id, seq, sender_id, thread, thread_seq },
    };
    const worker = this.#registration?.active;
    worker?.postMessage({ tertulia: { alert: { ...content, subject }, isEdit } });
    return Boolean(worker);
  }

  /** @type {(settings: Settings, isWanted: boolean) => Promise<void>} */
  async #apply({ serviceWorker, pushKey, notificationPage }, isWanted) {
    const [{ userId, push }, applied, { signal }] = [this.#client, this.#applied, this.#end];
    const isCurrent = () => applied === this.#applied && !signal.aborted;
    await endPushes(isWanted ? userId : undefined);
    if (!serviceWorker || !navigator.serviceWorker) return;
    if (!isWanted) return push?.unregister();
    const registration = await activated(
      typeof serviceWorker === "string" ? await navigator.serviceWorker.register(serviceWorker) : serviceWorker,
    );
    const { scope } = registration;
    /** @type {string | undefined} */
    let formerKey;
    await inTurn(async () => {
      const former = await read("recipient");
      if (!isCurrent()) return;
      formerKey = former?.pushKey;
      if (!this.#page) this.#listenForClicks();
      this.#registration = registration;
      this.#page = new URL(notificationPage ?? scope, location.href).href;
      const recipient = { userId, scope, page: this.#page, icon: pageIcon(), muted: former?.muted ?? [] };
      await write("recipient", { ...recipient, pushKey: formerKey });
    });
    this.#withdrawSoon();
    await this.#takeClick();
    // On iOS, only a page that was added to the home screen has a push manager.
    if (!pushKey || !registration.pushManager || !isCurrent()) return;
    if (!push) throw new Error("`client` needs its option `push`");
    // A subscription that the elements did not make is the app's, and stays.
    if (formerKey && formerKey !== pushKey) await (await registration.pushManager.getSubscription())?.unsubscribe();
    const subscription = await registration.pushManager.subscribe({
      userVisibleOnly: true,
      applicationServerKey: pushKey,
    });
    await inTurn(async () => {
      const recipient = await read("recipient");
      // The user has signed out meanwhile.
      if (!recipient) return void subscription.unsubscribe().catch(() => {});
      await write("recipient", { ...recipient, pushKey });
      const token = JSON.stringify(subscription);
      if (isCurrent())
        await push.register({ token, platform: "web", provider: "webpush", language: currentLocale, events: true });
    });
    await push.settled();
    if (push.state === "refused") throw push.error;
  }

  #listenForClicks() {
    const onMessage = async (/** @type {MessageEvent} */ { data, ports }) => {
      if (data?.tertulia === "user" && this.#registration) ports[0].postMessage(this.#client.userId);
      if (data?.tertulia === "click" && !(await this.#takeClick())) location.assign(this.#page);
    };
    navigator.serviceWorker.addEventListener("message", onMessage, { signal: this.#end.signal });
    navigator.serviceWorker.startMessages();
  }

  /** Opens the chat of a notification that was clicked. Resolves with `false` if no element of this page can. */
  #takeClick() {
    return inTurn(async () => {
      const click = this.#registration && (await read("click"));
      if (click?.userId !== this.#client.userId || !click.message || Date.now() - click.atMs > CLICK_MS) return true;
      if (!this.#open(placeOf(click.message.conversation_id, click.message.thread))) return false;
      await write("click", undefined);
      return true;
    });
  }

  #withdrawSoon() {
    if (!this.#registration || this.#timer) return;
    this.#timer = setTimeout(() => {
      this.#timer = 0;
      inTurn(() => this.#withdraw()).catch(reportError);
    }, WITHDRAW_EVERY_MS);
  }

  /** Closes the notifications that are obsolete, and tells the worker what it needs to do that at the next push. */
  async #withdraw() {
    const client = this.#client;
    /** @type {Set<string>} */
    const expected = new Set();
    for (const notification of (await this.#registration?.getNotifications?.()) ?? []) {
      const { userId, message } = subjectOf(notification) ?? {};
      if (userId !== client.userId || !message) continue;
      const conversation = client.conversation(message.conversation_id);
      if (conversation || (this.#expected?.has(message.id) ?? true)) expected.add(message.id);
      const isGone = !conversation && client.isCaughtUp && expected.has(message.id);
      if (isGone || (conversation && isOver(client, conversation, /** @type {ChatEvent} */ (message))))
        notification.close();
    }
    this.#expected = expected;
    if (!client.isCaughtUp) return;
    const nowMs = client.clock.now();
    const muted = client.list().flatMap((it) => (it.isMutedAt(nowMs) || it.notify === "nothing" ? it.id : []));
    const recipient = await read("recipient");
    if (recipient?.userId === client.userId && String(recipient.muted) !== String(muted.sort()))
      await write("recipient", { ...recipient, muted });
  }
}

/** @type {(client: Client, conversation: Conversation, message: ChatEvent) => boolean} */
function isOver(client, { log, unread, unreadVisible }, message) {
  // A deletion is not loaded before its conversation is, but the counts show it.
  const isAllGone = log.knownSeq >= message.seq && unread > 0 && unreadVisible === 0;
  return isAllGone || isAlertOver(client, message);
}

/** Unlike `navigator.serviceWorker.ready`, this also works for a page outside the worker's scope. */
async function activated(/** @type {ServiceWorkerRegistration} */ registration) {
  while (!registration.active) {
    const worker = registration.installing ?? registration.waiting;
    if (!worker) throw new Error("the service worker could not be installed");
    await new Promise((resolve) => worker.addEventListener("statechange", resolve, { once: true }));
  }
  return registration;
}
