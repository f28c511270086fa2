// Settings of this browser, as opposed to those of the user, which the server keeps.

import { browserStorage } from "./storage.js";

/**
 * @typedef {object} Values
 * @property {"auto" | "light" | "dark"} theme
 * @property {"auto" | "ltr" | "rtl"} direction
 * @property {boolean} notifies
 * @property {string[]} recentEmoji
 */

const KEY = "tertulia.preferences";

/** Dispatches `change`. */
class Preferences extends EventTarget {
  #storage;
  /** @type {Readonly<Values>} */
  values = { theme: "auto", direction: "auto", notifies: false, recentEmoji: [] };

  constructor(/** @type {Storage} */ storage) {
    super();
    this.#storage = storage;
    try {
      this.values = { ...this.values, ...JSON.parse(storage.getItem(KEY) ?? "{}") };
    } catch {
      storage.removeItem(KEY);
    }
  }

  set(/** @type {Partial<Values>} */ change) {
    this.values = { ...this.values, ...change };
    this.dispatchEvent(new Event("change"));
    try {
      this.#storage.setItem(KEY, JSON.stringify(this.values));
    } catch {
      // The storage is full: the change lasts until the page is closed.
    }
  }
}

export const preferences = new Preferences(browserStorage);
