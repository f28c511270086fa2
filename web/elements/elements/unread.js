// <tertulia-unread>

import { unreadBadge } from "../ui/badge.js";
import { fill } from "../ui/dom.js";
import { TertuliaElement } from "./base.js";

/**
 * A badge with the number of unread messages. It is empty without any.
 * @tagname tertulia-unread
 */
export class TertuliaUnread extends TertuliaElement {
  static observedAttributes = [...TertuliaElement.observedAttributes, "conversation-id", "type"];

  /**
   * Counts only this conversation.
   * @attr conversation-id
   * @type {string | undefined}
   */
  conversationId;
  /**
   * Counts only conversations of this `type`.
   * @attr type
   * @type {string | undefined}
   */
  type;

  /** @protected */
  countedId() {
    return this.conversationId || undefined;
  }

  /** @protected */
  countedType() {
    return this.type ?? undefined;
  }

  /** @protected */
  render() {
    fill(this.root, unreadBadge(this.count));
  }
}
