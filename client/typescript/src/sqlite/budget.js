// Evicts the oldest events. A conversation always loses its beginning, so eviction makes no gap.

import { StoredLog } from "./stored-log.js";

/** @typedef {import("./database.js").Database} Database */

const ROWS_AT_ONCE = 200;
/** The bytes evicted per user when the disk is full. */
const ROOM_BYTES = 2_000_000;

/**
 * Resolves with the new states of the conversations that lost events.
 * @param {Database} database
 * @param {number} user
 * @param {number} maxBytes
 */
export async function evict(database, user, maxBytes) {
  /** @type {Map<string, import("./stored-log.js").LogState>} */
  const states = new Map();
  for (let isOver = true; isOver;) {
    const [used] = await database.use((sql) => sql.all("SELECT bytes FROM tertulia_user WHERE user = ?", user));
    let surplus = (used?.bytes ?? 0) - maxBytes;
    if (surplus <= 0) break;
    await database.transaction(async (sql) => {
      const oldest = await sql.all(
        `SELECT l.id, e.seq, e.bytes FROM tertulia_event e CROSS JOIN tertulia_log l ON l.log = e.log
         WHERE e.user = ? ORDER BY e.at_ms, e.seq LIMIT ${ROWS_AT_ONCE}`,
        user,
      );
      const cuts = new Map();
      for (const { id, seq, bytes } of oldest) {
        if (surplus > 0) cuts.set(id, Math.max(seq + 1, cuts.get(id) ?? 0));
        surplus -= bytes;
      }
      isOver = false;
      for (const [id, seq] of cuts) {
        const log = await StoredLog.open(sql, user, id);
        isOver ||= log.state.runs[0]?.first < seq;
        await log.cut(seq);
        await log.save();
        states.set(id, log.state);
      }
    });
  }
  return states;
}

export async function makeRoom(/** @type {Database} */ database) {
  for (const { user, bytes } of await database.use((sql) => sql.all("SELECT user, bytes FROM tertulia_user"))) {
    await evict(database, user, Math.max(0, bytes - ROOM_BYTES));
  }
}
