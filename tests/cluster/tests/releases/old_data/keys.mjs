// Opens the encrypted database and the key store that a release left on Sara's phone, checks them offline, sends the outbox, and
// reads what Tomas has sent since.
//
//   keys.mjs FOLDER URL     the unpacked typescript-sqlite.tar.zst; a router of that release's cluster

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { KeyDatabase, expoPrimitives } from "../../../../../client/react/encryption/tests/sources.mjs";
import { files } from "../../../../../client/typescript/src/files/index.js";
import { nodeFiles } from "../../../../../client/typescript/src/files/node.js";
import { Client } from "../../../../../client/typescript/src/index.js";
import { nodeSqlite, sqliteStorage } from "../../../../../client/typescript/src/sqlite/index.js";
import { Encryption } from "../../../../../client/web-encryption/src/index.js";
import { setPrimitives } from "../../../../../client/web-encryption/src/portable.js";
import Database from "../../../../sqlite/index.cjs";

const { WebSocket } = createRequire(new URL("../../../../../client/typescript/package.json", import.meta.url))("ws");
const TIMEOUT_MS = 30_000;
const [SARA, DEVICE] = ["3G5YFYF8ZP1YCD8YRQJHBDN7CP", "01MB5YR1PNTG9BVXZAM5K5D632"];
const SEALED = "6F334AVH013T21JPQBK4W9T5YQ";

const [folder, url] = process.argv.slice(2);
const onPhone = (name) => join(folder, "encrypted", name);
const tokens = JSON.parse(readFileSync(join(folder, "tokens.json"), "utf8"));

async function openKeyStore() {
  const database = new Database(onPhone("chat-keys.db"));
  const driver = nodeSqlite(database);
  // expo-sqlite's `all` also takes statements that return no rows.
  const all = (sql, values) => driver[database.prepare(sql).reader ? "all" : "run"](sql, values);
  const secret = {
    get: async () => readFileSync(onPhone("secure-store.txt"), "utf8"),
    set: assert.fail,
    remove: assert.fail,
  };
  return (await KeyDatabase.open({ ...driver, all })).storeOf(SARA, secret);
}

async function until(what, holds) {
  for (const deadline = Date.now() + TIMEOUT_MS; !holds(); await sleep(20)) assert.ok(Date.now() < deadline, what);
}

setPrimitives(expoPrimitives);
const wasm = readFileSync(new URL("../../../../../web/elements/vendor/vodozemac.wasm", import.meta.url));
const encryption = await Encryption.open({ userId: SARA, storesText: true, store: await openKeyStore(), wasm });
assert.equal(encryption.deviceId, DEVICE);
const client = await Client.open({
  ...{ url, userId: SARA, token: () => tokens.sara, platform: "bot", version: "1.0", WebSocket, encryption },
  storage: sqliteStorage(nodeSqlite(new Database(onPhone("chat.db")))),
  files: files({ store: nodeFiles(onPhone("chat-files")) }),
});
client.on("storage", assert.ifError);

const conversation = client.conversation(SEALED);
await client.loadOlder(conversation);
const messages = () => client.timeline(conversation).filter((item) => item.type === "message");
assert.deepEqual(
  messages().map((item) => item.text),
  ["Sealed 1", "Sealed at the café", "Sealed file", "Unsent sealed", "Unsent sealed file"],
);
assert.equal(conversation.kept.draft, "A sealed draft");
assert.equal((await client.search.local("cafe")).hits.length, 1);

client.start();
client.show(conversation);
await until("the outbox is not sent", () => client.outgoing(conversation).length === 0);
const fromTomas = () => messages().find((item) => item.text === "Never sent, sealed");
await until("Tomas's message cannot be read", fromTomas);
const file = await client.files.uri(fromTomas().event, 0);
assert.equal(readFileSync(new URL(file), "utf8"), "Flour, eggs, milk");
await client.stop();
await encryption.close();
