// The file stores for Node and memory. tests/browser/files.test.mjs has the one for browsers.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import fs from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { queryObjects } from "node:v8";

import { memoryFiles } from "../src/files/index.js";
import { ANA } from "./support/events.mjs";
import { photo, read, restStage, temporaryFolder } from "./support/rest.mjs";
import { until } from "./support/server.mjs";

const path = `${temporaryFolder()}/a b%20.txt`;
writeFileSync(path, "hola");
const bytes = new TextEncoder().encode("hola");

for (const [name, store, more, contentOf] of [
  ["Node", {}, [path, pathToFileURL(path), pathToFileURL(path).href], read],
  ["memory", { ...memoryFiles(), edit: undefined }, ["data:,hola"], async (uri) => (await fetch(uri)).text()],
]) {
  test(`the file store for ${name} uploads each source type, caches downloads and can be cleared`, async (t) => {
    const { online, sent, receive } = await restStage(t);
    const client = await online({ store });
    const sources = [bytes, bytes.buffer, new Blob([bytes]), ...more];
    const item = await client.send(client.direct(ANA), { files: sources.map((source) => photo("", { source })) });
    await until("the ack", () => item.state === "sent");
    assert.deepEqual(sent(), [sources.map(() => "hola")]);
    const uri = await client.files.uri(await receive(client, "buenas"), 0);
    assert.equal(await contentOf(uri), "buenas");
    await client.files.clearCache();
    await assert.rejects(async () => contentOf(uri));
  });
}

test("a blob URL never has a type that runs scripts", async () => {
  const store = memoryFiles();
  const types = [];
  for (const type of ["image/png", "image/svg+xml", "text/html"]) {
    await store.keep("a", bytes, type);
    types.push((await fetch(await store.uri("a"))).headers.get("content-type"));
    await store.remove("a");
  }
  assert.deepEqual(types, ["image/png", "application/octet-stream", "application/octet-stream"]);
});

test("the file store for Node keeps a download's content if garbage is collected while the disk is busy", async (t) => {
  const { online, receive } = await restStage(t);
  const client = await online();
  const message = await receive(client, "buenas");
  const mkdir = t.mock.method(fs, "mkdir", async () => {
    await sleep(10);
    // This runs a full garbage collection. Finalizers run in a later task.
    queryObjects(Response);
    await sleep(10);
  });
  syncBuiltinESMExports();
  t.after(() => (mkdir.mock.restore(), syncBuiltinESMExports()));
  assert.equal(read(await client.files.uri(message, 0)), "buenas");
  assert.equal(mkdir.mock.callCount(), 1);
});
