// Safety numbers, and what devices sign about each other.

import assert from "node:assert/strict";
import { test } from "node:test";

import { commit } from "../src/crypto/franking.js";
import { Stage, approve, eventually, verify } from "./support/stage.mjs";

const verifiedOf = async (app, user) => (await app.devices.of(user)).filter((it) => it.isVerified).map((it) => it.id);
const comesTo = (app, user, state) =>
  eventually(`${user} to be ${state}`, async () => (await app.devices.verification(user)) === state);

test("the commitment is the one in the tests of the Rust crate", async () => {
  const text = (byte) => Buffer.alloc(32, byte).toString("base64").slice(0, -1);
  const part = (size_bytes, hash) => ({
    content_type: "image/png",
    size_bytes,
    sha256: text(hash),
    width: 40,
    height: 30,
  });
  const file = {
    attachment_key: "a/1",
    secret: text(8),
    name: "a.png",
    file: part(900, 9),
    thumbnail: part(90, 10),
    duration_ms: null,
  };
  const context = { conversation: "1".padStart(26, "0"), sender: "2".padStart(26, "0") };
  const nonce = await commit({ key: text(7), content: "pay me", files: [file] }, context, 5);
  assert.equal(nonce, "5.f1.M81R1w7N6J9sFpr7H5poBaiDzOhWWRRYVhIXqwSztQ0");
});

test("a new device changes a verified user until it is approved, and only verified devices get keys", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await ana.devices.setVerifiedOnly(true);
  const waiting = ana.outcome(await ana.client.send(ana.with(bea), "only for you"));
  await eventually("the reason", () => ana.wasTold("waiting", "the other user has no verified device"));
  await assert.rejects(ana.devices.verify("bea", "1".repeat(60)), { code: "mismatch" });
  await verify(ana, bea);
  assert.equal(await bea.read(await waiting), "only for you");

  const tablet = await stage.app("bea");
  await ana.devices.of("bea");
  assert.deepEqual([await ana.devices.verification("bea"), ana.wasTold("unverified", "bea")], ["changed", true]);
  assert.equal(await tablet.read(await ana.say(bea, "not for the tablet")), "key_missing");
  const early = await tablet.say(ana, "from the tablet");
  assert.deepEqual(await ana.encryption.authorship(early), { device: tablet.id, isVerified: false });

  await approve(bea, tablet);
  await comesTo(ana, "bea", "verified");
  assert.deepEqual(await ana.encryption.authorship(early), { device: tablet.id, isVerified: true });
  assert.equal(await tablet.read(await ana.say(bea, "for both")), "for both");
  await ana.devices.unverify("bea");
  assert.deepEqual([await ana.devices.verification("bea"), await verifiedOf(ana, "bea")], ["unverified", []]);
});

test("a false device that both users see is in their number, and is still not verified", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, planted] = await Promise.all(["ana", "bea", "bea"].map((user) => stage.app(user)));
  await planted.devices.approve(bea.id, await planted.devices.deviceNumber(bea.id));
  await verify(ana, bea);
  await eventually("the false device's approval to arrive", async () => (await verifiedOf(ana, "bea")).length > 0);
  assert.deepEqual(await verifiedOf(ana, "bea"), [bea.id]);
});

test("a removed device stays removed though the server lists it, and its later approvals are void", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, stolen] = await Promise.all(["ana", "bea", "bea"].map((user) => stage.app(user)));
  await approve(bea, stolen);
  await verify(ana, bea);
  await eventually("both to be verified", async () => (await verifiedOf(ana, "bea")).length === 2);
  const before = await ana.say(bea, "before");

  // The server hides the thief's second device from Bea, and only pretends to remove the first.
  const thiefs = await stage.app("bea");
  stage.lie = (route, { devices }, user) => {
    if (route === "DELETE keys/devices/*") stage.devices.get(stolen.id).isListed = true;
    if (devices && user === "bea" && isHidden) return { devices: devices.filter((it) => it.device_id !== thiefs.id) };
  };
  let isHidden = false;
  stage.isWithheld = (letter) => letter.sender_device_id === thiefs.id && letter.device_id === bea.id;
  await stolen.devices.approve(thiefs.id, await stolen.devices.deviceNumber(thiefs.id));
  await eventually("the thief's device to be verified", async () => (await verifiedOf(ana, "bea")).includes(thiefs.id));
  isHidden = true;
  await bea.devices.forget(stolen.id);

  await eventually("Ana to learn of it", async () => (await verifiedOf(ana, "bea")).join() === bea.id);
  assert.equal((await ana.devices.of("bea")).find((it) => it.id === stolen.id).state, "gone");
  const after = await ana.say(bea, "after");
  assert.notEqual(after.key_version, before.key_version);
  assert.deepEqual([await bea.read(after), await stolen.read(after)], ["after", "key_missing"]);
  assert.equal(await ana.read(await stolen.say(ana, "from the thief")), "key_missing");
});

test("a device that the server has removed is told so, and encrypts nothing", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, lost] = await Promise.all(["ana", "bea", "bea"].map((user) => stage.app(user)));
  await lost.close();
  await bea.devices.forget(lost.id);
  const found = await stage.app("bea", { profile: lost.profile, isStarted: false });
  found.client.start();
  await assert.rejects(found.say(ana, "hello"), { code: "device_removed" });
  assert.ok(found.wasTold("removed"));
});

test("a device confirms whom it added, and no event that adds anybody else", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = await Promise.all(["ana", "bea", "caro", "dan"].map((user) => stage.app(user)));
  const group = stage.server.conversations.get(stage.group("ana", "bea"));
  const { intercept } = stage.server;
  stage.server.intercept = (type, data, session) => {
    if (type !== "conversation:add") return intercept(type, data, session);
    const users = data.user_ids.includes("caro") ? ["caro", "eve"] : data.user_ids;
    const fields = {
      kind: "joined",
      temp_id: data.temp_id,
      members: users.map((user_id) => ({ user_id, role: "member" })),
    };
    return { reply: ["dm:ack", { message: stage.server.commit(group, "ana", fields, session) }] };
  };
  const conversation = await eventually("the group", () => ana.client.conversation(group.id));
  const add = async (user) => ana.outcome(await ana.client.groups.add(conversation, [user]));
  const [padded, honest] = [await add("caro"), await add("dan")];
  assert.equal((await eventually("the confirmation", () => bea.encryption.authorship(honest))).device, ana.id);
  assert.equal(await bea.encryption.authorship(padded), null);
  assert.equal(await bea.encryption.authorship({ ...honest, members: padded.members }), null);
});
