// The composer's text field. It grows with its text.

import { h } from "../ui/dom.js";
import { t } from "../words/texts.js";

export class DraftField {
  #actions;
  /** The composer's text as last seen. The field's own value has its line ends changed. */
  #text = "";
  element = h("textarea", { rows: 1, name: "message", testid: "composer" });

  /**
   * @param {ComposerView["actions"]} actions
   * @param {string | undefined} thread
   */
  constructor(actions, thread) {
    this.#actions = actions;
    this.element.placeholder = this.element.ariaLabel = thread ? t.replyInThread : t.message;
    this.element.addEventListener("input", () => {
      this.#resize();
      this.#actions.setText((this.#text = this.element.value));
      this.#actions.setCursor(this.element.selectionStart);
    });
  }

  show(/** @type {string} */ text) {
    if (text === this.#text) return;
    this.element.value = this.#text = text;
    this.#resize();
  }

  /** In place of the selection. */
  insert(/** @type {string} */ text) {
    const { element } = this;
    element.setRangeText(text, element.selectionStart, element.selectionEnd, "end");
    element.focus();
    element.dispatchEvent(new Event("input"));
  }

  #resize() {
    const { style, parentElement: line } = this.element;
    // If the line shrank while the text is measured, the messages above it would scroll away from their end.
    line?.style.setProperty("min-height", `${line.offsetHeight}px`);
    style.height = "";
    if (this.element.value && this.element.scrollHeight > 0) style.height = `${this.element.scrollHeight}px`;
    line?.style.removeProperty("min-height");
  }
}
