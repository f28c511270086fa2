// Suggests a group's members after an `@`, and finds whom a text mentions.

import { infoOf } from "../model/rights.js";
import { findMentions, suggestMentions, typedMention } from "../tertulia-client/text/index.js";
import { avatar } from "../ui/avatar.js";
import { h } from "../ui/dom.js";
import { Listbox } from "../ui/listbox.js";
import { nameOf, pictureOf } from "../words/names.js";
import { contentRules, t } from "../words/texts.js";

export class Mentions {
  #client;
  #conversation;
  #field;
  #list;
  /** @type {Set<string>} of members with the same name, these are meant */
  #picked = new Set();

  /**
   * @param {Client} client
   * @param {Conversation} conversation
   * @param {import("./draft-field.js").DraftField} field
   */
  constructor(client, conversation, field) {
    this.#client = client;
    this.#conversation = conversation;
    this.#field = field;
    this.#list = new Listbox(field.element, t.web.people);
    this.element = this.#list.element;
    field.element.addEventListener("input", () => this.#suggest());
    for (const name of ["blur", "click"]) field.element.addEventListener(name, () => this.close());
  }

  close() {
    this.#list.show([]);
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

  /** The fields of a message that say whom it mentions. */
  in(/** @type {string} */ text) {
    const options = { picked: [...this.#picked], sender: this.#client.userId, markup: contentRules.markup };
    return { mentions: undefined, mentions_all: undefined, ...findMentions(text, this.#people(), options) };
  }

  /** @returns {import("../tertulia-client/text/index.js").Mentionable[]} */
  #people() {
    const ids = [...(this.#conversation.members?.keys() ?? [])];
    const all =
      this.#conversation.isGroup && infoOf(this.#client, this.#conversation).may.mentionAll
        ? [{ userId: null, name: "all" }]
        : [];
    return [...ids.map((userId) => ({ userId, name: nameOf(this.#client, userId) })), ...all];
  }

  #suggest() {
    const { value, selectionStart } = this.#field.element;
    if (value.length <= 1) this.#picked.clear();
    const typed = typedMention(value, selectionStart);
    if (typed === undefined) return this.close();
    const others = this.#people().filter(({ userId }) => userId !== this.#client.userId);
    const options = suggestMentions(others, typed).map(({ userId, name }) => ({
      key: userId ?? "",
      content: [
        avatar(userId ?? "", name, userId ? pictureOf(this.#client, userId) : ""),
        h("span", { class: "titles" }, h("span", {}, name)),
        !userId && h("small", {}, t.everybody),
      ],
      choose: () => {
        if (userId) this.#picked.add(userId);
        this.#field.insert(`${name} `, typed.length);
      },
    }));
    this.#list.show(options);
  }
}
