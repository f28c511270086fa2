// Kills a phone's app before each of its writes in turn, and starts it again.

import assert from "node:assert/strict";
import { after, test } from "node:test";

import { nodeSqlite, sqliteStorage } from "tertulia-client/sqlite";
import { PortableEncryption, setPrimitives } from "tertulia-web-encryption/portable";

import Database from "../../../../tests/sqlite/index.cjs";
import { Stage, eventually } from "../../../web-encryption/tests/support/stage.mjs";
import { nativeEngine } from "./native/engine.cjs";
import { KeyDatabase, expoPrimitives } from "./sources.mjs";

const engine = nativeEngine();
after(engine.stop);
setPrimitives(expoPrimitives);

const never = new Promise(() => {});

class Phone {
  databases = [new Database(":memory:"), new Database(":memory:")];
  secret = null;

  /** Starts the app and resolves with it. After `writes` durable writes, the app is killed just before the next one. */
  async start(stage, writes = Infinity) {
    let [isDead, kill] = [false];
    const killed = new Promise((resolve) => (kill = resolve));
    const step = async (isWrite, work) => {
      if (!isDead && isWrite && writes-- === 0) {
        isDead = true;
        for (const database of this.databases) if (database.inTransaction) database.exec("ROLLBACK");
        kill("killed");
      }
      return isDead ? never : work();
    };
    const [messages, keys] = this.databases.map((database) => {
      const driver = nodeSqlite(database);
      const isWrite = (sql) =>
        sql === "COMMIT" || (!database.inTransaction && /^(REPLACE|DELETE|INSERT|UPDATE)/.test(sql));
      const all = (sql, values) => step(false, () => driver[database.prepare(sql).reader ? "all" : "run"](sql, values));
      return { all, run: (sql, values) => step(isWrite(sql), () => driver.run(sql, values)) };
    });
    const secret = {
      get: async () => this.secret,
      set: (value) => step(true, () => void (this.secret = value)),
      remove: () => step(true, () => void (this.secret = null)),
    };
    const open = async (options) => {
      const fetch = (...request) => step(false, () => options.fetch(...request));
      const store = (await KeyDatabase.open(keys)).storeOf("ana", secret);
      return PortableEncryption.openWith(
        { ...options, fetch, storesText: true, replacesLostKeys: true },
        store,
        engine.call,
      );
    };
    const opening = stage.app("ana", { open, storage: sqliteStorage(messages), isStarted: false });
    const app = await Promise.race([opening, killed.then(() => null)]);
    void killed.then(() => app?.abandon());
    return { app, killed };
  }
}

const textsOf = (app, other) =>
  app.client
    .timeline(app.with(other))
    .flatMap((it) => (it.type === "message" && it.event ? (it.text ?? it.decryptState) : []));
const shows = (app, other, texts) =>
  eventually(`${app.user} to show ${texts}`, () => textsOf(app, other).sort().join() === [...texts].sort().join());

/** Resolves with whether the app was killed. */
async function run(t, writes) {
  const stage = await Stage.open(t);
  const [phone, bea] = [new Phone(), await stage.app("bea")];
  /** The messages that the app has accepted from the user, and must not lose. */
  const expected = [];
  const first = await phone.start(stage, writes);
  let isKilled = false;
  const story = async (ana) => {
    ana.client.start();
    ana.client.show(ana.with(bea));
    await eventually("the connection", () => isKilled || ana.client.state === "online");
    await ana.encryption.published();
    expected.push("from Bea");
    await bea.say(ana, "from Bea");
    await eventually("Bea's message", () => isKilled || textsOf(ana, bea).includes("from Bea"));
    for (const text of isKilled ? [] : ["one", "two"])
      expected.push((await ana.client.send(ana.with(bea), text)).data.content);
    await eventually("the outbox to empty", () => isKilled || ana.client.outgoing(ana.with(bea)).length === 0);
    await ana.close();
  };
  isKilled = (await Promise.race([first.killed, first.app ? story(first.app) : never])) === "killed";

  const { app: ana } = await phone.start(stage);
  if (first.app) assert.equal(ana.id, first.app.id, "it is the same device");
  ana.client.start();
  await ana.say(bea, "after the restart");
  await bea.say(ana, "and back");
  for (const [app, other] of [
    [ana, bea],
    [bea, ana],
  ]) {
    app.client.show(app.with(other));
    await shows(app, other, [...expected, "after the restart", "and back"]);
  }
  const messages = stage.direct(ana, bea).events.filter((it) => it.kind === "message");
  const uses = messages.map((it) => `${it.key_version} ${parseInt(it.nonce)}`);
  assert.equal(new Set(uses).size, uses.length, "no step of a ratchet was used twice");
  return isKilled;
}

test("no message is lost, duplicated or unreadable, whichever write the app is killed at", async (t) => {
  let writes = 0;
  for (let wasKilled = true; wasKilled; writes++) {
    wasKilled = false;
    await t.test(`after ${writes} writes`, async (t) => void (wasKilled = await run(t, writes)));
  }
  assert.ok(writes > 20, `the story had only ${writes} writes`);
});

test("a phone restored from another phone's backup becomes a new device, and keeps its messages", async (t) => {
  const stage = await Stage.open(t);
  const [phone, bea] = [new Phone(), await stage.app("bea")];
  const { app: before } = await phone.start(stage);
  before.client.start();
  await before.read(await before.say(bea, "old"));
  await before.close();

  phone.secret = null;
  const { app: ana } = await phone.start(stage);
  assert.notEqual(ana.id, before.id);
  ana.client.start();
  ana.client.show(ana.with(bea));
  assert.equal(await bea.read(await ana.say(bea, "new")), "new");
  await shows(ana, bea, ["old", "new"]);
});
