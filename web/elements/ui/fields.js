// The fields of forms, each with its label.

import { h } from "./dom.js";

/**
 * @param {string} label
 * @param {HTMLElement} control
 */
export function field(label, control) {
  return h("label", { class: "field" }, h("span", { class: "label" }, label), control);
}

/**
 * A label, and its control at the end of the line.
 * @param {string} label
 * @param {HTMLElement} control
 */
export function setting(label, control) {
  return h("label", { class: "setting" }, h("span", {}, label), control);
}

/**
 * @template {string} Value
 * @param {Partial<Record<Value, string>>} choices value → text
 * @param {Value} value
 * @param {(value: Value) => void} changed
 */
export function select(choices, value, changed) {
  const options = Object.entries(choices).map(([it, text]) =>
    h("option", { value: it, selected: it === value }, String(text)),
  );
  const element = h("select", { onchange: () => changed(/** @type {Value} */ (element.value)) }, ...options);
  return element;
}

/**
 * @param {boolean} checked
 * @param {(checked: boolean) => void} changed
 */
export function toggle(checked, changed) {
  const element = h("input", {
    type: "checkbox",
    role: "switch",
    class: "switch",
    checked,
    onchange: () => changed(element.checked),
  });
  return element;
}

export const errorLine = (/** @type {string | undefined} */ testid = undefined) =>
  h("p", { class: "form-error", role: "alert", testid });
