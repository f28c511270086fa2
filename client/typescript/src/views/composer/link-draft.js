// The card that the app supplies for the first link of a draft. Sending does not wait for it.

import { linksOf, parse } from "../../text/index.js";
import { webHostOf } from "../content.js";

/** An address that is still being typed is not looked up. */
const DELAY_MS = 500;

/** @template {{ title?: string }} Card */
export class LinkDraft {
  /** @type {(Card & { url: string }) | undefined} */
  link;
  #changed;
  /** @type {string | undefined} */
  #url;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /** @param {() => void} changed is called when `link` has changed */
  constructor(changed) {
    this.#changed = changed;
  }

  /**
   * Call it with each new text of the draft, and with an empty text when the draft ends.
   * @param {string} text
   * @param {{ linkPreview?: (url: string) => Card | null | undefined | Promise<Card | null | undefined>, markup?: boolean,
   *   isEncrypted?: boolean, encryptedLinkPreviews?: boolean }} [options] where the chat `isEncrypted`, `linkPreview` is asked only
   *   with `encryptedLinkPreviews`
   */
  update(text, { linkPreview, markup, isEncrypted, encryptedLinkPreviews } = {}) {
    const mayAsk = linkPreview && (!isEncrypted || encryptedLinkPreviews);
    const url = mayAsk ? linksOf(parse(text, { markup })).find(webHostOf) : undefined;
    if (url === this.#url) return;
    this.#url = url;
    this.remove();
    if (!url || !linkPreview) return;
    const lookUp = async () => {
      const card = await linkPreview(url);
      if (!card?.title || url !== this.#url) return;
      this.link = { ...card, url };
      this.#changed();
    };
    this.#timer = setTimeout(() => lookUp().catch(console.warn), DELAY_MS);
  }

  /** Removes the card. It stays removed until the text's first link changes. */
  remove() {
    clearTimeout(this.#timer);
    if (!this.link) return;
    this.link = undefined;
    this.#changed();
  }
}
