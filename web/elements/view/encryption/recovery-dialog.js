// Creates, restores or replaces the recovery key, whichever applies.

import { isKeyKept, recoveryPage, signOutAdvice } from "../../tertulia-client/views/index.js";
import { attempt, toast } from "../../ui/announce.js";
import { openDialog } from "../../ui/dialog.js";
import { button, fill, h, redraw, setText } from "../../ui/dom.js";
import { errorLine, field } from "../../ui/fields.js";
import { choosing } from "../../ui/menu.js";
import { encryptionRefusalText } from "../../words/refusals.js";
import { format, t, words } from "../../words/texts.js";

/** @typedef {import("../../tertulia-client/views/index.js").RecoveryChoice} Choice */
/** @typedef {import("../../tertulia-client/views/index.js").RecoveryStep} Step */

const KEY_FIELD = {
  required: true,
  autocomplete: "off",
  autocapitalize: "characters",
  spellcheck: "false",
  dir: "ltr",
};
const CLASSES = { primary: "primary", danger: "primary danger", secondary: "secondary", link: "link" };

/**
 * @param {KeysView} keys
 * @param {Step} [step]
 */
export function openRecoveryDialog(keys, step = "start") {
  const [body, error] = [h("div", { class: "form", tabindex: -1 }, h("p", {}, t.loading)), errorLine()];
  const typed = h("textarea", { rows: 3, ...KEY_FIELD });
  typed.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || event.isComposing) return;
    event.preventDefault();
    typed.form?.requestSubmit();
  });
  const title = step === "removed" ? t.encryption.deviceRemoved : t.encryption.recoveryKey;
  const open = () => openDialog({ title, testid: "recovery-dialog" }, body, error);
  let dialog = open();
  let isBusy = false;

  /** The button that had the focus is gone. */
  const show = (/** @type {import("../../ui/dom.js").Child[]} */ ...content) =>
    (fill(body, ...content).querySelector("textarea") ?? body.querySelector("input") ?? body).focus();

  async function load() {
    setText(error, "");
    try {
      const [recovery, key] = [await keys.reload(), await keys.unconfirmedKey()];
      if (key && dialog.open) showKey(key);
      else showPage(recovery);
    } catch (refusal) {
      setText(error, encryptionRefusalText(refusal));
      show(button({ class: "secondary", onclick: load }, t.retry));
    }
  }

  function showPage(recovery = keys.getSnapshot().recovery) {
    const { replacement } = keys.getSnapshot();
    if (replacement) return showQuestion(replacement.atMs);
    const page = recoveryPage(recovery, step, keys.getSnapshot());
    if (!page) return dialog.close();
    const restore = page.choices.find((it) => it.action === "restore");
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (restore) choose(restore);
    };
    const buttons = page.choices.map((it) =>
      button(
        { class: CLASSES[it.kind], ...(it === restore ? { type: "submit" } : { onclick: () => choose(it) }) },
        t.encryption[it.text],
      ),
    );
    show(
      h("p", {}, page.hints.map((it) => t.encryption[it]).join(" ")),
      h("form", { class: "form", onsubmit }, page.asksForKey && field(t.encryption.recoveryKey, typed), ...buttons),
    );
  }

  function showQuestion(/** @type {number} */ atMs) {
    const answer = (/** @type {"yes" | "no"} */ wasUser) => () =>
      act(async () => {
        const key = await keys.answerReplacement(wasUser);
        if (wasUser === "no") toast(t.encryption.othersSignedOut);
        return key ? showKey(key) : showPage();
      });
    show(
      h("p", {}, format(t.encryption.wasReplaced, { date: words.format.exact(atMs) })),
      h("p", {}, t.encryption.wasReplacedHint),
      button({ class: "secondary", onclick: answer("yes") }, t.encryption.wasMe),
      button({ class: "primary danger", onclick: answer("no") }, t.encryption.wasNotMe),
    );
  }

  function showKeyCheck(/** @type {string} */ key) {
    const end = h("input", { type: "text", ...KEY_FIELD });
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (isKeyKept(key, end.value)) act(() => keys.confirmKey(key).then(() => dialog.close()));
      else setText(error, t.encryption.wrong_recovery_key);
    };
    const done = button({ class: "primary", type: "submit" }, t.encryption.confirmKey);
    const back = button({ class: "secondary", onclick: () => showKey(key) }, t.encryption.back);
    show(h("form", { class: "form", onsubmit }, field(t.encryption.keyEnd, end), done, back));
  }

  function showKey(/** @type {string} */ key) {
    setText(error, "");
    const save = () =>
      h("a", { href: `data:text/plain,${key}%0A`, download: `${t.encryption.recoveryKey}.txt` }).click();
    const copy = () => attempt(navigator.clipboard.writeText(key).then(() => toast(t.copied)));
    show(
      h("p", {}, t.encryption.saveKey),
      h("p", { dir: "ltr" }, h("strong", { testid: "recovery-key" }, key)),
      navigator.clipboard && button({ class: "secondary", onclick: copy }, t.copy),
      button({ class: "secondary", onclick: save }, t.encryption.saveAsFile),
      button({ class: "primary", onclick: () => showKeyCheck(key) }, t.encryption.saved),
    );
    // The key is in use by now, so the user must see it.
    if (!dialog.open) dialog = open();
  }

  const choose = (/** @type {Choice} */ { action, next, toast: done }) =>
    act(async () => {
      const key = action && (await keys.run(action, typed.value, { keepsKey: true }));
      if (key) return showKey(key);
      step = next ?? step;
      if (next) showPage();
      else dialog.close();
      if (done) toast(t.encryption[done]);
    });

  async function act(/** @type {() => Promise<unknown>} */ work) {
    if (isBusy) return;
    isBusy = true;
    setText(error, "");
    try {
      await work();
    } catch (refusal) {
      setText(error, encryptionRefusalText(refusal));
      // The state may have changed.
      showPage();
    } finally {
      isBusy = false;
    }
  }

  load();
}

/**
 * What a user must know before signing out, for the dialog that confirms it.
 * @param {KeysView} keys
 */
export function beforeSignOut(keys) {
  const element = h("div", { class: "form" });
  const render = () => {
    const state = keys.getSnapshot();
    const { hint, button: offer } = signOutAdvice(state.recovery, state) ?? {};
    const onclick = choosing(() => openRecoveryDialog(keys, offer?.step));
    redraw(element, [hint, offer?.text], () => [
      hint && h("p", {}, t.encryption[hint]),
      offer && button({ class: "secondary", onclick }, t.encryption[offer.text]),
    ]);
  };
  render();
  Promise.allSettled([keys.reload(), keys.finishBackup()]).then(keys.subscribe(render));
  return element;
}
