// The TypeScript client's file store for browsers, on the cluster at TERTULIA_URL.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

import { launch } from "./support/chromium.mjs";

/** Runs in the page. */
async function openClient() {
  const { Client, webStorage } = await import("/src/index.js");
  const { browserFiles, files } = await import("/src/files/index.js");
  const body = JSON.stringify({ name: (localStorage.login ??= `files${Date.now()}`) });
  const headers = { "content-type": "application/json" };
  const { user, token } = await (await fetch("/v1/dev/login", { method: "POST", headers, body })).json();
  const store = browserFiles();
  const client = await Client.open({
    ...{ url: location.origin, userId: user.user_id, token: () => token, platform: "web", version: "1.0.0" },
    ...{ storage: webStorage(localStorage), files: files({ store }) },
  });
  return { client, store, notes: client.direct(client.userId) };
}

test("a file outlives reloads, in the outbox and in the cache", { timeout: 120_000 }, async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const page = await browser.newPage({ bypassCSP: true });
  await page.route("**/src/**", (route) => {
    const source = new URL(`../../client/typescript${new URL(route.request().url()).pathname}`, import.meta.url);
    return route.fulfill({ path: fileURLToPath(source) });
  });
  const reload = async () => {
    await page.goto(process.env.TERTULIA_URL);
    return page.evaluateHandle(openClient);
  };

  let app = await reload();
  await app.evaluate(({ client, notes }) => {
    const source = new File(["hola".repeat(100_000)], "a.txt");
    return client.send(notes, { files: [{ source, name: source.name, content_type: "text/plain" }] });
  });

  app = await reload();
  const counts = await app.evaluate(async ({ client, store }) => {
    client.start();
    const event = await new Promise((resolve, reject) => {
      client.on("acked", (_, event) => resolve(event));
      client.on("failed", ({ reason }) => reject(new Error(reason.message)));
    });
    const kept = await store.list();
    await client.files.clearCache();
    const left = await store.list();
    await client.files.uri(event, 0);
    await client.stop();
    return [kept.length, left.length];
  });
  assert.deepEqual(counts, [1, 0]);

  app = await reload();
  await page.context().setOffline(true);
  const text = await app.evaluate(async ({ client, notes }) =>
    (await fetch(await client.files.uri(notes.log.last, 0))).text(),
  );
  assert.ok(text === "hola".repeat(100_000));
  assert.deepEqual(await app.evaluate(({ client, store }) => client.wipe().then(store.list)), []);
});
