// What a dishonest server, or a dishonest sender, cannot make a device show or give away.

import assert from "node:assert/strict";
import { test } from "node:test";

import { newUlid } from "tertulia-client";

import { wasmEngine } from "../src/browser.js";
import { commit } from "../src/crypto/franking.js";
import { Encryption } from "../src/index.js";
import { outboundOf } from "../src/rules/outbound.js";
import { Vault } from "../src/storage/vault.js";
import { Stage, clock, eventually, wasm } from "./support/stage.mjs";
import { Profile } from "./support/store.mjs";

/** A modified client: encrypts other plaintexts with the next index of a message's session. */
async function forger(app, sent) {
  const vault = await Vault.open(app.profile.copy().tab(), app.user, wasmEngine(wasm));
  const { conversation_id, temp_id, sender_id, tag } = sent;
  return (fields, nonce = "1") =>
    vault.transact(async (tx) => {
      const { pickle } = await outboundOf(tx, sent.key_version);
      const plaintext = JSON.stringify({ conversation_id, temp_id, sender_id, device_id: tag, ...fields });
      return {
        ...sent,
        nonce,
        ciphertext: (await tx.vodozemac.call("encryptMegolm", { pickle, plaintext })).ciphertext,
      };
    });
}

test("a message that is moved, replayed, changed or given another sender is not shown", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const [sent, other, unread] = [
    await ana.say(bea, "pay"),
    await ana.say(bea, "do not pay"),
    await ana.say(bea, "unread"),
  ];
  const edit = await ana.outcome(await ana.client.edit(ana.with(bea), other, "pay twice"));
  const { ciphertext, nonce } = edit;
  assert.equal(await bea.read(sent), "pay");
  const lies = {
    "a replay": { ...sent, id: newUlid(), seq: 9 },
    "another conversation": { ...unread, conversation_id: newUlid() },
    "another temp_id": { ...unread, temp_id: "other" },
    "a message as its own edit": { ...unread, edited_at_ms: 1 },
    "an edit of another message": { ...edit, message_id: sent.id },
    "an edit's text in another message": { ...sent, ciphertext, nonce, edited_at_ms: 1 },
    "an edit as a message": { ...edit, kind: "message" },
    "no commitment": { ...unread, nonce: "2" },
    "another commitment": { ...unread, nonce: other.nonce },
    "another algorithm": { ...unread, algorithm: "tertulia.megolm.v2" },
    "a changed byte": {
      ...unread,
      ciphertext: unread.ciphertext.replace(/(?<=^.{20})./, (it) => (it === "A" ? "B" : "A")),
    },
    "a text beside nonsense": { ...unread, ciphertext: "AAAA", content: "pay" },
    "fields of other types": { ...unread, ciphertext: 7, tag: {}, key_version: null },
  };
  for (const [what, event] of Object.entries(lies)) {
    assert.deepEqual(await bea.encryption.decrypt(event), { state: "failed", text: undefined, files: [] }, what);
  }
  assert.equal(await bea.read({ ...unread, sender_id: "bea" }), "key_missing");
  assert.equal(await bea.read({ ...unread, tag: newUlid() }), "key_missing");
  assert.equal(await bea.read(unread), "unread");
  assert.equal(await bea.read({ ...other, ciphertext, nonce, edited_at_ms: 1 }), "pay twice");
});

test("a sender cannot use an index twice, name another sender, or send what could not be reported", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const sent = await ana.say(bea, "hello");
  const [forged, { key }] = [await forger(ana, sent), await bea.encryption.disclosure(sent)];
  const committed = (content, it = key) =>
    commit({ key: it, content, files: [] }, { conversation: sent.conversation_id, sender: "ana" }, 1);
  const lies = {
    "another text": await forged({ content: "a threat", franking_key: key }, await committed("hello")),
    "a short key": await forged({ content: "a threat", franking_key: "AAAA" }, await committed("a threat", "AAAA")),
    "a text that is no UTF-8": await forged({ content: "\ud800", franking_key: key }, await committed("\ud800")),
    "a commitment without a key": await forged({ content: "a threat" }, await committed("a threat")),
    "another sender": await forged({ content: "a threat", sender_id: "bea" }),
    "another device": await forged({ content: "a threat", device_id: bea.id }),
    "another conversation": await forged({ content: "a threat", conversation_id: newUlid() }),
  };
  for (const [what, event] of Object.entries(lies)) assert.equal(await bea.read(event), "failed", what);
  assert.equal(await bea.read(await forged({ content: "as older clients write" })), "as older clients write");
  assert.equal(await bea.read(await forged({ content: "the same index again" })), "failed");
});

test("a device whose keys change, or are not signed, gets nothing and stays refused", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, laptop, thief] = await Promise.all(["ana", "bea", "bea", "eve"].map((user) => stage.app(user)));
  await ana.devices.of("bea");
  const [honest, hers] = [stage.devices.get(laptop.id).keys, stage.devices.get(thief.id).keys];
  stage.devices.get(laptop.id).keys = hers;
  for (const keys of [hers, { ...hers, signing_key: "A".repeat(44) }, { ...hers, identity_key: "" }]) {
    stage.devices.set(newUlid(), { user_id: "bea", keys, isListed: true });
  }
  await ana.devices.of("bea");
  stage.devices.get(laptop.id).keys = honest;
  const usable = (await ana.devices.of("bea")).filter((it) => it.state !== "refused");
  assert.deepEqual([usable.map((it) => it.id), await ana.devices.verification("bea")], [[bea.id], "changed"]);
  await ana.say(bea, "for one device");
  assert.deepEqual(
    stage.letters.map((it) => it.device_id),
    [bea.id],
  );
  assert.equal(await ana.read(await laptop.say(ana, "from a refused device")), "key_missing");
});

test("no session starts with a one-time key that its device has not signed as such", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea, eve] = await Promise.all(["ana", "bea", "eve"].map((user) => stage.app(user)));
  for (const change of [stage.devices.get(eve.id).oneTime[0], { fallback: true }]) {
    stage.lie = (route, { keys }) => (route === "POST keys/claim" ? { keys: [{ ...keys[0], ...change }] } : undefined);
    await ana.say(bea, "for nobody yet");
    assert.deepEqual(
      stage.letters.filter((it) => it.sender_id === "ana"),
      [],
    );
    pass(60_000);
  }
});

test("a letter counts only from its sender, and nonsense before it does no harm", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, eve] = await Promise.all(["ana", "bea", "eve"].map((user) => stage.app(user)));
  const group = stage.group("ana", "bea");
  stage.isWithheld = () => true;
  const sent = await ana.say(group, "hello");
  const [letter] = stage.letters;
  stage.deliver({ ...letter, id: newUlid(), sender_id: "eve", sender_device_id: eve.id });
  for (const body of ["", "olm1.0.", "olm1.1.AAAA", letter.body.slice(0, -9), "\ud800", 7]) {
    stage.deliver({ ...letter, id: newUlid(), body });
  }
  stage.deliver({ ...letter, sender_device_id: "../other" });
  assert.equal(await bea.read({ ...sent, sender_id: "eve", tag: eve.id }), "key_missing");
  assert.equal(await bea.read(sent), "key_missing");
  stage.deliver(letter);
  assert.equal(await bea.read(sent), "hello");
  await eventually("the queue to be empty", () => stage.devices.get(bea.id).queue.length === 0);
});

test("a member whom the log does not show joining gets no key, even by asking", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea, eve] = await Promise.all(["ana", "bea", "eve"].map((user) => stage.app(user)));
  const group = stage.group("ana", "bea");
  await ana.say(group, "first");
  stage.server.conversations.get(group).members.push("eve");
  stage.isWithheld = (letter) => letter.device_id === bea.id;
  const sent = await ana.say(group, "second");
  assert.equal(await eve.read(sent), "key_missing");
  const hasAsked = () =>
    stage.letters.some((it) => it.sender_id === "eve") && stage.devices.get(ana.id).queue.length === 0;
  await eventually("the request to be handled", () => hasAsked() && ana.profile.records.get("requests") === "[]");
  await ana.say(group, "third");
  assert.deepEqual(
    stage.letters.filter((it) => it.device_id === eve.id),
    [],
  );
});

test("a device that claims to be old gets nothing from before the last query that did not list it", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const group = stage.largeGroup("ana", "bea");
  const old = await ana.say(group, "old");
  pass(1_000);
  await ana.devices.of("bea");
  const [direct, recent] = [await ana.say(bea, "with fresh lists"), await ana.say(group, "recent")];
  const profile = new Profile();
  pass(-86_400_000);
  (await Encryption.open({ userId: "bea", wasm, store: profile.tab() })).close();
  pass(86_400_000);
  const planted = await stage.app("bea", { profile });
  await Promise.all([planted.read(direct), planted.read(old)]);
  await eventually("the answer", async () => (await planted.read(recent)) === "recent");
  await eventually("the refusal", () => ana.encryption.unreadableBy(direct).length > 0);
  assert.deepEqual([await planted.read(old), await planted.read(direct)], ["key_missing", "key_missing"]);
});

test("a malformed or endless response fails that call only", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const endless = new ReadableStream({ pull: (controller) => controller.enqueue(new Uint8Array(65_536)) });
  for (const answer of [{ devices: 7 }, new Response("<html>", { status: 502 }), new Response(endless)]) {
    stage.lie = (route) => (route === "POST keys/query" ? answer : undefined);
    await assert.rejects(ana.devices.of("bea"), { code: "unavailable" });
  }
  stage.lie = (route, { devices }) => (route === "POST keys/query" ? { devices: [null, {}, ...devices] } : undefined);
  assert.equal(await bea.read(await ana.say(bea, "hello")), "hello");
});
