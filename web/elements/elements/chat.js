// <tertulia-chat>

import { provider } from "../model/provider.js";
import { TertuliaScreen } from "./screen.js";

/**
 * One conversation, with its threads and details.
 * @tagname tertulia-chat
 */
export class TertuliaChat extends TertuliaScreen {
  static observedAttributes = [...TertuliaScreen.observedAttributes, "conversation-id"];

  /**
   * The conversation or room to show. If the user goes to another, as by forwarding, the element only sends `tertulia-open`.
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
    if (this.#place.id !== this.conversationId) {
      this.#place = { id: this.conversationId };
      // A visitor's token is for one room, so ask the app for the next.
      const visited = provider.session?.account?.visits;
      if (visited && this.conversationId && visited !== this.conversationId) provider.retry();
    }
    this.showFrame({ panes: "chat" }, this.#place);
  }
}
