// The line above an encrypted conversation: the most important thing that the user should know about keys and devices.

import { provider } from "../../model/provider.js";
import { infoOf } from "../../model/rights.js";
import { offersEncryption } from "../../model/session.js";
import { backupAdvice, isolated, keysView, newDeviceNotice } from "../../tertulia-client/views/index.js";
import { attempt } from "../../ui/announce.js";
import { button, h, iconButton, redraw } from "../../ui/dom.js";
import * as icons from "../../ui/icons.js";
import { nameOf } from "../../words/names.js";
import { encryptionRefusalText } from "../../words/refusals.js";
import { format, t, words } from "../../words/texts.js";

/** @type {WeakSet<Client>} those for which it is known whether the user has a backup */
const asked = new WeakSet();
/** @type {WeakSet<Outgoing>} messages for a user without a device */
const waiting = new WeakSet();

/**
 * A listener that opens one of the encryption's dialogs.
 * @param {KeysView} keys
 * @param {"openDevicesDialog" | "openRecoveryDialog"} name
 */
export const opening = (keys, name) => () => attempt(import("./encryption-dialog.js").then((it) => it[name](keys)));

/** A user who has a recovery key has chosen encryption before. So after a sign-in they are only asked for the key. */
function resumeEncryption(/** @type {App} */ app) {
  const { client } = app;
  if (asked.has(client) || client.state !== "online" || !offersEncryption(app) || !isSecureContext) return;
  asked.add(client);
  // Without a backup, or after a failure, the composer offers to turn it on.
  client.rest("GET", "/v1/keys/backup").then(
    () => app.signal.aborted || provider.turnOnEncryption(client.userId),
    () => {},
  );
}

/**
 * @param {App} app
 * @param {Conversation} conversation
 */
export function keysNotice(app, conversation) {
  const { client, encryption, changed } = app;
  const element = h("div", { class: "keys-notice", role: "status", testid: "keys-notice", hidden: true });
  if (!encryption)
    return { element, render: () => void (client.needsEncryption(conversation) && resumeEncryption(app)), close() {} };

  const { devices } = encryption;
  const keys = keysView(client, encryption);
  /** @type {(() => void)[] | undefined} */
  let endings;
  /** @type {ReturnType<typeof newDeviceNotice>} */
  let news = null;
  let membersRead = conversation.members;

  const loadNews = async () => {
    membersRead = conversation.members;
    const users = new Set([client.userId, conversation.peerId ?? client.userId, ...(membersRead?.keys() ?? [])]);
    news = newDeviceNotice(client.userId, await devices.withNewDevices([...users]).catch(() => []));
    changed();
  };
  const lookForDevices = () => devices.of(conversation.peerId ?? client.userId).then(loadNews, loadNews);
  const watch = () => {
    void lookForDevices();
    return [
      keys.subscribe(loadNews),
      keys.onRemoved(loadNews),
      client.on("connection", (state) => state === "online" && lookForDevices()),
      encryption.on("devices", loadNews),
      encryption.on("waiting", (item, reason) => {
        if ("detail" in reason && reason.detail === "no_device") waiting.add(item);
        changed();
      }),
    ];
  };

  /** @returns {{ text: string, label?: string, open?: () => unknown, dismiss?: () => unknown } | null} */
  const lineOf = () => {
    const { recovery, refusal, replacement, offer } = keys.getSnapshot();
    const texts = t.encryption;
    const named = (/** @type {string} */ text, /** @type {string} */ id) =>
      format(text, { name: isolated(nameOf(client, id)) });
    const review = { label: texts.review, open: opening(keys, "openDevicesDialog") };
    const recover = opening(keys, "openRecoveryDialog");
    if (refusal) return { text: encryptionRefusalText(refusal), ...review };
    if (replacement)
      return {
        text: format(texts.wasReplaced, { date: words.format.exact(replacement.atMs) }),
        ...review,
        open: recover,
      };
    if (client.outgoing(conversation).some((it) => it.state === "pending" && waiting.has(it)))
      return { text: t.web.waitingForKeys };
    const advice = backupAdvice(recovery, keys.getSnapshot());
    if (!news && advice) return { text: texts[advice.hint], label: texts[advice.button.text], open: recover };
    if (!news)
      return offer && { text: texts[offer.hint], label: texts[offer.button], open: recover, dismiss: keys.dismiss };
    const dismiss = () => attempt(devices.acknowledge(news?.userIds ?? []).then(loadNews));
    return { text: named(texts[news.hint], news.userIds[0]), dismiss, ...(news.hint === "ownNewDevice" && review) };
  };

  const render = () => {
    const { isEncrypted, isEncryptionRefused } = infoOf(client, conversation);
    // The lines for unreadable messages need it too.
    if (isEncrypted || conversation.log.events.some((it) => it.ciphertext)) endings ??= watch();
    if (endings && membersRead !== conversation.members) void loadNews();
    const line = isEncrypted && !isEncryptionRefused ? lineOf() : null;
    redraw(element, line?.text, () => [
      line && h("span", {}, line.text),
      line?.label && button({ class: "link", onclick: line.open }, line.label),
      line?.dismiss && iconButton(t.encryption.dismiss, icons.close, { onclick: line.dismiss }),
    ]);
  };
  return { element, render, close: () => endings?.forEach((end) => end()) };
}
