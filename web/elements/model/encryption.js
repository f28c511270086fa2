// End-to-end encryption, which is loaded only in a browser where the user has turned it on.

import { Encryption } from "../tertulia-encryption/index.js";
import { toast } from "../ui/announce.js";
import { t } from "../words/texts.js";

export async function openEncryption(/** @type {string} */ userId) {
  const options = { userId, deviceName: "Web browser", storesText: true, replacesLostKeys: true };
  const device = await Encryption.open({ ...options, wasm: new URL("../vendor/vodozemac.wasm", import.meta.url) });
  const waiting = new WeakSet();
  device.on("waiting", (item, reason) => {
    if (!("detail" in reason && reason.detail === "no_device") || waiting.has(item)) return;
    waiting.add(item);
    toast(t.web.waitingForKeys);
  });
  device.on("removed", () => toast(t.encryption.removed));
  return device;
}
