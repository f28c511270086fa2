// Turns encryption on in this browser, and then has the safety number and the recovery key.

import { encryptionFlag } from "../model/accounts.js";
import { toast } from "../ui/announce.js";
import { confirmed, openDialog } from "../ui/dialog.js";
import { button, h, setText } from "../ui/dom.js";
import { errorLine, field } from "../ui/fields.js";
import { refusalText } from "../words/refusals.js";

/** @typedef {NonNullable<App["encryption"]>["device"]} Device */

/**
 * @param {App} app
 * @param {Conversation} [conversation] the one from which it is opened
 */
export function openEncryptionDialog({ client, encryption }, conversation) {
  const peerId = conversation?.isNotes ? null : conversation?.peerId;
  const content = encryption
    ? [peerId && safetyNumber(encryption.device, peerId), recovery(encryption.device)]
    : offer(client.userId);
  openDialog({ title: "End-to-end encryption", testid: "encryption-dialog" }, ...content);
}

function offer(/** @type {string} */ userId) {
  if (!isSecureContext) return [h("p", {}, "Browsers allow encryption only on pages that are served over HTTPS.")];
  const onclick = () => {
    localStorage.setItem(encryptionFlag(userId), "1");
    location.reload();
  };
  return [
    h("p", {}, "This browser becomes one of your devices until you sign out. Earlier messages need your recovery key."),
    h("p", {}, "Whoever serves this page could change it to read your messages."),
    button({ class: "primary", onclick }, "Turn on in this browser"),
  ];
}

/**
 * @param {Device} device
 * @param {string} userId
 */
function safetyNumber(device, userId) {
  const number = h("p", { testid: "safety-number" }, "…");
  device.devices
    .safetyNumber(userId)
    .catch(refusalText)
    .then((text) => setText(number, text));
  const hint = "If the other person sees the same number, nobody else can read along.";
  return h("div", { class: "section" }, h("h3", { class: "eyebrow" }, "Safety number"), number, h("small", {}, hint));
}

function recovery(/** @type {Device} */ device) {
  const [error, created] = [errorLine(), h("div", { role: "status" })];
  const attempt = async (/** @type {() => Promise<void>} */ work) =>
    setText(error, await work().then(() => "", refusalText));
  const key = h("input", { type: "text", required: true, autocomplete: "off", spellcheck: false });
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    attempt(async () => {
      if (!(await device.hasBackup())) throw new Error("You have no backup, so only your other devices have the keys.");
      await device.restoreBackup(key.value);
      key.value = "";
      toast("Your keys are restored.");
    });
  };
  const create = async () =>
    created.replaceChildren(
      h("p", {}, h("strong", { testid: "recovery-key" }, await device.createBackup())),
      h("small", {}, "Write it down. It is shown only once, and nobody can recover it for you."),
    );
  const replace = {
    title: "Replace your recovery key?",
    text: "The new key opens only the messages that this browser can read.",
    action: "Replace",
  };
  const onclick = () =>
    attempt(async () => ((await device.hasBackup()) ? confirmed(replace, () => attempt(create)) : create()));
  return h(
    "div",
    { class: "section" },
    h("h3", { class: "eyebrow" }, "Earlier messages"),
    h(
      "form",
      { class: "inline-form", onsubmit },
      field("Recovery key", key),
      h("button", { class: "secondary" }, "Restore"),
    ),
    error,
    button({ class: "secondary", onclick }, "Create a recovery key"),
    created,
  );
}
