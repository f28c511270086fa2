// What stands in the place of a conversation while none is open. For a new user, it offers the sample people.

import { attempt } from "../ui/announce.js";
import { button, h, setText } from "../ui/dom.js";
import { openPalette } from "./palette.js";

/** Their group says so in its `custom`, on any device. */
const isSample = (/** @type {Conversation} */ { settings, isMember }) =>
  isMember && settings.custom.sample_people === true;

export class Welcome {
  #app;
  #end;
  #title = h("h2");
  #text = h("p", { class: "quiet" });
  #meet;
  #find;
  #hasSamples = false;

  /**
   * @param {App} app
   * @param {AbortSignal} end
   */
  constructor(app, end) {
    this.#app = app;
    this.#end = end;
    this.#meet = button({ class: "primary", testid: "meet-samples", onclick: () => this.#introduce() });
    this.#find = button({ class: "link", onclick: () => openPalette(app) }, "Find somebody to write to");
    const logo = h("img", { src: "/favicon.svg", alt: "", width: 56, height: 56 });
    this.element = h("div", { class: "centred welcome" }, logo, this.#title, this.#text, this.#meet, this.#find);
  }

  /**
   * @param {Conversation[]} conversations
   * @param {boolean} isShown
   */
  render(conversations, isShown) {
    const { client, isDevelopment } = this.#app;
    const { opensDirect, createsGroups } = client.features;
    const offersSamples = isDevelopment && opensDirect && createsGroups;
    if (offersSamples) for (const it of conversations) if (it.isGroup) client.watchSettings(it);
    this.#find.hidden = !opensDirect;
    if (offersSamples && !this.#hasSamples && conversations.some(isSample)) attempt(this.#samples());
    const isNew = conversations.length === 0;
    this.element.hidden = !isShown;
    this.#meet.hidden = !offersSamples || (this.#hasSamples && !this.#meet.ariaBusy);
    setText(this.#meet, this.#meet.ariaBusy ? "They are coming…" : "Meet the sample people");
    setText(this.#title, isNew ? "Welcome to Tertulia" : "Choose a conversation");
    setText(
      this.#text,
      isNew && offersSamples
        ? "Three scripted people can show you around, in a group with pictures, code and a thread."
        : isNew && !opensDirect
          ? "Your conversations will appear here."
          : "",
    );
  }

  focusTarget() {
    return this.element.closest(".is-empty") && this.#meet.checkVisibility() ? this.#meet : null;
  }

  /** Their code is loaded only for those who want them. */
  async #samples() {
    this.#hasSamples = true;
    return (await import("../samples/people.js")).samplePeople(this.#app.client, this.#end);
  }

  #introduce() {
    if (this.#meet.ariaBusy) return;
    this.#meet.ariaBusy = "true";
    setText(this.#meet, "They are coming…");
    const introduction = this.#samples().then((people) => people.introduce((group) => this.#app.go(group)));
    introduction.catch(() => (this.#hasSamples = false));
    attempt(introduction.finally(() => (this.#meet.ariaBusy = null)));
  }
}
