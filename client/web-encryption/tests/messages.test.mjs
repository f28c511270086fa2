// Who reads what, on an honest server.

import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage } from "tertulia-client";

import { Stage, clock, eventually } from "./support/stage.mjs";

const shown = (app, conversation) =>
  app.client.timeline(conversation).flatMap((it) => (it.type === "message" ? [`${it.decryptState}: ${it.text}`] : []));
const shows = (app, conversation, ...lines) =>
  eventually(`${app.user} to show ${lines}`, () => shown(app, conversation).join() === lines.join());

test("all devices of two users read messages and edits, and no text reaches the server or the cache", async (t) => {
  const stage = await Stage.open(t);
  const stored = new Map();
  const [ana, tablet] = [await stage.app("ana"), await stage.app("ana")];
  const bea = await stage.app("bea", { storage: memoryStorage(stored) });
  const item = await ana.client.send(ana.with(bea), "secret one");
  assert.deepEqual(shown(ana, ana.with(bea)), ["decrypted: secret one"]);
  const first = await ana.outcome(item);
  assert.deepEqual(shown(ana, ana.with(bea)), ["decrypted: secret one"], "it does not flicker");
  await shows(bea, bea.with(ana), "decrypted: secret one");
  await bea.say(ana, "secret two");
  await ana.client.edit(ana.with(bea), first, "secret three");
  for (const [app, other] of [
    [ana, bea],
    [tablet, bea],
    [bea, ana],
  ]) {
    await shows(app, app.with(other), "decrypted: secret three", "decrypted: secret two");
    assert.equal(app.client.preview(app.with(other)).text, "secret two");
  }
  await bea.client.stop();
  assert.ok([...stored.values()].some((text) => text.includes("ciphertext")));
  assert.doesNotMatch(
    JSON.stringify([stage.server.heard, stage.letters, [...stored], [...bea.profile.records]]),
    /secret /,
  );
});

test("a member who encrypts turns encryption on for the other, also after a reload, and then drafts and schedules are refused", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea", { alwaysEncrypt: false })];
  assert.equal((await bea.say(ana, "open")).content, "open");
  await ana.say(bea, "closed");
  await shows(bea, bea.with(ana), "not_encrypted: open", "decrypted: closed");
  await assert.rejects(bea.client.keep(bea.with(ana), { draft: "dear Ana" }), { code: "bad_request" });
  await assert.rejects(bea.client.schedule.set(bea.with(ana), "later", Date.now()), { code: "bad_request" });
  await bea.close();

  const again = await stage.app("bea", { profile: bea.profile, alwaysEncrypt: false, isStarted: false });
  assert.deepEqual([again.id, again.encryption.isEncrypted(again.with(ana))], [bea.id, true]);
  again.client.start();
  const sent = await again.say(ana, "closed too");
  assert.equal(await ana.read(sent), "closed too");
  await again.encryption.setEncrypted(again.with(ana), false);
  assert.ok(again.encryption.isEncrypted(again.with(ana)), "the setting holds");
});

test("a message waits for a device to read it, and a client without encryption does not send it", async (t) => {
  const stage = await Stage.open(t);
  const stored = new Map();
  const ana = await stage.app("ana", { storage: memoryStorage(stored) });
  const acked = ana.outcome(await ana.client.send(ana.client.direct("bea"), "secret"));
  await eventually("the reason", () => ana.wasTold("waiting", "the other user has no device with encryption keys yet"));

  const plain = await stage.server.client(t, "ana", { storage: memoryStorage(new Map(stored)) });
  plain.start();
  await eventually("it to fail", () => plain.outgoing(plain.direct("bea"))[0].state === "failed");
  assert.deepEqual(stage.server.heardOf("dm:send"), []);

  const bea = await stage.app("bea");
  assert.equal(await bea.read(await acked), "secret");
  await assert.rejects(ana.say(bea, '"'.repeat(16_000)), { code: "bad_request" });
  await assert.rejects(ana.say(bea, "half a pair: \ud83d"), { code: "bad_request" });
  assert.match((await ana.say(bea, "next")).nonce, /^1\./, "what failed used no index");
});

test("a member reads from joining to leaving, and a session ends with a device, its age or its hundredth message", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea, laptop, caro] = await Promise.all(["ana", "bea", "bea", "caro"].map((user) => stage.app(user)));
  const group = stage.group("ana", "bea");
  const before = await ana.say(group, "before");
  stage.change(group, "joined", "caro");
  const during = await ana.say(group, "during");
  assert.ok(ana.wasTold("devices", "caro"));
  stage.change(group, "left", "caro");
  const after = await ana.say(group, "after");
  const readBy = (app) => Promise.all([before, during, after].map((event) => app.read(event)));
  assert.deepEqual(await readBy(bea), ["before", "during", "after"]);
  assert.deepEqual(await readBy(caro), ["key_missing", "during", "key_missing"]);

  await laptop.devices.forget(laptop.id);
  assert.deepEqual(
    [...laptop.profile.records.keys()].filter((key) => !key.startsWith("settings/")),
    [],
  );
  pass(5 * 60_000);
  const withoutLaptop = await ana.say(group, "without the laptop");
  pass(7 * 86_400_000);
  const sessions = [];
  for (let count = 0; count < 101; count++) sessions.push((await ana.say(group, "one of many")).key_version);
  assert.deepEqual(sessions.map((id) => id === sessions[0]).lastIndexOf(true), 99);
  assert.equal(new Set([...[during, after, withoutLaptop].map((it) => it.key_version), ...sessions]).size, 5);
});

test("a lost key is requested, and in a large group a new device gets what was encrypted since it exists", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const group = stage.largeGroup("ana", "bea");
  stage.isWithheld = () => true;
  const early = await ana.say(group, "early");
  pass(1_000);
  const laptop = await stage.app("bea");
  const late = await ana.say(group, "late");
  stage.isWithheld = () => false;
  for (const app of [bea, laptop]) assert.equal(await app.read(late), "key_missing");
  await eventually("the phone to read both", async () => (await bea.read(early)) === "early");
  await eventually("the laptop to read it", async () => (await laptop.read(late)) === "late");
  assert.equal(await laptop.read(early), "key_missing");
});

test("asking again for a message without a key changes nothing", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  stage.isWithheld = () => true;
  const sent = await ana.say(bea, "withheld");
  await bea.client.stop();
  await bea.read(sent);
  const { version } = bea.client;
  assert.deepEqual([await bea.read(sent), bea.client.version], ["key_missing", version]);
});

test("a device replenishes its one-time keys, and its fallback key serves meanwhile", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const { oneTime } = stage.devices.get(bea.id);
  assert.equal(oneTime.splice(0).length, 50);
  assert.equal(await bea.read(await ana.say(bea, "by the fallback key")), "by the fallback key");
  await eventually("new keys", () => oneTime.length === 50);
});

test("files are encrypted, stay with an edit and a forward, and a changed byte is refused", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea", { alwaysEncrypt: false })];
  const caro = await stage.app("caro");
  const [bytes, small] = ["the pixels of a passport", "a few pixels"].map((text) => new TextEncoder().encode(text));
  const thumbnail = { content_type: "image/webp", bytes: small, width: 4, height: 3 };
  const photo = { name: "passport.jpg", content_type: "image/jpeg", bytes, thumbnail };
  const sent = await ana.outcome(await ana.encryption.sendFiles(ana.with(bea), [photo]));
  const edit = await ana.outcome(await ana.client.edit(ana.with(bea), sent, "mine"));
  const { text, files } = await bea.encryption.decrypt(edit);
  assert.deepEqual(
    [text, files[0].name, files[0].size_bytes, files[0].isEncrypted],
    ["mine", "passport.jpg", 24, true],
  );
  assert.deepEqual(await bea.encryption.download(sent, 0, "thumbnail"), small);

  await assert.rejects(bea.encryption.forward(bea.with(caro), sent), { code: "bad_request" });
  await bea.encryption.setEncrypted(bea.with(caro), true);
  const forwarded = await bea.outcome(await bea.encryption.forward(bea.with(caro), sent));
  assert.deepEqual(await caro.encryption.download(forwarded, 0), bytes);

  const [[key, object]] = stage.bucket;
  assert.doesNotMatch(JSON.stringify(stage.server.heard) + Buffer.from(object), /passport|pixels/);
  for (const changed of [object.with(-1, object.at(-1) ^ 1), object.subarray(0, -1)]) {
    stage.bucket.set(key, changed);
    await assert.rejects(bea.encryption.download(sent, 0), { code: "tampered" });
  }
});

test("a backup gives a new device the old messages, and a replaced one is not written to", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const hers = await ana.say(bea, "hers");
  await bea.read(hers);
  const first = await bea.encryption.createBackup();
  assert.match(first, /^([0-9A-Z]{4}-){13}[0-9A-Z]{4}$/);
  const own = await bea.say(ana, "own");
  await eventually("all to be backed up", async () => (await bea.encryption.notInBackup()) === 0);

  const laptop = await stage.app("bea", { alwaysEncrypt: false });
  const slip = (first.startsWith("A") ? "B" : "A") + first.slice(1);
  for (const wrong of [slip, "", await ana.encryption.createBackup()]) {
    await assert.rejects(laptop.encryption.restoreBackup(wrong), { code: "wrong_recovery_key" });
  }
  assert.equal(await laptop.encryption.restoreBackup(`\u200f“${first.toLowerCase().replaceAll("-", "\u2013")}”`), 2);
  assert.deepEqual([await laptop.read(hers), await laptop.read(own)], ["hers", "own"]);
  await eventually("the laptop to be done", async () => (await laptop.encryption.notInBackup()) === 0);

  // The new backup has no room, so its key must open the entries of the one that it replaced.
  const { entries } = stage.backups.get("bea");
  entries.set = () => {};
  stage.lie = (route) => (route === "POST keys/backup/entries" ? { code: "limit_reached" } : undefined);
  const second = await laptop.encryption.createBackup();
  await eventually("the backup to be full", () => laptop.wasTold("backup", "full"));
  assert.equal(await laptop.encryption.notInBackup(), 2);
  assert.equal(await (await stage.app("bea")).encryption.restoreBackup(second), 2);
  await bea.say(stage.group("bea", "ana"), "a new session");
  await eventually("the phone to notice", () => bea.wasTold("backup", "replaced"));
  assert.equal(await bea.encryption.notInBackup(), null);
});
