// Suggestions for a text field. The focus stays in the field; arrow keys move the selection, Enter chooses.

import { composes, fill, focusNear, h } from "./dom.js";

/**
 * @typedef {object} Option
 * @property {string} key keeps the selection while the list changes
 * @property {string} [group] a heading, the same for consecutive options
 * @property {import("./dom.js").Child[]} content
 * @property {() => void} choose
 */

let count = 0;

export class Listbox {
  #field;
  /** @type {Option[]} */
  #options = [];
  /** @type {HTMLElement[]} */
  #elements = [];
  #at = 0;
  /** @type {{ key: string, element: HTMLElement } | null} where the mouse's button went down */
  #pressed = null;

  /**
   * @param {HTMLInputElement | HTMLTextAreaElement} field
   * @param {string} label
   */
  constructor(field, label) {
    this.#field = field;
    // A click must not take the focus from the field.
    const onmousedown = (/** @type {Event} */ event) => event.preventDefault();
    this.element = h("div", {
      class: "listbox",
      role: "listbox",
      id: `listbox-${count++}`,
      "aria-label": label,
      tabindex: -1,
      onmousedown,
    });
    field.setAttribute("aria-autocomplete", "list");
    field.setAttribute("aria-controls", this.element.id);
    if (field instanceof HTMLInputElement) field.role = "combobox";
    this.show([]);
  }

  get isEmpty() {
    return this.#options.length === 0;
  }

  show(/** @type {Option[]} */ options) {
    // The first option stays selected only by being first.
    const selected = this.#at > 0 ? this.#options[this.#at]?.key : undefined;
    this.#options = options;
    this.#elements = options.map((option, index) => this.#elementOf(option, index));
    const groups = Map.groupBy(this.#elements, (_, index) => options[index].group);
    const titled = (/** @type {[string | undefined, HTMLElement[]]} */ [title, elements]) =>
      title
        ? [
            h(
              "div",
              { role: "group", "aria-label": title },
              h("p", { class: "eyebrow", "aria-hidden": "true" }, title),
              ...elements,
            ),
          ]
        : elements;
    fill(this.element, ...[...groups].flatMap(titled)).hidden = this.isEmpty;
    if (this.#field.role) this.#field.ariaExpanded = String(!this.isEmpty);
    this.#select(
      Math.max(
        0,
        options.findIndex((option) => option.key === selected),
      ),
    );
  }

  /** Returns whether the key was for the list. */
  key(/** @type {KeyboardEvent} */ event) {
    if (this.isEmpty || composes(event) || !["ArrowDown", "ArrowUp", "Enter"].includes(event.key)) return false;
    event.preventDefault();
    if (event.key === "Enter") this.choose();
    else this.#select((this.#at + (event.key === "ArrowDown" ? 1 : this.#options.length - 1)) % this.#options.length);
    return true;
  }

  choose() {
    this.#options[this.#at]?.choose();
  }

  #elementOf(/** @type {Option} */ { key, content, choose }, /** @type {number} */ index) {
    const onmousedown = (/** @type {MouseEvent} */ event) => {
      this.#pressed = event.button === 0 ? { key, element } : null;
    };
    // Results may come while the button is down. Then no click follows, because the pressed element is gone.
    const onmouseup = () => {
      const pressed = this.#pressed;
      this.#pressed = null;
      if (pressed?.key === key && pressed.element !== element) choose();
    };
    const id = `${this.element.id}-${index}`;
    const element = h(
      "div",
      { class: "option", role: "option", id, testid: "option", onclick: choose, onmousedown, onmouseup },
      ...content,
    );
    return element;
  }

  #select(/** @type {number} */ at) {
    this.#at = at;
    this.#elements.forEach((element, index) => (element.ariaSelected = String(index === at)));
    const selected = this.#elements[at];
    if (selected) this.#field.setAttribute("aria-activedescendant", selected.id);
    else this.#field.removeAttribute("aria-activedescendant");
    if (focusNear(this.#field) === this.#field) selected?.scrollIntoView({ block: "nearest" });
  }
}
