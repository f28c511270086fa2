// Opens what a release's TypeScript client left on a phone with today's client. The programs that use this take two arguments:
//
//   FOLDER   the unpacked typescript-sqlite.tar.zst
//   URL      a router of that release's cluster

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";

import { files } from "../../../../../client/typescript/src/files/index.js";
import { nodeFiles } from "../../../../../client/typescript/src/files/node.js";
import { Client } from "../../../../../client/typescript/src/index.js";
import { nodeSqlite, sqliteStorage } from "../../../../../client/typescript/src/sqlite/index.js";

const TIMEOUT_MS = 30_000;

export const [folder, url] = process.argv.slice(2);
/** By user name. */
export const tokens = JSON.parse(readFileSync(join(folder, "tokens.json"), "utf8"));

/** Opens the client whose files are in this subfolder, and leaves it offline. */
export async function openClient(subfolder, { userId, token, encryption }) {
  const client = await Client.open({
    ...{ url, userId, token: () => token, platform: "bot", version: "1.0", encryption },
    storage: sqliteStorage(nodeSqlite(new DatabaseSync(join(folder, subfolder, "chat.db")))),
    files: files({ store: nodeFiles(join(folder, subfolder, "chat-files")) }),
  });
  client.on("storage", assert.ifError);
  return client;
}

export async function until(failure, holds) {
  for (const deadline = Date.now() + TIMEOUT_MS; !holds(); await sleep(20)) assert.ok(Date.now() < deadline, failure);
}
