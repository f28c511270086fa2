// The keyboard: arrow keys in lists, and a focus that is never lost.

import { focusNear } from "./dom.js";
import { isInUse } from "./layers.js";

/**
 * Moves the focus among `elements` by arrow keys, Home and End. Returns the element that has it now, if it has moved.
 * @param {KeyboardEvent} event
 * @param {HTMLElement[]} elements
 * @param {{ columns?: number, wraps?: boolean }} [layout]
 */
export function moveFocus(event, elements, { columns = 1, wraps = false } = {}) {
  const at = elements.indexOf(/** @type {HTMLElement} */ (event.target));
  const forward = elements[0]?.matches(":dir(rtl)") ? -1 : 1;
  /** @type {Record<string, number>} */
  const targets = {
    ArrowDown: at + columns,
    ArrowUp: at - columns,
    ArrowRight: at + forward,
    ArrowLeft: at - forward,
    Home: 0,
    End: elements.length - 1,
  };
  if (at < 0 || event.altKey || !(event.key in targets)) return undefined;
  event.preventDefault();
  const next = wraps ? elements.at(targets[event.key] % elements.length) : elements[targets[event.key]];
  next?.focus();
  return next;
}

/**
 * When the focused element is removed, hidden or moved, browsers put the focus nowhere. This gives it back to that
 * element, or else to what `fallback` finds. It never takes the focus from the rest of the page.
 * @param {HTMLElement} layer
 * @param {() => HTMLElement | null | undefined} fallback
 * @param {AbortSignal} signal
 */
export function guardFocus(layer, fallback, signal) {
  /** @type {HTMLElement | null} */
  let last = null;
  const restore = () => {
    if (!last || !isInUse(layer)) return;
    if (document.activeElement !== document.body && (focusNear(layer) ?? document.activeElement)?.checkVisibility())
      return;
    (last.checkVisibility() ? last : fallback())?.focus({ preventScroll: true });
  };
  const options = { capture: true, signal };
  layer.addEventListener("focusin", (event) => (last = /** @type {HTMLElement} */ (event.target)), options);
  // Where the element is still there a moment later, the user has taken the focus away.
  const forget = () => document.activeElement === document.body && last?.checkVisibility() && (last = null);
  layer.addEventListener("focusout", () => setTimeout(forget), options);

  // Not at once: while the focus moves from one element to the next, it is nowhere.
  const changes = new MutationObserver(() => setTimeout(restore));
  changes.observe(layer, { subtree: true, childList: true, attributeFilter: ["hidden", "class", "open"] });
  signal.addEventListener("abort", () => changes.disconnect());
}
