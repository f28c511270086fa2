// Notifications of the browser, for messages that arrive while the page is open and the user looks elsewhere.

import { APP_ID } from "../tertulia-client/index.js";
import { deservesAlert, isAlertOver, isInQuietHours, summaryOfEvent } from "../tertulia-client/views/index.js";
import { nameOf, titleOf } from "../words/names.js";
import { t, words } from "../words/texts.js";
import { NotificationSettings } from "./notification-settings.js";
import { placeOf } from "./place.js";
import { preferences } from "./preferences.js";
import { pageIcon } from "./worker-link.js";

const NAME_MS = 3_000;

export const canNotify = () => "Notification" in globalThis;

export const wantsNotifications = () =>
  preferences.values.notifies && canNotify() && Notification.permission === "granted";

/**
 * Each message alerts. Its notification follows its edits, and closes when it is read or gone. Returns what ends it.
 * @param {Client} client
 * @param {(place: ChatPlace) => void} open
 * @param {import("./worker-link.js").WorkerLink} [worker] if it has a service worker, that shows and closes them
 */
export function notifyOfMessages(client, open, worker) {
  /** @type {Map<Conversation, { message: ChatEvent, body: string, notification?: Notification }>} */
  const shown = new Map();
  let isEnded = false;
  const settings = new NotificationSettings(client);

  const headingOf = (/** @type {Conversation} */ conversation) =>
    settings.previews ? titleOf(client, conversation) : t.web.newMessage;

  /** @type {(message: ChatEvent, conversation: Conversation) => string} */
  const bodyOf = (message, { isGroup }) => {
    if (!settings.previews) return t.web.openToRead;
    const sender = isGroup || message.sender_id === APP_ID ? `${nameOf(client, message.sender_id)}: ` : "";
    // The system keeps notifications, so they get no decrypted text, and none that is to disappear.
    if (message.timer) return sender + t.web.newMessage;
    return sender + (message.ciphertext ? t.encrypted : summaryOfEvent(client, words, message));
  };

  /** @type {(message: ChatEvent, conversation: Conversation, sound: { renotify: true } | { silent: true }) => void} */
  const show = (message, conversation, sound) => {
    const icon = pageIcon();
    // By its tag, a conversation has one notification, however many windows are open.
    const options = { body: bodyOf(message, conversation), tag: conversation.id, icon, ...sound };
    const [title, { body }] = [headingOf(conversation), options];
    if (worker?.show(message, { title, body, icon }, { isEdit: "silent" in sound }))
      return void shown.set(conversation, { message, body });
    try {
      const notification = new Notification(title, options);
      shown.set(conversation, { message, body, notification });
      notification.onclose = () => shown.get(conversation)?.notification === notification && shown.delete(conversation);
      notification.onclick = () => {
        focus();
        open(placeOf(conversation.id, message.thread));
        close(conversation);
      };
    } catch {
      // Chrome on Android shows notifications of service workers only.
    }
  };

  const close = (/** @type {Conversation} */ conversation) => {
    shown.get(conversation)?.notification?.close();
    shown.delete(conversation);
  };
  // Once the page is gone, nothing could close them.
  const closeAll = () => [...shown.keys()].forEach(close);
  addEventListener("pagehide", closeAll);

  const endings = [
    client.on("message", async (message, conversation) => {
      if (!wantsNotifications()) return;
      if ((conversation === client.shown && document.hasFocus()) || !deservesAlert(client, message)) return;
      await Promise.all([settings.refresh(), message.sender_id !== APP_ID && nameKnown(client, message.sender_id)]);
      if (isInQuietHours(client, settings.quietHours)) return;
      const isOvertaken = (shown.get(conversation)?.message.seq ?? 0) > message.seq;
      if (!isEnded && !isOvertaken && !isAlertOver(client, message)) show(message, conversation, { renotify: true });
    }),
    client.on("stopped", (code) => code === "signed_out" && closeAll()),
    client.on("change", () => {
      for (const [conversation, { message, body }] of shown) {
        if (isAlertOver(client, message)) close(conversation);
        else if (body !== bodyOf(message, conversation)) show(message, conversation, { silent: true });
      }
    }),
  ];
  return () => {
    isEnded = true;
    removeEventListener("pagehide", closeAll);
    for (const end of endings) end();
    closeAll();
  };
}

/**
 * The name of somebody who writes for the first time has to be fetched. Not everybody has one.
 * @param {Client} client
 * @param {string} userId
 */
async function nameKnown(client, userId) {
  if (client.nameOf(userId)) return;
  let unsubscribe = () => {};
  await new Promise((resolve) => {
    setTimeout(resolve, NAME_MS);
    unsubscribe = client.on("change", () => client.nameOf(userId) && resolve(null));
  });
  unsubscribe();
}
