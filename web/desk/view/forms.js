// Forms that call the server: they show a failure in place, and cannot be sent twice at once.

import { openDialog } from "../../elements/ui/dialog.js";
import { button, h } from "../../elements/ui/dom.js";
import { errorLine, field } from "../../elements/ui/fields.js";
import { newTempId } from "../model/api.js";
import { failureText } from "../words/failures.js";
import { note } from "./parts.js";
import * as icons from "../../elements/ui/icons.js";

/** @typedef {import("../../elements/ui/dom.js").Child} Child */

/** In characters, of three bytes at most: within the server's limits for reasons and notes. */
const REASON_MAX = 160;

export const reasonInput = (/** @type {import("../../elements/ui/dom.js").Properties} */ properties = {}) =>
  h("input", { type: "text", required: true, pattern: ".*\\S.*", maxlength: REASON_MAX, ...properties });

/**
 * `send` gets an idempotency key, which stays the same until a field changes.
 * @param {(tempId: string) => Promise<unknown>} send
 * @param {Child[]} fields
 * @param {Child} buttons
 */
export function form(send, fields, buttons) {
  const error = errorLine();
  let tempId = newTempId();
  async function submit(/** @type {SubmitEvent} */ event) {
    event.preventDefault();
    if (element.ariaBusy) return;
    [element.ariaBusy, error.textContent] = ["true", ""];
    await send(tempId).catch((failure) => (error.textContent = failureText(failure)));
    element.ariaBusy = null;
  }
  const properties = { class: "form", autocomplete: "off", onsubmit: submit, oninput: () => (tempId = newTempId()) };
  const element = h("form", properties, ...fields, error, buttons);
  return element;
}

/**
 * Asks in a dialog, which closes once `send` has succeeded.
 * @param {{ title: string, text?: string, action: string, isGrave?: boolean }} words
 * @param {Child[]} fields
 * @param {(tempId: string) => Promise<unknown>} send
 */
export function ask({ title, text, action, isGrave }, fields, send) {
  const buttons = h(
    "div",
    { class: "buttons" },
    button({ class: "secondary", onclick: () => dialog.close() }, "Cancel"),
    h("button", { class: isGrave ? "primary danger" : "primary" }, action),
  );
  const element = form((tempId) => send(tempId).then(() => dialog.close()), fields, buttons);
  const dialog = openDialog({ title, testid: "ask" }, text && h("p", { class: "quiet" }, text), element);
  /** @type {HTMLElement | null} */ (element.querySelector("input, select"))?.focus();
}

/**
 * Stands in for what people wrote until the reader has given a reason.
 * @param {{ text: string, action: string, suggestion?: string }} words
 * @param {(reason: string) => Promise<unknown>} open
 */
export function reasonGate({ text, action, suggestion }, open) {
  const reason = reasonInput({ value: suggestion, placeholder: "For example, a ticket number" });
  const fields = [note(icons.shield, text), field("Why do you need to see this?", reason)];
  const submit = h("button", { class: "primary" }, icons.eye(), action);
  return h(
    "div",
    { class: "gate" },
    form(() => open(reason.value.trim()), fields, submit),
  );
}
