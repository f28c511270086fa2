// The browser's storage, or memory where the browser denies it, as in a third-party frame.

/** Like a real `Storage`, it has its entries as its own properties. */
class MemoryStorage {
  get length() {
    return Object.keys(this).length;
  }
  key(/** @type {number} */ index) {
    return Object.keys(this)[index] ?? null;
  }
  getItem(/** @type {string} */ key) {
    return Reflect.get(this, key) ?? null;
  }
  setItem(/** @type {string} */ key, /** @type {string} */ value) {
    Reflect.set(this, key, value);
  }
  removeItem(/** @type {string} */ key) {
    Reflect.deleteProperty(this, key);
  }
}

function storageOf(/** @type {"localStorage" | "sessionStorage"} */ name) {
  try {
    if (window[name]) return window[name];
  } catch {
    // Access is denied, or this is a server.
  }
  return /** @type {Storage} */ (new MemoryStorage());
}

export const browserStorage = storageOf("localStorage");
export const tabStorage = storageOf("sessionStorage");
export const isPersistent = !(browserStorage instanceof MemoryStorage);
