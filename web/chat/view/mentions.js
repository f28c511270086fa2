// Suggests a group's members after an `@`, and finds whom a text mentions.

import { isNamed, matches } from "../model/people.js";
import { may } from "../model/rights.js";
import { mentionsIn } from "../tertulia-client/index.js";
import { avatar } from "../ui/avatar.js";
import { h } from "../ui/dom.js";
import { Listbox } from "../ui/listbox.js";
import { nameOf } from "../words/names.js";

const SUGGESTIONS_MAX = 6;

export class Mentions {
  #client;
  #conversation;
  #field;
  #list;

  /**
   * @param {Client} client
   * @param {Conversation} conversation
   * @param {import("./draft-field.js").DraftField} field
   */
  constructor(client, conversation, field) {
    this.#client = client;
    this.#conversation = conversation;
    this.#field = field;
    this.#list = new Listbox(field.element, "People to mention");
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
    const mentions = mentionsIn(text, this.#conversation.members, (id) => nameOf(this.#client, id));
    const all = may(this.#conversation, "who_mentions_all") && /(^|\s)@all(?![\p{L}\p{N}_-])/u.test(text);
    return { mentions: mentions.length > 0 ? mentions : undefined, mentions_all: all || undefined };
  }

  #suggest() {
    const { value, selectionStart } = this.#field.element;
    const typed = /(?:^|\s)@([\p{L}\p{M}\p{N}_-]{0,30})$/u.exec(value.slice(0, selectionStart))?.[1];
    if (typed === undefined) return this.close();
    const others = [...(this.#conversation.members?.keys() ?? [])].filter((id) => id !== this.#client.userId);
    const people = others.map((id) => ({ id, name: nameOf(this.#client, id) }));
    if (may(this.#conversation, "who_mentions_all")) people.push({ id: "", name: "all" });
    const options = people
      .filter(({ name }) => matches(name, typed))
      .sort((a, b) => Number(isNamed(b, typed)) - Number(isNamed(a, typed)))
      .slice(0, SUGGESTIONS_MAX)
      .map(({ id, name }) => ({
        key: id,
        content: [
          avatar(id, name),
          h("span", { class: "titles" }, h("span", {}, name)),
          !id && h("small", {}, "Notifies everybody"),
        ],
        choose: () => this.#field.insert(`${name} `, typed.length),
      }));
    this.#list.show(options);
  }
}
