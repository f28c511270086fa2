// Times the first screen and a search on databases of several sizes. Run it with `scripts/bench sqlite`.

import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { nodeSqlite } from "../src/sqlite/index.js";
import { firstScreen, seed } from "./support/sqlite-screen.mjs";
import { Database } from "./support/sqlite.mjs";

const RUNS = 21;
const SEARCHES = 3;
const median = (times) => Number(times.sort((a, b) => a - b)[times.length >> 1].toFixed(1));

async function timed(times, work) {
  const start = performance.now();
  const result = await work();
  times.push(performance.now() - start);
  return result;
}

const folder = mkdtempSync(join(tmpdir(), "tertulia-bench-"));
try {
  const cases = [
    { messages: 100, conversations: 1 },
    { messages: 100_000, conversations: 1 },
    { messages: 10_000, conversations: 1_000 },
  ].map((size, n) => ({ size, path: join(folder, `${n}.db`), screen: [], common: [], absent: [] }));
  for (const { size, path } of cases) {
    const db = new Database(path);
    for (let n = 0; n < size.conversations; n++)
      await seed(nodeSqlite(db), size.messages / size.conversations, `C${n}`);
    db.close();
  }
  for (let run = 0; run < RUNS; run++) {
    for (const { path, screen, common, absent } of cases) {
      let db;
      const { client } = await timed(screen, () => firstScreen(nodeSqlite((db = new Database(path)))));
      await client.stop();
      if (run < SEARCHES) await timed(common, () => client.search.local("cafe"));
      if (run < SEARCHES) await timed(absent, () => client.search.local("nowhere"));
      db.close();
    }
  }
  console.table(
    cases.map(({ size, path, screen, common, absent }) => ({
      ...size,
      "file, kB": Math.round(statSync(path).size / 1000),
      "first screen, ms": median(screen),
      "common word, ms": median(common),
      "absent word, ms": median(absent),
    })),
  );
} finally {
  rmSync(folder, { recursive: true });
}
