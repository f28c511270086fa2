// The card that the app supplies for the first link of a draft. Sending does not wait for it.

import { hostOf, linksOf, parse } from "../tertulia-client/text/index.js";
import { h, iconButton, redraw } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { contentRules, format, t } from "../words/texts.js";

/** An address that is still being typed is not looked up. */
const DELAY_MS = 500;

export class LinkDraft {
  #options;
  /** @type {string | undefined} */
  #url;
  #timer = 0;
  /** @type {(import("../options.js").LinkPreview & { url: string }) | undefined} */
  link;
  element = h("div", { class: "about", testid: "link-draft", hidden: true });

  constructor(/** @type {App["options"]} */ options) {
    this.#options = options;
  }

  update(/** @type {string} */ text) {
    const url = this.#options.linkPreview && linksOf(parse(text, contentRules)).find((it) => /^https?:/i.test(it));
    if (url === this.#url) return;
    this.#url = url;
    this.#show(undefined);
    clearTimeout(this.#timer);
    if (url) this.#timer = setTimeout(() => this.#lookUp(url).catch(console.warn), DELAY_MS);
  }

  async #lookUp(/** @type {string} */ url) {
    const card = await this.#options.linkPreview?.(url);
    if (card?.title && url === this.#url) this.#show({ ...card, url });
  }

  #show(/** @type {LinkDraft["link"]} */ link) {
    this.link = link;
    redraw(this.element, link?.url, () =>
      link
        ? [
            h(
              "span",
              { class: "titles" },
              h("strong", { class: "accent" }, link.title),
              h("span", {}, hostOf(link.url)),
            ),
            iconButton(format(t.remove, { name: t.link }), icons.close, { onclick: () => this.#show(undefined) }),
          ]
        : [],
    );
  }
}
