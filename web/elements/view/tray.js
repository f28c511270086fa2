// The files in a composer. They stay while another conversation is open, and go to the outbox with their message.

import { describeFile } from "../model/media.js";
import { fill, h, iconButton } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { isolated } from "../words/names.js";
import { refusalText } from "../words/refusals.js";
import { sizeText } from "../words/summaries.js";
import { format, t } from "../words/texts.js";

/** @typedef {{ file: File, described: Promise<NewFile> }} Attached */

/** The protocol's limit for one message. */
const FILES_MAX = 10;

export class TrayView {
  #app;
  #key;
  /** @type {Attached[] | undefined} */
  #drawn;
  #list = h("ul", { "aria-label": t.files });
  element = h("div", { class: "tray", hidden: true }, this.#list);

  /**
   * @param {App} app
   * @param {Conversation} conversation
   * @param {string} [thread]
   */
  constructor(app, conversation, thread = "") {
    this.#app = app;
    this.#key = conversation.id + thread;
  }

  get files() {
    return this.#app.trays.get(this.#key) ?? [];
  }

  set files(files) {
    if (files.length > 0) this.#app.trays.set(this.#key, files);
    else this.#app.trays.delete(this.#key);
    this.render();
  }

  /** Returns why files were left out, for people; empty if none was. */
  add(/** @type {File[]} */ files) {
    const refusals = [];
    for (const file of files) {
      const refusal = this.#refusalOf(file);
      if (refusal) refusals.push(refusal);
      else this.files = [...this.files, { file, described: describeFile(file) }];
    }
    return [...new Set(refusals)].join(" ");
  }

  render() {
    const files = this.#app.trays.get(this.#key);
    if (files === this.#drawn) return;
    this.#drawn = files;
    this.element.hidden = !files;
    fill(this.#list, ...this.files.map((it) => this.#row(it)));
  }

  #refusalOf(/** @type {File} */ { name, type, size }) {
    if (this.files.length >= FILES_MAX) return t.errors.too_many_files;
    try {
      this.#app.client.files?.check({ name, content_type: type, size });
      return size === 0 ? `${isolated(name)}: ${t.errors.empty_file}` : "";
    } catch (error) {
      return `${isolated(name)}: ${refusalText(error)}`;
    }
  }

  #row(/** @type {Attached} */ attached) {
    const { name, size, type } = attached.file;
    const src = type.startsWith("image/") ? URL.createObjectURL(attached.file) : "";
    const onload = () => URL.revokeObjectURL(src);
    const onerror = () => {
      onload();
      preview.replaceWith(icons.file());
    };
    const preview = src ? h("img", { src, alt: "", onload, onerror }) : icons.file();
    const onclick = () => (this.files = this.files.filter((it) => it !== attached));
    const note = h("small", { role: "status" }, sizeText(size));
    attached.described.catch((error) => fill(note, refusalText(error)).classList.add("refusal"));
    return h(
      "li",
      { class: "upload", testid: "upload" },
      preview,
      h("span", { class: "titles" }, h("span", {}, name), note),
      iconButton(format(t.remove, { name }), icons.close, { onclick }),
    );
  }
}
