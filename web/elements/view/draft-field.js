// The composer's text field. It grows with its text, and keeps that text as the draft.

import { h } from "../ui/dom.js";
import { t } from "../words/texts.js";

const SAVE_MS = 800;

export class DraftField {
  #drafts;
  #conversation;
  #thread;
  #end = new AbortController();
  /** The draft as it was last loaded or saved. While the field still has it, another device's draft may replace it. */
  #saved = "";
  /** The field shows a message that is being edited, and not the draft. */
  #isBorrowed = false;
  /** @type {number | undefined} */
  #timer;
  element = h("textarea", { rows: 1, name: "message", testid: "composer" });

  /**
   * @param {App["drafts"]} drafts
   * @param {Conversation} conversation
   * @param {string | undefined} thread
   */
  constructor(drafts, conversation, thread) {
    this.#drafts = drafts;
    this.#conversation = conversation;
    this.#thread = thread;
    this.element.placeholder = this.element.ariaLabel = thread ? t.replyInThread : t.message;
    this.element.addEventListener("input", () => {
      this.#resize();
      this.#timer ??= setTimeout(() => this.#save(), SAVE_MS);
    });
    addEventListener("pagehide", () => this.#save(), { capture: true, signal: this.#end.signal });
  }

  get text() {
    return this.element.value.trim();
  }

  render() {
    const draft = this.#drafts.get(this.#conversation, this.#thread);
    if (!this.#isBorrowed && draft !== this.#saved && this.element.value === this.#saved)
      this.#show((this.#saved = draft));
  }

  /** Shows another text in place of the draft; with `null`, the draft again. */
  borrow(/** @type {string | null} */ text) {
    if (text === null && !this.#isBorrowed) return;
    this.#save();
    this.#isBorrowed = text !== null;
    this.#show(text ?? this.#saved);
  }

  /**
   * In place of the selection, and of `before` characters ahead of it.
   * @param {string} text
   * @param {number} [before]
   */
  insert(text, before = 0) {
    const { element } = this;
    element.setRangeText(text, element.selectionStart - before, element.selectionEnd, "end");
    element.focus();
    element.dispatchEvent(new Event("input"));
  }

  clear() {
    this.#show("");
    this.#save();
  }

  close() {
    this.#save();
    this.#end.abort();
  }

  #save() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#isBorrowed || this.element.value === this.#saved) return;
    this.#drafts.set(this.#conversation, this.#thread, (this.#saved = this.element.value));
  }

  #show(/** @type {string} */ text) {
    this.element.value = text;
    this.#resize();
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
