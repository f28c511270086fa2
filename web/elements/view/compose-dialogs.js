// The forms for a new poll and a new place.

import { POLL_LIMITS, placeMessage, pollMessage } from "../tertulia-client/views/index.js";
import { openDialog } from "../ui/dialog.js";
import { h, setText } from "../ui/dom.js";
import { errorLine, field, setting, toggle } from "../ui/fields.js";
import { refusalText } from "../words/refusals.js";
import { t, words } from "../words/texts.js";

/** Resolves once the message is in the outbox, or rejects. @typedef {(message: NewMessage) => Promise<unknown>} Send */

const LOCATING_MS = 20_000;

/** `maxlength` would cut a pasted text unseen. */
const textInput = () => h("input", { type: "text", dir: "auto", autocomplete: "off" });

/**
 * It stays open until the message is queued, so that nothing typed is lost.
 * @param {{ title: string, testid: string, submit: () => Promise<unknown> }} form
 * @param {import("../ui/dom.js").Child[]} fields
 */
function openForm({ title, testid, submit }, ...fields) {
  const [error, send] = [errorLine(), h("button", { class: "primary" }, t.send)];
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    send.disabled = true;
    try {
      await submit();
      dialog.close();
    } catch (refusal) {
      setText(error, refusalText(refusal));
      send.disabled = false;
    }
  };
  const form = h("form", { class: "form", onsubmit, oninput: () => setText(error, "") }, ...fields, error, send);
  const dialog = openDialog({ title, testid }, form);
  // A click beside it would discard what was typed.
  dialog.addEventListener("click", (event) => event.target === dialog && event.stopImmediatePropagation(), true);
  form.querySelector("input")?.focus();
  return dialog;
}

/**
 * @param {string} title
 * @param {Send} send
 */
export function openPollDialog(title, send) {
  const [question, multiple] = [textInput(), toggle(false, () => {})];
  const list = h("div", { class: "form" });
  const inputs = () => [...list.querySelectorAll("input")];
  const addOption = () => list.append(field(words.pollOption(inputs().length + 1), textInput()));
  addOption();
  addOption();
  list.oninput = () => void (inputs().at(-1)?.value && inputs().length < POLL_LIMITS.options && addOption());
  const submit = async () =>
    send(
      pollMessage({ question: question.value, options: inputs().map((it) => it.value), multiple: multiple.checked }),
    );
  const fields = [field(t.question, question), list, setting(t.multipleAnswers, multiple)];
  // Enter would send the poll after its second option.
  openForm({ title, testid: "poll-dialog", submit }, ...fields).addEventListener("keydown", (event) => {
    const all = [question, ...inputs()];
    const at = all.findIndex((it) => it === event.target);
    if (event.key !== "Enter" || event.isComposing || !all[at + 1]) return;
    event.preventDefault();
    all[at + 1].focus();
  });
}

/**
 * @param {string} title
 * @param {Send} send
 */
export function openPlaceDialog(title, send) {
  const [name, here] = [textInput(), toggle(false, () => {})];
  const submit = async () => {
    const position = here.checked ? await locate() : undefined;
    // The user may have closed it while the browser was looking.
    if (dialog.open) await send(placeMessage({ name: name.value, position }));
  };
  const dialog = openForm(
    { title, testid: "place-dialog", submit },
    field(t.placeName, name),
    isSecureContext && "geolocation" in navigator && setting(t.attachPosition, here),
  );
}

/** @returns {Promise<import("../tertulia-client/views/index.js").Position>} */
function locate() {
  return new Promise((resolve, reject) =>
    navigator.geolocation.getCurrentPosition(
      ({ coords: { latitude, longitude } }) => resolve({ latitude, longitude }),
      ({ code, message, PERMISSION_DENIED }) =>
        reject(
          Object.assign(new Error(message), { code: code === PERMISSION_DENIED ? "permission_denied" : "no_position" }),
        ),
      { enableHighAccuracy: true, timeout: LOCATING_MS },
    ),
  );
}
