// What "sent" guarantees, and which recipients the sender sees listed as unable to read a message.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Stage, clock, eventually, verify } from "./support/stage.mjs";

const isShown = (app, event, users) =>
  eventually(`${users} to be shown`, () => app.encryption.unreadableBy(event).join() === users.join());

test("a message stays in the outbox until the server has accepted or refused its keys", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const results = (status) => (route, answer) =>
    route === "POST keys/messages" ? { results: answer.results.map(({ id }) => ({ id, status })) } : undefined;
  const lies = [
    (route, answer) => (route === "POST keys/claim" ? { keys: [], unavailable: answer.keys } : undefined),
    results("unavailable"),
  ];
  stage.lie = lies[0];
  const sent = ana.say(bea, "held up");
  for (const [place, reason] of [
    "the keys of some devices are not available",
    "the server has not taken the message's keys yet",
  ].entries()) {
    stage.lie = lies[place];
    await eventually(reason, () => ana.wasTold("waiting", reason));
    assert.deepEqual(stage.direct(ana, bea).events, []);
  }
  stage.lie = results("limit_reached");
  await sent;
});

test("a member whose key queue is full is listed in `unreadableBy` until the key is accepted", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  stage.lie = (route, { results }) =>
    route === "POST keys/messages"
      ? { results: results.map(({ id }) => ({ id, status: "limit_reached" })) }
      : undefined;
  const sent = await ana.say(bea, "refused");
  await isShown(ana, sent, ["bea"]);
  stage.lie = () => undefined;
  pass(60_000);
  await ana.devices.of("bea");
  await isShown(ana, sent, []);
});

test("in a large group, a member's first device gets the key of the next message", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, group] = [await stage.app("ana"), stage.largeGroup("ana", "bea")];
  await ana.say(group, "welcome");
  const bea = await stage.app("bea");
  pass(3_000);
  const second = await ana.say(group, "second");
  await ana.close();
  assert.equal(await bea.read(second), "second");
});

test("a text that was written before the device knew of the encryption is encrypted", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea", { alwaysEncrypt: false })];
  await bea.client.stop();
  const item = await bea.client.send(bea.with(ana), "written offline");
  await bea.encryption.setEncrypted(bea.with(ana), true);
  bea.client.start();
  const sent = await bea.outcome(item);
  assert.deepEqual([sent.content, await ana.read(sent)], [undefined, "written offline"]);
});

test("a message already stored as plain text does not fail when its encrypted retry conflicts", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea", { alwaysEncrypt: false })];
  await bea.client.stop();
  await bea.client.send(bea.with(ana), "sent without an answer");
  await bea.encryption.setEncrypted(bea.with(ana), true);
  const { intercept } = stage.server;
  const conflict = { error: { code: "conflict", retryable: false } };
  stage.server.intercept = (type, ...rest) => (type === "dm:send" ? conflict : intercept(type, ...rest));
  bea.client.start();
  await eventually("the outbox to be empty", () => bea.client.outgoing(bea.with(ana)).length === 0);
});

test("a new device gets the key of the next message at once", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await ana.say(bea, "first");
  const phone = await stage.app("bea");
  pass(1);
  const second = await ana.say(bea, "second");
  await ana.close();
  assert.equal(await phone.read(second), "second");
});

test("the key of a device that has signed out is accepted, and that of a removed one is not", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await verify(bea, ana);
  await bea.close();
  pass(1_000);
  const [browser, stolen] = [await stage.app("ana"), await stage.app("ana")];
  const farewell = await browser.say(bea, "and gone");
  await browser.client.signOutAndWipe();
  await ana.devices.forget(stolen.id);
  await ana.say(bea, "with the removal");
  stage.lie = (route) => (route === "PUT keys/devices/*" ? { one_time_keys: 50 } : undefined);
  const forged = await stolen.say(bea, "of the thief");

  const back = await stage.app("bea", { profile: bea.profile });
  assert.deepEqual([await back.read(farewell), await back.read(forged)], ["and gone", "key_missing"]);
  assert.equal((await back.encryption.authorship(farewell)).isVerified, false);
  assert.deepEqual(
    [await back.devices.verification("ana"), await back.devices.withNewDevices(["ana"])],
    ["changed", ["ana"]],
  );
});

test("a member without a device is listed in `unreadableBy` until the message is sent again", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, group] = [await stage.app("ana"), stage.group("ana", "bea")];
  const first = await ana.say(group, { content: "too early", mentions: ["bea"] });
  await isShown(ana, first, ["bea"]);
  assert.deepEqual(ana.client.timeline(ana.client.conversation(group)).at(-1).unreadableBy, ["bea"]);
  const bea = await stage.app("bea");
  pass(1);
  const again = await ana.outcome(await ana.encryption.sendAgain(first));
  assert.deepEqual(
    [await bea.read(first), await bea.read(again), again.mentions],
    ["key_missing", "too early", ["bea"]],
  );
  await Promise.all([isShown(ana, first, []), isShown(ana, again, [])]);
});

test("of the expired messages that a member could not read, the newest stays as a placeholder", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, group] = [await stage.app("ana"), stage.group("ana", "bea")];
  const sent = [await ana.say(group, "first"), await ana.say(group, "second")];
  await isShown(ana, sent[1], ["bea"]);
  const chat = ana.client.conversation(group);
  chat.log.change((it) => (it.kind === "message" ? { ...it, timer: { after_s: 5, from: "reading" } } : it));
  pass(6_000);
  await ana.say(group, "stays");
  const messages = ana.client.timeline(chat).filter((it) => it.type === "message");
  const [{ seq, isDeleted, text, unreadableBy }] = messages;
  assert.deepEqual([messages.length, seq, isDeleted, text, unreadableBy], [2, sent[1].seq, true, undefined, ["bea"]]);
});

test("the sender's other device lists a recipient in `unreadableBy` until they restore the key", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, tablet, old] = [await stage.app("ana"), await stage.app("ana"), await stage.app("bea")];
  const key = await old.encryption.createBackup();
  const message = await ana.say(old, "for the old phone");
  await eventually("the entry", () => stage.backups.get("bea").entries.size === 1);
  await ana.close();
  pass(1_000);
  const phone = await stage.app("bea");
  assert.equal(await phone.read(message), "key_missing");
  await isShown(tablet, message, ["bea"]);
  await phone.encryption.restoreBackup(key);
  await isShown(tablet, message, []);
});

test("a member who joined later is not listed in `unreadableBy` after requesting the key", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, caro] = [await stage.app("ana"), await stage.app("bea"), await stage.app("caro")];
  const group = stage.group("ana", "bea");
  const before = await ana.say(group, "before Caro");
  stage.change(group, "joined", "caro");
  await caro.read(before);
  const notes = async () => JSON.stringify([...ana.profile.records].find(([key]) => key === "unreadable") ?? "");
  await eventually("the request", async () => (await notes()).includes("caro"));
  await bea.read(await ana.say(group, "with Caro"));
  assert.deepEqual(ana.encryption.unreadableBy(before), []);
});

test("the account that a member was merged into is listed in `unreadableBy`", async (t) => {
  const stage = await Stage.open(t);
  const [ana, guest, caro] = [await stage.app("ana"), await stage.app("guest"), await stage.app("caro")];
  const group = stage.server.conversations.get(stage.group("ana", "guest"));
  const [inGroup, direct] = [await ana.say(group.id, "to all"), await ana.say(guest, "to the guest")];
  const merged = { from: "guest", into: "caro", joined_seq: 1 };
  group.members = ["ana", "caro"];
  stage.server.commit(group, "guest", { kind: "joined", merged, members: [{ user_id: "caro", role: "member" }] });
  const settings = { seq: 2, continued_in: ana.with(caro).id };
  stage.server.commit(stage.direct(ana, guest), "guest", { kind: "updated", merged, settings });
  await caro.read(inGroup);
  await Promise.all([isShown(ana, inGroup, ["caro"]), isShown(ana, direct, ["caro"])]);
});

test("an undecryptable message starts no timer until the user skips it, and is not shown as read", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, broken] = [await stage.app("ana"), await stage.app("bea")];
  await broken.close();
  const lost = await ana.say(broken, "to a broken phone");
  stage.direct(ana, broken).events.at(-1).timer = { after_s: 600, from: "reading" };
  pass(1_000);
  const phone = await stage.app("bea");
  const chat = phone.with(ana);
  phone.client.show(chat);
  await eventually("the message", () => chat.log.find(lost.id));
  phone.client.markRead();
  await isShown(ana, lost, ["bea"]);
  assert.equal(chat.unread, 1);

  const later = await ana.say(phone, "to the new one");
  await eventually("the later one", async () => chat.log.find(later.id) && (await phone.read(later)) !== "key_missing");
  phone.client.markRead();
  assert.equal(chat.unread, 2);
  phone.client.reading.markAll(chat);
  const report = await eventually(
    "the report",
    () => stage.server.heardOf("conversation:keep").at(-1)?.data.unreadable,
  );
  ana.with(phone).applyKept({ version: 1, unreadable: [report] });
  ana.with(phone).applyReceipt({ user_id: "bea", delivered_seq: later.seq, read_seq: later.seq });
  const shown = ana.client.timeline(ana.with(phone)).flatMap((it) => it.progress ?? []);
  assert.deepEqual(shown, ["delivered", "read"]);
});

test("a blocked sender gets no key request, and their messages are readable after unblocking", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, omar] = [await stage.app("ana"), await stage.app("omar")];
  const group = stage.group("ana", "omar");
  ana.client.blocks.apply({ user_id: "omar", blocked: true });
  stage.isWithheld = (letter) => letter.sender_id === "omar";
  await ana.read(await omar.say(group, "during the block"));
  await eventually("the request to be held", () =>
    String(ana.profile.records.get("missing")).includes('"isHeld":true'),
  );
  pass(3 * 86_400_000);
  assert.ok(stage.letters.every((it) => it.sender_id === "omar"));
  stage.isWithheld = () => false;
  ana.client.blocks.apply({ user_id: "omar", blocked: false });
  const after = await omar.say(group, "after it");
  await eventually("Ana to read it", async () => (await ana.read(after)) === "after it");
  assert.deepEqual(omar.encryption.unreadableBy(after), []);
});
