// <tertulia-chat>

import { TertuliaScreen } from "./screen.js";

/**
 * One conversation, with its threads and details.
 * @tagname tertulia-chat
 */
export class TertuliaChat extends TertuliaScreen {
  static observedAttributes = [...TertuliaScreen.observedAttributes, "conversation-id"];

  /**
   * The conversation to show. If the user goes to another, as by forwarding, the element only sends `tertulia-open`.
   * @attr conversation-id
   * @type {string | undefined}
   */
  conversationId;
  /** @type {import("../options.js").ChatPlace} */
  #place = {};

  /** @protected */
  navigate(/** @type {import("../options.js").ChatPlace} */ place) {
    if (!super.navigate(place)) return false;
    this.conversationId ||= place.id;
    this.#place = place;
    return true;
  }

  /** @protected */
  render() {
    if (this.#place.id !== this.conversationId) this.#place = { id: this.conversationId };
    this.showFrame({ panes: "chat" }, this.#place);
  }
}
