// What a client keeps when the app passes no `storage`.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Client, memoryStorage } from "../src/index.js";
import { asVisitor } from "../src/rooms/index.js";
import { ANA, BRUNO, ME } from "./support/events.mjs";
import { Server, isOnline, until } from "./support/server.mjs";
import { localStorageLike } from "./support/storage.mjs";

/** Gives this process a page's globals. With `localStorage`, that getter replaces the working one. */
async function page(t, { document = {}, localStorage } = {}) {
  const entries = new Map();
  const storage = localStorageLike(entries);
  globalThis.document = document;
  Object.defineProperty(globalThis, "localStorage", { configurable: true, get: localStorage ?? (() => storage) });
  const server = await new Server().listen();
  t.after(() => server.stop());
  const open = (user = ME, options = {}) => server.client(t, user, options);
  const unsentAfterReload = async (options) => {
    const before = await open(ME, options);
    await before.send(before.direct(ANA), "accepted");
    return (await open(ME, options)).unsent.map((it) => it.data.content);
  };
  return { server, entries, open, unsentAfterReload };
}

test("on a page, what `send` has accepted survives a reload, and only its user gets it", async (t) => {
  const { open, unsentAfterReload } = await page(t);
  assert.deepEqual(await unsentAfterReload(), ["accepted"]);
  assert.deepEqual((await open(BRUNO)).unsent, []);
});

test("two tabs send an accepted message once, store no history, and a wipe leaves nothing", async (t) => {
  const { server, entries, open, unsentAfterReload } = await page(t);
  await unsentAfterReload();
  const tabs = [await open(), await open()];
  for (const tab of tabs) tab.start();
  await Promise.all(tabs.map(isOnline));
  server.write(ANA, ME, "received");
  for (const tab of tabs) {
    tab.show(tab.direct(ANA));
    await until("both messages", () => tab.unsent.length === 0 && tab.direct(ANA).log.events.length === 2);
    assert.deepEqual(
      tab
        .direct(ANA)
        .log.events.map((it) => it.content)
        .sort(),
      ["accepted", "received"],
    );
    await tab.stop();
  }
  assert.doesNotMatch([...entries.values()].join(), /accepted|received/);
  await tabs[0].wipe();
  assert.deepEqual([...entries], []);
});

test("`memoryStorage`, a visitor and the placeholder leave nothing on the page", async (t) => {
  const { entries, open } = await page(t);
  const clients = [await open(ME, { storage: memoryStorage() }), await open(ME, asVisitor()), Client.placeholder()];
  for (const client of clients) await client.encryptLater(client.direct(ANA));
  assert.deepEqual([...entries], []);
});

test("the outbox is in memory where the page may not use `localStorage`, and where there is no page", async (t) => {
  const denied = () => {
    throw new Error("SecurityError");
  };
  for (const globals of [{ localStorage: denied }, { localStorage: () => null }, { document: null }])
    assert.deepEqual(await (await page(t, globals)).unsentAfterReload(), []);
});
