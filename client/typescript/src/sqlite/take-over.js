// Moves a user's keys from the storage that the app used before. One transaction copies them and lists them as taken;
// only then are they removed. So a crash loses nothing, and a message that was sent or discarded does not come back.

import { StorageError } from "../errors.js";
import { cachePrefix, parsedSnapshot } from "../storage/cache.js";
import { isKeyOf, withinTime } from "../storage/store.js";
import { chunks } from "./database.js";
import { StoredLog } from "./stored-log.js";
import { openUser, setRev } from "./users.js";

/** @typedef {import("./database.js").Database} Database */
/** @typedef {import("../storage/storage.js").KeyValueStorage} KeyValueStorage */

/**
 * Rejects if the outbox cannot be moved: new messages must not overtake it.
 * @param {Database} database
 * @param {KeyValueStorage} previous
 * @param {string} userKey
 */
export async function takeOver(database, previous, userKey) {
  const taken = await database.use(takenKeys);
  const keys = (await ask(() => previous.keys())).filter((key) => isKeyOf(userKey, key) && !taken.has(key));
  if (keys.length === 0) return;
  const isCached = (/** @type {string} */ key) => key.startsWith(cachePrefix(userKey));
  const values = new Map();
  for (const key of keys) if (!isCached(key)) values.set(key, await ask(() => previous.get(key)));
  // Copying the cache may fail, because it can be fetched from the server again.
  await copyCache(database, previous, userKey, keys.filter(isCached)).catch(() => {});
  await database.transaction(async (sql) => {
    for (const [key, value] of values) {
      if (typeof value === "string") await sql.run("REPLACE INTO tertulia_value VALUES (?, ?)", key, value);
    }
    for (const some of chunks(keys, 500)) {
      await sql.run(`REPLACE INTO tertulia_taken VALUES ${some.map(() => "(?)").join()}`, ...some);
    }
  });
}

export async function removeTaken(/** @type {Database} */ database, /** @type {KeyValueStorage} */ previous) {
  const keys = [...(await database.use(takenKeys))];
  // Remove `rev` first, so that a rolled-back app never finds it without its rows.
  keys.sort((a, b) => Number(b.endsWith(".rev")) - Number(a.endsWith(".rev")));
  for (const some of chunks(keys, 200)) {
    for (const key of some) await ask(() => previous.remove(key));
    await database.transaction(async (sql) => {
      for (const key of some) await sql.run("DELETE FROM tertulia_taken WHERE key = ?", key);
    });
  }
}

/**
 * Copies the rows with their newest events, so that the first start shows them without a network.
 * @param {Database} database
 * @param {KeyValueStorage} previous
 * @param {string} userKey
 * @param {string[]} keys
 */
async function copyCache(database, previous, userKey, keys) {
  const { user, rev } = await database.use((sql) => openUser(sql, userKey));
  if (rev > 0) return;
  const revKey = `${cachePrefix(userKey)}rev`;
  const read = (/** @type {string} */ key) => ask(() => previous.get(key)).catch(() => null);
  let oldRev = keys.includes(revKey) ? Number(await read(revKey)) || 0 : 0;
  const rowKeys = keys.filter((key) => key !== revKey);
  for (const some of chunks(rowKeys, 50)) {
    /** @type {import("../model/conversation.js").ConversationSnapshot[]} */
    const snapshots = [];
    for (const key of some) {
      const snapshot = parsedSnapshot(await read(key));
      if (snapshot) snapshots.push(snapshot);
      else oldRev = 0;
    }
    await database.transaction(async (sql) => {
      for (const snapshot of snapshots) {
        const log = await StoredLog.open(sql, user, snapshot.id);
        const { events, asOf } = snapshot.parts.log;
        const lastSeq = events[events.length - 1]?.seq;
        await log.add(events.map((event, index) => ({ event, asOf: Math.max(asOf[index], lastSeq) })));
        await log.save(JSON.stringify(snapshot));
      }
    });
  }
  await database.use((sql) => setRev(sql, user, oldRev));
}

/** @returns {Promise<Set<string>>} */
async function takenKeys(/** @type {import("./database.js").Sql} */ sql) {
  return new Set((await sql.all("SELECT key FROM tertulia_taken")).map(({ key }) => key));
}

/**
 * @template T
 * @param {() => Promise<T>} operation
 */
function ask(operation) {
  return withinTime(operation).catch((cause) => Promise.reject(new StorageError("the previous storage", cause)));
}
