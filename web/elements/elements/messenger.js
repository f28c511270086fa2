// <tertulia-messenger>

import { placeOf } from "../model/place.js";
import { provider } from "../model/provider.js";
import { TertuliaScreen } from "./screen.js";

/** @typedef {import("../options.js").ChatPlace} ChatPlace */

/**
 * The whole chat: the list beside a conversation, or in a narrow box one at a time.
 * @tagname tertulia-messenger
 */
export class TertuliaMessenger extends TertuliaScreen {
  static observedAttributes = [...TertuliaScreen.observedAttributes, "type", "shortcuts"];

  /**
   * Lists, searches and browses only conversations of this `type`.
   * @attr type
   * @type {string | undefined}
   */
  type;
  /**
   * Takes Ctrl+K and Escape in the whole page. By default only while the focus is inside.
   * @attr shortcuts
   * @type {boolean | undefined}
   */
  shortcuts;
  /**
   * What is open. It follows the user.
   * @type {ChatPlace | undefined}
   */
  place;
  /** @type {{ userId: string, place?: ChatPlace } | undefined} */
  #shown;

  /**
   * Opens a conversation, or without an id the list.
   * @param {string} [conversationId]
   * @param {string} [threadId] the id of a thread's first message
   */
  open(conversationId, threadId) {
    this.place = placeOf(conversationId, threadId);
  }

  /** @protected */
  navigate(/** @type {ChatPlace} */ place) {
    if (!super.navigate(place)) return false;
    this.place = { ...place };
    delete this.place.replace;
    return true;
  }

  /** @protected */
  notified(/** @type {ChatPlace} */ place) {
    if (!super.notified(place)) this.open(place.id, place.messageId);
    return true;
  }

  /** @protected */
  render() {
    const [userId, before] = [provider.session?.client.userId, this.#shown];
    if (userId) this.#shown = { userId, place: this.place };
    // Another user starts at the list, unless the app has chosen a place for them.
    if (userId && before?.place?.id && before.userId !== userId && before.place === this.place)
      this.navigate({ replace: true });
    this.showFrame({ panes: "both", type: this.type ?? undefined, shortcuts: this.shortcuts }, this.place ?? {});
  }
}
