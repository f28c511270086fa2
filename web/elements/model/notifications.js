// Notifications of the browser, for messages that arrive while the page is open and the user looks elsewhere.

import { APP_ID, mentionsUser } from "../tertulia-client/index.js";
import { summaryOfEvent } from "../tertulia-client/views/index.js";
import { nameOf, titleOf } from "../words/names.js";
import { t, words } from "../words/texts.js";
import { placeOf } from "./place.js";
import { preferences } from "./preferences.js";
import { infoOf } from "./rights.js";

/** Older messages come from catching up: the list shows them. */
const FRESH_MS = 60_000;

const NAME_MS = 3_000;

export const canNotify = () => "Notification" in globalThis;

/**
 * Returns what ends it.
 * @param {Client} client
 * @param {(place: ChatPlace) => void} open
 */
export function notifyOfMessages(client, open) {
  return client.on("message", async (message, conversation) => {
    if (!preferences.values.notifies || !canNotify() || Notification.permission !== "granted") return;
    if (conversation === client.shown && document.hasFocus()) return;
    if (client.blocks.has(message.sender_id) || message.silent || Date.now() - message.created_at_ms > FRESH_MS) return;
    if (infoOf(client, conversation)?.isMuted && !mentionsUser(message, client.userId)) return;
    const fromApp = message.sender_id === APP_ID;
    if (!fromApp) await nameKnown(client, message.sender_id);
    const sender = conversation.isGroup || fromApp ? `${nameOf(client, message.sender_id)}: ` : "";
    // By its tag, a conversation has one notification, however many windows are open.
    const icon = /** @type {HTMLLinkElement | null} */ (document.querySelector("link[rel~=icon]"))?.href;
    // The system keeps notifications, so they get no decrypted text.
    const text = message.ciphertext ? t.encrypted : summaryOfEvent(client, words, message);
    const options = { body: sender + text, tag: conversation.id, icon };
    try {
      const notification = new Notification(titleOf(client, conversation), options);
      notification.onclick = () => {
        focus();
        open(placeOf(conversation.id, message.thread));
        notification.close();
      };
    } catch {
      // Chrome on Android shows notifications of service workers only.
    }
  });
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
