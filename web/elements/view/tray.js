// The files in a composer: a preview, the progress of the upload, and a button that cancels or removes.

import { KeyedList, button, h, iconButton, redraw, setText } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { isolated } from "../words/names.js";
import { messageText, sizeText } from "../words/summaries.js";

/** @typedef {import("../model/uploads.js").Upload} Upload */

export class TrayView {
  #release;
  #giveBack;
  #waiting = h("small", { role: "status" });

  /**
   * @param {App["uploads"]} uploads
   * @param {Conversation} conversation
   * @param {string | undefined} thread
   * @param {(text: string) => void} giveBack takes the text of a waiting message whose file was removed
   */
  constructor(uploads, conversation, thread, giveBack) {
    this.#giveBack = giveBack;
    const list = h("ul", { "aria-label": "Attached files" });
    const rows = new KeyedList(
      list,
      (/** @type {Upload} */ it) => it.key,
      (it) => this.#row(it),
    );
    const render = () => {
      this.element.hidden = this.model.uploads.length === 0;
      rows.show(this.model.uploads);
      const { waiting } = this.model;
      const what = waiting?.text ? `“${isolated(messageText({ content: waiting.text }))}”` : "The message";
      setText(this.#waiting, waiting ? `${what} is sent when its files are uploaded.` : "");
    };
    this.element = h("div", { class: "tray" }, list, this.#waiting);
    this.model = uploads.trayOf(conversation, thread);
    this.model.changed = render;
    this.#release = () => uploads.release(conversation, thread);
    render();
  }

  close() {
    this.#release();
  }

  /** Cancels all files, and gives back the text that waited for them. */
  cancel() {
    for (const upload of this.model.uploads) this.#remove(upload);
  }

  #remove(/** @type {Upload} */ upload) {
    this.#giveBack(this.model.remove(upload)?.text ?? "");
  }

  #row(/** @type {Upload} */ upload) {
    const { name, size } = upload.file;
    const progress = h("progress", { max: 1, "aria-label": `Upload of ${name}` });
    const state = h("small");
    const onerror = (/** @type {Event} */ { target }) => /** @type {Element} */ (target).replaceWith(icons.file());
    const preview = upload.previewUrl ? h("img", { src: upload.previewUrl, alt: "", onerror }) : icons.file();
    const remove = iconButton(`Remove ${name}`, icons.close, { onclick: () => this.#remove(upload) });
    const element = h(
      "li",
      { class: "upload", testid: "upload" },
      preview,
      h("span", { class: "titles" }, h("span", {}, name), state, progress),
      remove,
    );
    const update = () => {
      const { failure, attachment } = upload;
      element.dataset.state = failure ? "failed" : attachment ? "done" : "uploading";
      progress.hidden = element.dataset.state !== "uploading";
      progress.value = upload.progress;
      const again = () => button({ class: "link", onclick: () => this.model.start(upload) }, "Try again");
      redraw(state, failure, () =>
        failure ? [h("span", { class: "form-error", role: "alert" }, failure), " ", again()] : [sizeText(size)],
      );
    };
    return { element, update };
  }
}
