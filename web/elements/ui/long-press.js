// The ways to ask for an element's menu without a button: a long press, and the keyboard's menu key.

const PRESS_MS = 450;

/**
 * @param {HTMLElement} element
 * @param {() => void} open
 */
export function onLongPress(element, open) {
  /** @type {number | undefined} */
  let timer;
  let hasOpened = false;
  const opened = () => {
    hasOpened = true;
    open();
  };
  element.addEventListener("pointerdown", (event) => {
    hasOpened = false;
    clearTimeout(timer);
    if (event.pointerType !== "mouse" && event.isPrimary) timer = setTimeout(opened, PRESS_MS);
  });
  // Scrolling cancels the pointer.
  for (const name of ["pointerup", "pointercancel"]) element.addEventListener(name, () => clearTimeout(timer));
  // Lifting the finger must not click what has appeared under it.
  element.addEventListener("touchend", (event) => hasOpened && event.cancelable && event.preventDefault());
  // A mouse keeps the browser's own menu, which copies text and links.
  element.addEventListener("contextmenu", (event) => event.pointerType === "touch" && event.preventDefault());
  element.addEventListener("keydown", (event) => {
    if (event.key !== "ContextMenu" && !(event.key === "F10" && event.shiftKey)) return;
    event.preventDefault();
    open();
  });
}
