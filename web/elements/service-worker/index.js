// The elements' service worker. It shows the notifications of pushes and of open pages, so a message alerts once.
//
// An app may import it into its own worker: it ignores pushes, messages and notifications that are not Tertulia's, and handles no
// requests. It has no token, so it never asks the server.

import { parseNotification } from "../tertulia-client/push/payload.js";
import { read, subjectOf, write } from "./store.js";

/** @typedef {import("./store.js").Subject} Subject */
/** @typedef {{ title: string, body?: string, icon?: string, subject: Subject }} Alert */

/** A browser allows a window to be opened only for a moment after a click. */
const ANSWER_MS = 500;

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (globalThis));

/** @type {Map<string, number>} by user and conversation, the last `seq` that alerted. The browser soon stops an idle worker */
const alerted = new Map();
/** @type {Set<string>} the tags that the user has closed since. A notification that was just shown may not be listed yet */
const dismissed = new Set();
let queue = Promise.resolve();

/** Handles events one at a time, because each depends on what is shown. */
function inTurn(/** @type {ExtendableEvent} */ event, /** @type {() => Promise<void>} */ work) {
  event.waitUntil((queue = queue.then(work).catch(reportError)));
}

worker.addEventListener("push", (event) => {
  const payload = payloadOf(event);
  const isTest = payload?.data?.type === "test";
  const data = parseNotification(payload);
  if (!isTest && data?.type !== "message") return;
  inTurn(event, async () => {
    const recipient = await read("recipient");
    // A push may have been under way when its user signed out.
    if (!recipient || recipient.userId !== payload.data.user_id) return;
    const { sender_id = "", thread, thread_seq } = data?.event ?? {};
    const message = data
      ? {
          id: data.eventId ?? "",
          conversation_id: data.conversationId,
          seq: data.seq ?? 0,
          sender_id,
          thread,
          thread_seq,
        }
      : undefined;
    const { title, body, image: icon = recipient.icon } = payload;
    await show({ title, body, icon, subject: { userId: recipient.userId, message } }, "push");
    if (message && data?.badge !== undefined) await withdrawByBadge(recipient, message, data.badge);
  });
});

worker.addEventListener("message", (event) => {
  const { alert, isEdit } = event.data?.tertulia ?? {};
  if (alert) inTurn(event, () => show(alert, isEdit ? "edit" : "page"));
});

worker.addEventListener("notificationclick", (event) => {
  const subject = subjectOf(event.notification);
  if (!subject) return;
  event.notification.close();
  dismissed.add(event.notification.tag);
  event.waitUntil(open(subject));
});

worker.addEventListener("notificationclose", ({ notification }) => dismissed.add(notification.tag));

function payloadOf(/** @type {PushEvent} */ event) {
  try {
    return event.data?.json();
  } catch {
    return undefined;
  }
}

/**
 * Shows a conversation's one notification, with a sound only if the message is new.
 * @param {Alert} alert
 * @param {"push" | "page" | "edit"} source
 */
async function show({ title, body, icon, subject }, source) {
  const { registration } = worker;
  const { conversation_id: id = "test", seq = 0 } = subject.message ?? {};
  const tag = `tertulia.${subject.userId}.${id}`;
  const [shown] = await registration.getNotifications({ tag });
  const shownSeq = (shown && subjectOf(shown)?.message?.seq) ?? 0;
  const options = { tag, body, icon, data: { tertulia: subject } };
  if (source === "edit") {
    if (shownSeq === seq) await registration.showNotification(title, { ...options, silent: true });
  } else if (!subject.message || seq > Math.max(shownSeq, alerted.get(tag) ?? 0)) {
    alerted.set(tag, seq);
    dismissed.delete(tag);
    await registration.showNotification(title, /** @type {NotificationOptions} */ ({ ...options, renotify: true }));
  } else if (source === "push") {
    // Browsers end the subscription of a worker whose pushes show nothing. So repeat what is there, or close it at once.
    const same = shown ? { body: shown.body, icon: shown.icon, data: shown.data } : {};
    await registration.showNotification(shown?.title ?? title, { ...options, ...same, silent: true });
    if (dismissed.has(tag)) for (const it of await registration.getNotifications({ tag })) it.close();
  }
}

/**
 * If the badge counts nothing but this message, the earlier ones that it would count are read or gone.
 * @param {import("./store.js").Recipient} recipient
 * @param {NonNullable<Subject["message"]>} newest
 * @param {number} badge
 */
async function withdrawByBadge({ userId, muted }, newest, badge) {
  if (badge > (muted.includes(newest.conversation_id) ? 0 : 1)) return;
  for (const notification of await worker.registration.getNotifications()) {
    const { message, userId: owner } = subjectOf(notification) ?? {};
    // Ids sort by time, and pushes may overtake each other.
    if (owner === userId && message && message.id < newest.id && !muted.includes(message.conversation_id))
      notification.close();
  }
}

/** Focuses the user's most recent chat window, or opens one. That page takes the click from the store. */
async function open(/** @type {Subject} */ subject) {
  const windows = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  const answers = windows.map(userOf);
  await write("click", { ...subject, atMs: Date.now() });
  for (const [index, window] of windows.entries()) {
    if ((await answers[index]) !== subject.userId) continue;
    window.postMessage({ tertulia: "click" });
    return window.focus();
  }
  return worker.clients.openWindow((await read("recipient"))?.page ?? worker.registration.scope);
}

/** Resolves with `undefined` for a page without the elements, or one that is frozen. */
function userOf(/** @type {WindowClient} */ window) {
  const { port1, port2 } = new MessageChannel();
  window.postMessage({ tertulia: "user" }, [port2]);
  return new Promise((resolve) => {
    port1.onmessage = ({ data }) => resolve(data);
    setTimeout(resolve, ANSWER_MS);
  });
}
