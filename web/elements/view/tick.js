// The mark that says how far one's own message has come.

import { h } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { t } from "../words/texts.js";

const ICONS = {
  pending: icons.clock,
  sent: icons.check,
  delivered: icons.checks,
  read: icons.checks,
  failed: icons.warning,
};

export function tick(/** @type {keyof typeof ICONS} */ state) {
  const label = { role: "img", "aria-label": t[state], title: t[state] };
  return h("span", { class: "tick", "data-state": state, testid: "tick", ...label }, ICONS[state]());
}
