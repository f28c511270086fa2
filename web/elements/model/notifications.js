// Notifications of the browser, for messages that arrive while the page is open and the user looks elsewhere.

import { APP_ID, mentionsUser } from "../tertulia-client/index.js";
import { nameOf, titleOf } from "../words/names.js";
import { messageText } from "../words/summaries.js";
import { isMuted } from "./listing.js";
import { nextChange } from "./waiting.js";

/** Older messages come from catching up: the list shows them. */
const FRESH_MS = 60_000;

const NAME_MS = 3_000;

export const canNotify = () => "Notification" in globalThis;

export function notifyOfMessages(/** @type {App} */ { client, preferences, go }) {
  client.on("message", async (message, conversation) => {
    if (!preferences.values.notifies || !canNotify() || Notification.permission !== "granted") return;
    if (conversation === client.shown && document.hasFocus()) return;
    if (message.silent || Date.now() - message.created_at_ms > FRESH_MS) return;
    if (isMuted(conversation) && !mentionsUser(message, client.userId)) return;
    const fromApp = message.sender_id === APP_ID;
    if (!fromApp) await nameKnown(client, message.sender_id);
    const sender = conversation.isGroup || fromApp ? `${nameOf(client, message.sender_id)}: ` : "";
    // By its tag, a conversation has one notification, however many windows are open.
    const options = { body: sender + messageText(message), tag: conversation.id, icon: "/favicon.svg" };
    try {
      const notification = new Notification(titleOf(client, conversation), options);
      notification.onclick = () => {
        focus();
        go(conversation, message.thread ? { kind: "thread", id: message.thread } : undefined);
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
  const tooLate = new Promise((resolve) => setTimeout(resolve, NAME_MS, true));
  while (!client.nameOf(userId)) if (await Promise.race([tooLate, nextChange(client)])) return;
}
