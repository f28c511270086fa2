// Settings of this browser, as opposed to those of the user, which the server keeps.

/**
 * @typedef {object} Values
 * @property {"auto" | "light" | "dark"} theme
 * @property {"auto" | "ltr" | "rtl"} direction
 * @property {boolean} notifies
 * @property {string[]} recentEmoji
 */

const KEY = "tertulia.preferences";
const RIGHT_TO_LEFT = /^(ar|ckb|dv|fa|he|ps|sd|ug|ur|yi)\b/;

export class Preferences {
  #storage;
  /** @type {HTMLElement | null} */
  #root = null;
  /** @type {Readonly<Values>} */
  values = { theme: "auto", direction: "auto", notifies: false, recentEmoji: [] };

  constructor(/** @type {Storage} */ storage) {
    this.#storage = storage;
    try {
      this.values = { ...this.values, ...JSON.parse(storage.getItem(KEY) ?? "{}") };
    } catch {
      storage.removeItem(KEY);
    }
  }

  set(/** @type {Partial<Values>} */ change) {
    this.values = { ...this.values, ...change };
    if (this.#root) this.applyTo(this.#root);
    try {
      this.#storage.setItem(KEY, JSON.stringify(this.values));
    } catch {
      // The storage is full: the change lasts until the page is closed.
    }
  }

  /** Sets theme and direction of the page, now and at every change. */
  applyTo(/** @type {HTMLElement} */ root) {
    const { theme, direction } = this.values;
    this.#root = root;
    root.dataset.theme = theme;
    root.dir = direction !== "auto" ? direction : RIGHT_TO_LEFT.test(navigator.language) ? "rtl" : "ltr";
  }
}
