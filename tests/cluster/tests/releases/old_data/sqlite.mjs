// Opens the SQLite database that a release's TypeScript client left, checks it offline, and sends its outbox.
//
//   sqlite.mjs FOLDER URL     the unpacked typescript-sqlite.tar.zst; a router of that release's cluster

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { files } from "../../../../../client/typescript/src/files/index.js";
import { nodeFiles } from "../../../../../client/typescript/src/files/node.js";
import { Client } from "../../../../../client/typescript/src/index.js";
import { nodeSqlite, sqliteStorage } from "../../../../../client/typescript/src/sqlite/index.js";
import Database from "../../../../sqlite/index.cjs";

const { WebSocket } = createRequire(new URL("../../../../../client/typescript/package.json", import.meta.url))("ws");
const TIMEOUT_MS = 30_000;
const HISTORY = Array.from({ length: 12 }, (_, at) => (at === 2 ? "See you at the café" : `History ${at + 1}`));
const UNSENT = ["Unsent 1", "Unsent 2", "Unsent file"];

const [folder, url] = process.argv.slice(2);
const tokens = JSON.parse(readFileSync(join(folder, "tokens.json"), "utf8"));
const client = await Client.open({
  ...{ url, userId: "olga", token: () => tokens.olga, platform: "bot", version: "1.0", WebSocket },
  storage: sqliteStorage(nodeSqlite(new Database(join(folder, "chat.db")))),
  files: files({ store: nodeFiles(join(folder, "chat-files")) }),
});
client.on("storage", assert.ifError);

const conversation = client.direct("pablo");
await client.loadOlder(conversation);
const texts = client.timeline(conversation).flatMap((item) => item.text ?? []);
assert.deepEqual(texts, [...HISTORY, ...UNSENT]);
assert.equal(conversation.kept.draft, "Half a sente");
const { hits } = await client.search.local("cafe");
assert.deepEqual(
  hits.map((hit) => hit.seq),
  [3],
);

client.start();
for (const deadline = Date.now() + TIMEOUT_MS; client.outgoing(conversation).length > 0; await sleep(20)) {
  assert.ok(Date.now() < deadline, `the outbox still has ${JSON.stringify(client.outgoing(conversation))}`);
}
await client.stop();

async function getAsPablo(path) {
  const headers = { authorization: `Bearer ${tokens.pablo}` };
  const response = await fetch(`${url}/v1/conversations/${conversation.id}/${path}`, { headers });
  assert.equal(response.status, 200, path);
  return response.json();
}
const { events } = await getAsPablo("messages?after_seq=0");
assert.deepEqual(
  events.map((event) => event.content),
  [...HISTORY, ...UNSENT],
);
const link = await getAsPablo("messages/15/attachments/0");
assert.equal(await (await fetch(link.url)).text(), "Flour, eggs, milk");
