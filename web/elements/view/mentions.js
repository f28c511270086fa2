// The list of members after an `@`.

import { avatar } from "../ui/avatar.js";
import { h } from "../ui/dom.js";
import { Listbox } from "../ui/listbox.js";
import { t } from "../words/texts.js";

/** @typedef {import("../tertulia-client/views/index.js").Suggestion} Suggestion */

export class Mentions {
  #composer;
  #field;
  #list;
  /** Only typing opens it. */
  #isOpen = false;
  /** @type {Suggestion[] | null} */
  #drawn = null;

  /**
   * @param {ComposerView} composer
   * @param {HTMLTextAreaElement} field
   */
  constructor(composer, field) {
    this.#composer = composer;
    this.#field = field;
    this.#list = new Listbox(field, t.web.people);
    this.element = this.#list.element;
    field.addEventListener("input", () => {
      this.#isOpen = true;
      this.render();
    });
    for (const name of ["blur", "click"]) field.addEventListener(name, () => this.close());
  }

  close() {
    this.#isOpen = false;
    this.render();
  }

  /** Returns whether the key was for the suggestions. */
  key(/** @type {KeyboardEvent} */ event) {
    if (this.#list.isEmpty || this.#list.key(event)) return event.defaultPrevented;
    if (event.key === "Tab") this.#list.choose();
    // Suggestions are for the place where the cursor was.
    else if (/^(Escape|Arrow|Home|End)/.test(event.key)) this.close();
    if (event.key === "Tab" || event.key === "Escape") event.preventDefault();
    return event.defaultPrevented;
  }

  render() {
    const suggestions = this.#isOpen ? this.#composer.getSnapshot().suggestions : null;
    if (suggestions === this.#drawn) return;
    this.#drawn = suggestions;
    this.#list.show((suggestions ?? []).map((it) => this.#option(it)));
  }

  #option(/** @type {Suggestion} */ suggestion) {
    const { userId, name, avatarUrl } = suggestion;
    const choose = () => {
      const field = this.#field;
      const after = field.value.slice(field.selectionStart).replace(/^ /, "");
      this.#composer.actions.mention(suggestion);
      field.selectionStart = field.selectionEnd = field.value.length - after.length;
      field.focus();
    };
    const content = [
      avatar(userId ?? "", name, avatarUrl),
      h("span", { class: "titles" }, h("span", {}, name)),
      !userId && h("small", {}, t.everybody),
    ];
    return { key: userId ?? "", content, choose };
  }
}
