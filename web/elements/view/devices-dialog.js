// The user's other devices, each of which can be removed.

import { isolated } from "../tertulia-client/views/index.js";
import { confirmed, openDialog } from "../ui/dialog.js";
import { button, fill, h, setText } from "../ui/dom.js";
import { errorLine } from "../ui/fields.js";
import { encryptionRefusalText } from "../words/refusals.js";
import { format, t, words } from "../words/texts.js";
import { openRecoveryDialog } from "./recovery-dialog.js";

export function openDevicesDialog(/** @type {KeysView} */ keys) {
  const [list, error] = [h("div", {}, t.loading), errorLine()];
  const failed = (/** @type {unknown} */ refusal) => setText(error, encryptionRefusalText(refusal));
  const dated = (/** @type {string} */ text, /** @type {number | undefined} */ ms) =>
    ms !== undefined && h("small", { class: "excerpt" }, format(text, { date: words.format.exact(ms) }));

  async function remove(/** @type {string} */ id) {
    setText(error, "");
    const offersReplacement = await keys.removeDevice(id);
    await load();
    if (offersReplacement && dialog.open) openRecoveryDialog(keys, "removed");
  }

  function rowOf(/** @type {import("../tertulia-client/views/index.js").OtherDevice} */ device) {
    const { unnamedDevice, removeHint, removeDevice, setUpOn, seenSince } = t.encryption;
    const name = device.name || unnamedDevice;
    const onclick = () =>
      confirmed({ title: name, text: removeHint, action: removeDevice }, () => remove(device.id).catch(failed));
    return h(
      "li",
      { testid: "device" },
      h(
        "span",
        { class: "titles" },
        h("span", {}, name),
        dated(setUpOn, device.setUpAtMs),
        dated(seenSince, device.seenAtMs),
      ),
      button({ class: "link", "aria-label": `${removeDevice}: ${isolated(name)}`, onclick }, removeDevice),
    );
  }

  async function load() {
    const rows = (await keys.otherDevices()).map(rowOf);
    fill(list, rows.length > 0 ? h("ul", { class: "members" }, ...rows) : t.encryption.noOtherDevices);
  }

  const hint = h("p", {}, t.encryption.devicesHint);
  const dialog = openDialog({ title: t.encryption.devices, testid: "devices-dialog" }, hint, error, list);
  load().catch((refusal) => {
    fill(list);
    failed(refusal);
  });
}
