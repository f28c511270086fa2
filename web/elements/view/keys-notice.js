// The line above an encrypted conversation: why this browser cannot encrypt, or the offer of a recovery key.

import { infoOf } from "../model/rights.js";
import { keysView } from "../tertulia-client/views/index.js";
import { attempt } from "../ui/announce.js";
import { button, h, iconButton, redraw } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { encryptionRefusalText } from "../words/refusals.js";
import { t } from "../words/texts.js";

/**
 * A listener that opens one of the encryption's dialogs.
 * @param {KeysView} keys
 * @param {"openDevicesDialog" | "openRecoveryDialog"} name
 */
export const opening = (keys, name) => () => attempt(import("./encryption-dialog.js").then((it) => it[name](keys)));

/**
 * @param {App} app
 * @param {Conversation} conversation
 */
export function keysNotice({ client, encryption, changed }, conversation) {
  const keys = encryption && keysView(client, encryption);
  const element = h("div", { class: "keys-notice", role: "status", testid: "keys-notice", hidden: true });
  /** @type {(() => void) | undefined} */
  let unsubscribe;
  const render = () => {
    const { isEncrypted, isEncryptionRefused } = infoOf(client, conversation);
    if (!keys) return;
    // The lines for unreadable messages need it too.
    if (isEncrypted || conversation.log.events.some((it) => it.ciphertext)) unsubscribe ??= keys.subscribe(changed);
    const { refusal = null, offer = null } = isEncrypted && !isEncryptionRefused ? keys.getSnapshot() : {};
    redraw(element, [refusal, offer], () => {
      if (refusal)
        return [
          h("span", {}, encryptionRefusalText(refusal)),
          button({ class: "link", onclick: opening(keys, "openDevicesDialog") }, t.encryption.review),
        ];
      if (!offer) return [];
      return [
        h("span", {}, t.encryption[offer.hint]),
        button({ class: "link", onclick: opening(keys, "openRecoveryDialog") }, t.encryption[offer.button]),
        iconButton(t.encryption.dismiss, icons.close, { onclick: keys.dismiss }),
      ];
    });
  };
  return { element, render, close: () => unsubscribe?.() };
}
