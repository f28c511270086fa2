// Whether somebody is using the page: it is visible, and has had input in the last minutes.

const IDLE_AFTER_MS = 180_000;
const INPUTS = ["keydown", "pointerdown", "pointermove", "wheel", "focus"];

let lastInputMs = Date.now();

export const isIdle = () => document.hidden || Date.now() - lastInputMs >= IDLE_AFTER_MS;

/**
 * Calls `changed` now, and whenever the page becomes idle or is used again.
 * @param {(isIdle: boolean) => void} changed
 * @param {AbortSignal} signal
 */
export function watchActivity(changed, signal) {
  let [wasIdle, timer] = [/** @type {boolean | null} */ (null), 0];
  const check = () => {
    if (isIdle() !== wasIdle) changed((wasIdle = isIdle()));
    clearTimeout(timer);
    if (!wasIdle) timer = window.setTimeout(check, lastInputMs + IDLE_AFTER_MS - Date.now());
  };
  const used = () => {
    lastInputMs = Date.now();
    if (wasIdle !== false || document.hidden) check();
  };
  for (const name of INPUTS) addEventListener(name, used, { signal, capture: true, passive: true });
  document.addEventListener("visibilitychange", used, { signal });
  signal.addEventListener("abort", () => clearTimeout(timer));
  used();
}
