// Turns encryption on in this browser, and then leads to the safety number, the devices and the recovery key.

import { provider } from "../../model/provider.js";
import {
  isolated,
  isSecretSupplied,
  keysView,
  turnOnEncryption,
  withUnverifiedDevices,
} from "../../tertulia-client/views/index.js";
import { attempt } from "../../ui/announce.js";
import { confirmed, openDialog } from "../../ui/dialog.js";
import { button, h, setText } from "../../ui/dom.js";
import { entryButton } from "../../ui/menu.js";
import { nameOf } from "../../words/names.js";
import { refusalText } from "../../words/refusals.js";
import { format, t } from "../../words/texts.js";
import { openDevicesDialog } from "./devices-dialog.js";
import { beforeSignOut, openRecoveryDialog } from "./recovery-dialog.js";

// They are loaded together.
export { beforeSignOut, openDevicesDialog, openRecoveryDialog };

/** @typedef {NonNullable<App["encryption"]>} Device */

/**
 * @param {App} app
 * @param {Conversation} [conversation] the one from which it is opened
 */
export function openEncryptionDialog({ client, encryption }, conversation) {
  const peerId = conversation?.isNotes ? null : conversation?.peerId;
  const content = encryption
    ? [peerId && safetyNumber(encryption, peerId, nameOf(client, peerId)), ...entries(keysView(client, encryption))]
    : offer(client.userId);
  openDialog({ title: t.web.endToEnd, testid: "encryption-dialog" }, ...content);
}

/**
 * Encrypts a conversation, if the user agrees. A browser without keys becomes one of the user's devices in the same step.
 * @param {App} app
 * @param {Conversation} conversation
 */
export function askToEncrypt(app, conversation) {
  const { client, encryption } = app;
  if (!encryption && !isSecureContext) return openEncryptionDialog(app);
  const encrypt = async () => {
    await turnOnEncryption(client, encryption, conversation);
    if (!encryption) provider.turnOnEncryption(client.userId);
  };
  const { turnOnTitle: title, turnOnHint: text, turnOn: action } = t.encryption;
  const more = !encryption && h("small", {}, `${t.web.turnOnHint} ${t.web.turnOnWarning}`);
  confirmed({ title, text, action, more }, () => attempt(encrypt()));
}

/**
 * Sends a message again. It asks first if a device that the user has not verified would get it.
 * @param {App} app
 * @param {MessageRow} message
 */
export async function sendAgain({ client, encryption }, message) {
  const { event } = message;
  if (!encryption || !event) return;
  const names = (await withUnverifiedDevices(encryption.devices, message)).map((it) => isolated(nameOf(client, it)));
  if (names.length === 0) return void (await encryption.sendAgain(event));
  const text = format(t.encryption.sendAgainHint, { name: names.join(", ") });
  confirmed({ title: t.sendAgain, text, action: t.sendAgain }, () => attempt(encryption.sendAgain(event)));
}

function entries(/** @type {KeysView} */ keys) {
  const { devices, recoveryKey, keptByApp } = t.encryption;
  return [
    isSecretSupplied(keys.getSnapshot().recovery) && h("p", {}, keptByApp),
    entryButton({ id: "devices", label: devices, icon: "sliders", run: () => openDevicesDialog(keys) }),
    !isSecretSupplied(keys.getSnapshot().recovery) &&
      entryButton({ id: "recoveryKey", label: recoveryKey, icon: "lock", run: () => openRecoveryDialog(keys) }),
  ];
}

function offer(/** @type {string} */ userId) {
  if (!isSecureContext) return [h("p", {}, t.web.needsHttps)];
  const onclick = () => provider.turnOnEncryption(userId);
  return [
    h("p", {}, t.web.turnOnHint),
    h("small", {}, t.web.turnOnWarning),
    button({ class: "primary", onclick }, t.web.turnOn),
  ];
}

/**
 * @param {Device} device
 * @param {string} userId
 * @param {string} name
 */
function safetyNumber(device, userId, name) {
  const number = h("p", { testid: "safety-number" }, "…");
  device.devices
    .safetyNumber(userId)
    .catch(refusalText)
    .then((text) => setText(number, text));
  const hint = format(t.encryption.safetyHint, { name: isolated(name) });
  return h(
    "div",
    { class: "section" },
    h("h3", { class: "eyebrow" }, t.encryption.safetyNumber),
    number,
    h("small", {}, hint),
  );
}
