// Ratchets and their storage: several tabs, failed writes, old copies and cleared data.

import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage } from "tertulia-client";

import { Stage, eventually } from "./support/stage.mjs";
import { Profile } from "./support/store.mjs";

test("tabs that open and write at once are one device, and use no index twice", async (t) => {
  const [stage, profile] = [await Stage.open(t), new Profile()];
  stage.server.welcome = { encryption: "required" };
  const [bea, ...tabs] = await Promise.all([stage.app("bea"), ...[1, 2, 3].map(() => stage.app("ana", { profile }))]);
  assert.deepEqual([stage.devices.size, stage.devices.get(tabs[0].id).oneTime.length], [2, 50]);
  const texts = Array.from({ length: 9 }, (_, number) => `text ${number}`);
  await Promise.all(texts.map((text, number) => tabs[number % 3].client.send(tabs[number % 3].with(bea), text)));
  const { events } = stage.direct(tabs[0], bea);
  await eventually("all to be sent", () => events.length === 9);
  assert.equal(new Set(events.map((it) => it.key_version + parseInt(it.nonce))).size, 9);
  assert.deepEqual((await Promise.all(events.map((event) => bea.read(event)))).sort(), texts);
  const answer = await bea.say(tabs[0], "to all tabs");
  for (const tab of tabs)
    await eventually("a tab to read it", () => tab.encryption.read(answer).text === "to all tabs");
});

test("nothing is sent before its ratchet step is stored, and a retry after a reload sends the same bytes", async (t) => {
  const [stage, storage] = [await Stage.open(t), memoryStorage()];
  stage.server.welcome = { encryption: "required" };
  const [ana, bea] = [await stage.app("ana", { storage }), await stage.app("bea")];
  await ana.say(bea, "first");
  ana.profile.writeError = new Error("the disk is full");
  await ana.client.send(ana.with(bea), "second");
  await eventually("it to wait", () => ana.wasTold("waiting", "Error: the disk is full"));
  assert.equal(stage.server.heardOf("dm:send").length, 1);

  const { intercept } = stage.server;
  stage.server.intercept = (type) => (type === "dm:send" ? null : undefined);
  ana.profile.writeError = null;
  await eventually("it to be sent", () => stage.server.heardOf("dm:send").length === 2);
  await ana.close();
  stage.server.intercept = intercept;
  await stage.app("ana", { storage, profile: ana.profile });
  const second = await eventually("the retry", () => stage.direct(ana, bea).events[1]);
  const [, lost, retried] = stage.server.heardOf("dm:send");
  assert.deepEqual(retried.data, lost.data);
  assert.equal(await bea.read(second), "second");
  await eventually("the ciphertext to be dropped", () => ana.profile.records.get("sealed") === "[]");
});

test("a device message is acknowledged only after its key is stored", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await bea.devices.of("ana");
  bea.profile.writeError = new Error("the disk is full");
  const sent = await ana.say(bea, "kept at the server");
  assert.equal(await bea.read(sent), "key_missing");
  assert.equal(stage.devices.get(bea.id).queue.length, 1);
  bea.profile.writeError = null;
  assert.equal(await bea.read(sent), "kept at the server");
});

test("a profile restored from an old copy starts new sessions", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await ana.say(bea, "one");
  const profile = ana.profile.copy();
  const two = await ana.say(bea, "two");
  await bea.read(two);
  await ana.close();
  const three = await (await stage.app("ana", { profile })).say(bea, "three");
  assert.notEqual(three.key_version, two.key_version);
  assert.equal(await bea.read(three), "three");
});

test("cleared storage stops the open tab, and is a new device afterwards", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await ana.say(bea, "one");
  assert.equal(ana.profile.records.get("hidden-key").extractable, false);
  ana.profile.records.clear();
  const fresh = await stage.app("ana", { profile: ana.profile });
  assert.notEqual(fresh.id, ana.id);
  await assert.rejects(ana.say(bea, "two"), { code: "keys_lost" });
  assert.ok(ana.wasTold("removed"));
  assert.equal(await bea.read(await fresh.say(bea, "three")), "three");
});

test("an older client finds neither text nor files in the data of a stored item", async (t) => {
  const [stage, stored] = [await Stage.open(t), new Map()];
  const ana = await stage.app("ana", { storage: memoryStorage(stored), isStarted: false });
  const { key, data } = await ana.client.send(ana.client.direct("bea"), { content: "secret", files: [] });
  assert.deepEqual(JSON.parse(stored.get(key)).data, { temp_id: data.temp_id });
  const { client } = await stage.app("ana", { storage: memoryStorage(stored), isStarted: false });
  assert.deepEqual(client.outgoing(client.direct("bea"))[0].data, data);
});

test("the text of a message that is deleted or disappears is dropped from memory", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const [kept, deleted] = [await ana.say(bea, "kept"), await ana.say(bea, "deleted")];
  const timer = { after_s: 2, from: "sending" };
  const timed = await ana.say(bea, { content: "timed", timer });
  for (const app of [ana, bea]) for (const event of [kept, deleted, timed]) await app.read(event);
  stage.server.commit(stage.direct(ana, bea), "ana", {
    kind: "delete",
    message_id: deleted.id,
    message_seq: deleted.seq,
  });
  for (const { client, encryption } of [ana, bea]) {
    const { log } = client.conversation(kept.conversation_id);
    await eventually("both to go", () => [deleted, timed].every(({ id }) => log.find(id).deleted_at_ms));
    const texts = [kept, deleted, timed].map((event) => encryption.read({ ...event }).text);
    assert.deepEqual(texts, ["kept", undefined, undefined]);
  }
});

test("no tab keeps a text once the device is forgotten", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const tab = await stage.app("ana", { profile: ana.profile });
  const sent = await ana.say(bea, "secret");
  assert.deepEqual([await ana.read(sent), await tab.read(sent)], ["secret", "secret"]);
  await ana.devices.forget(ana.id);
  assert.equal(ana.encryption.read(sent).text, undefined);
  await eventually("the other tab to drop it", () => tab.encryption.read(sent).text === undefined);
});

test("a message is decrypted without a reconnect after its transaction has failed", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await bea.read(await ana.say(bea, "first"));
  bea.profile.writeError = new Error("the disk is full");
  const sent = await ana.say(bea, "second");
  await eventually("it to fail", () => bea.encryption.read(sent).state === "key_missing");
  bea.profile.writeError = null;
  await eventually("the retry", () => bea.encryption.read(sent).text === "second");
});
