// What the pages and the service worker share. It is in IndexedDB, because apps' workers delete caches that they do not know.

/**
 * @typedef {object} Recipient The one user whose pushes this browser shows.
 * @property {string} userId
 * @property {string} scope of the worker's registration
 * @property {string} [pushKey] with which the elements have subscribed
 * @property {string} page where a click leads if no chat is open
 * @property {string} [icon]
 * @property {string[]} muted the conversations that the badge leaves out
 */

/**
 * @typedef {object} Subject A notification's `data.tertulia`.
 * @property {string} userId
 * @property {Pick<import("../tertulia-client/index.js").Event, "id" | "conversation_id" | "seq" | "sender_id" | "thread" | "thread_seq">} [message] absent in a test
 */

/** @typedef {{ recipient: Recipient, click: Subject & { atMs: number } }} Records `click` waits for a page to open its chat */

const NAME = "tertulia.notifications";

/** @type {(notification: Notification) => Subject | undefined} `undefined` for the app's own notifications */
export const subjectOf = (notification) => notification.data?.tertulia;

/**
 * Resolves with `undefined` if there is no database, or the browser denies it.
 * @template {keyof Records} Key
 * @param {Key} key
 * @returns {Promise<Records[Key] | undefined>}
 */
export const read = (key) => transact("readonly", (store) => store.get(key)).catch(() => undefined);

/** @type {<Key extends keyof Records>(key: Key, value: Records[Key] | undefined) => Promise<unknown>} */
export const write = (key, value) => transact("readwrite", (store) => store.put(value, key));

export async function clear() {
  try {
    await settled(indexedDB.deleteDatabase(NAME));
  } catch {
    // Where the browser denies the database, nothing was stored.
  }
}

/** @type {(mode: IDBTransactionMode, use: (store: IDBObjectStore) => IDBRequest) => Promise<any>} */
async function transact(mode, use) {
  const opening = indexedDB.open(NAME);
  // Reading must not create the database.
  opening.onupgradeneeded = () =>
    mode === "readonly" ? opening.transaction?.abort() : opening.result.createObjectStore(NAME);
  const database = await settled(opening);
  return settled(use(database.transaction(NAME, mode).objectStore(NAME))).finally(() => database.close());
}

/** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
const settled = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
