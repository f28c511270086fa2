// <tertulia-conversation-list>

import { TertuliaScreen } from "./screen.js";

/**
 * The list of conversations, with the search. It sends `tertulia-open` when the user picks one.
 * @tagname tertulia-conversation-list
 */
export class TertuliaConversationList extends TertuliaScreen {
  static observedAttributes = [...TertuliaScreen.observedAttributes, "type", "archived", "conversation-id"];

  /**
   * Only conversations of this `type`.
   * @attr type
   * @type {string | undefined}
   */
  type;
  /**
   * Shows the archive.
   * @attr archived
   * @type {boolean | undefined}
   */
  archived;
  /**
   * The highlighted row. It follows the user.
   * @attr conversation-id
   * @type {string | undefined}
   */
  conversationId;

  /** @protected */
  navigate(/** @type {import("../options.js").ChatPlace} */ place) {
    if (!super.navigate(place)) return false;
    this.conversationId = place.id;
    return true;
  }

  /** @protected */
  render() {
    this.showFrame(
      { panes: "list", type: this.type ?? undefined, archived: Boolean(this.archived) },
      { id: this.conversationId },
    );
  }
}
