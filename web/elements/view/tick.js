// The mark that says how far one's own message has come.

import { h } from "../ui/dom.js";
import * as icons from "../ui/icons.js";

export const PROGRESS = {
  pending: "Waiting to be sent",
  sent: "Sent",
  delivered: "Delivered",
  read: "Read",
  failed: "Not sent",
};
const ICONS = {
  pending: icons.clock,
  sent: icons.check,
  delivered: icons.checks,
  read: icons.checks,
  failed: icons.warning,
};

export function tick(/** @type {keyof PROGRESS} */ state) {
  const label = { role: "img", "aria-label": PROGRESS[state], title: PROGRESS[state] };
  return h("span", { class: "tick", "data-state": state, testid: "tick", ...label }, ICONS[state]());
}
