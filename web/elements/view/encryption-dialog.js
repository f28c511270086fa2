// Turns encryption on in this browser, and then has the safety number and the recovery key.

import { provider } from "../model/provider.js";
import { encryptionFlag } from "../model/session.js";
import { browserStorage } from "../model/storage.js";
import { isolated } from "../tertulia-client/views/index.js";
import { toast } from "../ui/announce.js";
import { confirmed, openDialog } from "../ui/dialog.js";
import { button, h, setText } from "../ui/dom.js";
import { errorLine, field } from "../ui/fields.js";
import { nameOf } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { format, t } from "../words/texts.js";

/** @typedef {NonNullable<App["encryption"]>} Device */

/**
 * @param {App} app
 * @param {Conversation} [conversation] the one from which it is opened
 */
export function openEncryptionDialog({ client, encryption }, conversation) {
  const peerId = conversation?.isNotes ? null : conversation?.peerId;
  const content = encryption
    ? [peerId && safetyNumber(encryption, peerId, nameOf(client, peerId)), recovery(encryption)]
    : offer(client.userId);
  openDialog({ title: t.web.endToEnd, testid: "encryption-dialog" }, ...content);
}

function offer(/** @type {string} */ userId) {
  if (!isSecureContext) return [h("p", {}, t.web.needsHttps)];
  const onclick = () => {
    browserStorage.setItem(encryptionFlag(userId), "1");
    provider.retry();
  };
  return [
    h("p", {}, t.web.turnOnHint),
    h("p", {}, t.web.turnOnWarning),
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

function recovery(/** @type {Device} */ device) {
  const [error, created] = [errorLine(), h("div", { role: "status" })];
  const attempt = async (/** @type {() => Promise<string | void>} */ work) =>
    setText(error, await work().then((refusal) => refusal ?? "", refusalText));
  const key = h("input", { type: "text", required: true, autocomplete: "off", spellcheck: false });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    attempt(async () => {
      if (!(await device.hasBackup())) return t.encryption.nothingToRestore;
      await device.restoreBackup(key.value);
      key.value = "";
      toast(t.encryption.restored);
    });
  };
  const create = async () =>
    created.replaceChildren(
      h("p", {}, h("strong", { testid: "recovery-key" }, await device.createBackup())),
      h("small", {}, t.encryption.saveKey),
    );
  const replace = { title: t.encryption.recoveryKey, text: t.encryption.replaceHint, action: t.encryption.replaceKey };
  const onclick = () =>
    attempt(async () => ((await device.hasBackup()) ? confirmed(replace, () => attempt(create)) : create()));
  return h(
    "div",
    { class: "section" },
    h("h3", { class: "eyebrow" }, t.web.earlierMessages),
    h(
      "form",
      { class: "inline-form", onsubmit },
      field(t.encryption.recoveryKey, key),
      h("button", { class: "secondary" }, t.encryption.restore),
    ),
    error,
    button({ class: "secondary", onclick }, t.encryption.createKey),
    created,
  );
}
