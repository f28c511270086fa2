// `secure_delete` overwrites a removed row, but not a copy that SQLite left in a page when it moved the row earlier.
// Only rewriting the file clears those.

const DAY_MS = 86_400_000;
/** VACUUM copies the database in memory, and sends wait for it. */
const FILE_BYTES_MAX = 32_000_000;

/** Rewrites the file, unless it is large or was rewritten within `intervalMs`. On a full disk it does nothing. */
export function vacuum(/** @type {import("./database.js").Database} */ database, intervalMs = DAY_MS) {
  const work = database.use(async (sql) => {
    const [{ vacuumed_ms }] = await sql.all("SELECT vacuumed_ms FROM tertulia_format");
    if (Math.abs(Date.now() - vacuumed_ms) < intervalMs) return;
    await sql.run("UPDATE tertulia_format SET vacuumed_ms = ?", Date.now());
    const [{ page_count }] = await sql.all("PRAGMA page_count");
    const [{ page_size }] = await sql.all("PRAGMA page_size");
    if (page_count * page_size <= FILE_BYTES_MAX) await sql.run("VACUUM");
  });
  return work.catch(() => {});
}
