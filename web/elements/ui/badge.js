// A count of unread messages, for the badge and the launcher.

import { badgeText } from "../words/summaries.js";
import { format, t } from "../words/texts.js";
import { h } from "./dom.js";

export function unreadBadge(/** @type {number} */ count) {
  const label = { role: "img", "aria-label": format(t.unread, { count }) };
  return count > 0 && h("span", { class: "badge", part: "badge", testid: "badge", ...label }, badgeText(count));
}
