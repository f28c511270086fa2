// Where a device's keys are kept: IndexedDB, shared by the tabs of one origin.

/**
 * The keys of one user on one device. Values are texts, and the one key that wraps the others.
 * @typedef {object} KeyStore
 * @property {(key: string) => Promise<unknown>} get `undefined` if there is none
 * @property {(prefix: string, limit?: number) => Promise<string[]>} keys in ascending order
 * @property {(changes: Map<string, unknown>) => Promise<void>} write all or nothing, and durable once it resolves;
 *   `undefined` removes a key
 * @property {<T>(lock: string, work: () => Promise<T>) => Promise<T>} exclusive among all who have this store open
 * @property {(note: object) => void} tell the others who have it open
 * @property {(listener: (note: any) => void) => void} listen
 * @property {() => void} close
 */

const TABLE = "records";

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
function resultOf(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

/**
 * @param {string} name of the database, and the prefix of its locks
 * @returns {KeyStore}
 */
export function indexedDbStore(name) {
  if (!globalThis.indexedDB || !globalThis.navigator?.locks) {
    throw new TypeError("encryption needs IndexedDB and Web Locks, in a page that is served over HTTPS");
  }
  const channel = new BroadcastChannel(name);
  /** @type {Promise<IDBDatabase> | null} */
  let opening = null;
  let isClosed = false;

  const disconnect = () => {
    opening?.then((database) => database.close()).catch(() => {});
    opening = null;
  };
  const connect = async () => {
    const request = indexedDB.open(name, 1);
    request.onupgradeneeded = () => request.result.createObjectStore(TABLE);
    const database = await resultOf(request);
    // The site's data is being cleared. The next operation finds an empty database.
    database.onclose = database.onversionchange = disconnect;
    return database;
  };
  const table = async (/** @type {IDBTransactionMode} */ mode) => {
    if (isClosed) throw new Error("the key store is closed");
    try {
      return (await (opening ??= connect())).transaction(TABLE, mode, { durability: "strict" }).objectStore(TABLE);
    } catch (error) {
      disconnect();
      throw error;
    }
  };

  return {
    get: async (key) => resultOf((await table("readonly")).get(key)),
    keys: async (prefix, limit) => {
      const range = IDBKeyRange.bound(prefix, `${prefix}\uffff`);
      return (await resultOf((await table("readonly")).getAllKeys(range, limit))).map(String);
    },
    write: async (changes) => {
      const records = await table("readwrite");
      const { transaction } = records;
      await new Promise((resolve, reject) => {
        transaction.oncomplete = resolve;
        transaction.onabort = () => reject(transaction.error);
        try {
          for (const [key, value] of changes) value === undefined ? records.delete(key) : records.put(value, key);
        } catch (error) {
          reject(error);
          transaction.abort();
        }
      });
    },
    exclusive: async (lock, work) => navigator.locks.request(`${name}.${lock}`, work),
    tell: (note) => void (isClosed || channel.postMessage(note)),
    listen: (listener) => channel.addEventListener("message", ({ data }) => listener(data)),
    close: () => {
      isClosed = true;
      channel.close();
      disconnect();
    },
  };
}
