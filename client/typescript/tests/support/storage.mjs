import { memoryStorage } from "../../src/storage/storage.js";
import { Store } from "../../src/storage/store.js";

/** A store over these entries, which never fails. */
export function storeOf(entries = new Map()) {
  return new Store(memoryStorage(entries), (error) => {
    throw error;
  });
}

/** A browser's `localStorage`, over a `Map`. */
export const localStorageLike = (entries) => ({
  get length() {
    return entries.size;
  },
  key: (index) => [...entries.keys()][index] ?? null,
  getItem: (key) => entries.get(key) ?? null,
  setItem: (key, value) => void entries.set(key, value),
  removeItem: (key) => void entries.delete(key),
});
