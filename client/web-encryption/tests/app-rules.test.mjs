// Keyed, cleared and deleted conversations, previews and streams.

import assert from "node:assert/strict";
import { test } from "node:test";

import { APP_ID } from "tertulia-client";

import { Stage, eventually } from "./support/stage.mjs";

const [ANA, BEA] = ["01ARZ3NDEKTSV4RRFFQ69G5FAV", "01BX5ZZKBKACTAV9WEVGEMMVRZ"];
/** The id of Ana's and Bea's conversation with the key `order-17`. */
const KEYED = "63GD0N3S4Y4J59F8NV62P01049";

async function begun(t, peer = BEA, options) {
  const stage = await Stage.open(t);
  const [ana, other] = [await stage.app(ANA), await stage.app(peer, options)];
  const held = stage.server.conversation(KEYED, [ANA, peer]);
  stage.server.commit(held, APP_ID, { kind: "updated", settings: { seq: 1, key: "order-17" } });
  await eventually("the rows", () => [ana, other].every(({ client }) => client.conversation(KEYED)?.peerId));
  return { stage, ana, other, held, conversation: ana.client.conversation(KEYED) };
}

test("a keyed conversation is encrypted both ways, also for a device that lacks its settings", async (t) => {
  const { ana, other: bea } = await begun(t);
  delete bea.client.conversation(KEYED).settings.key;
  assert.equal(await bea.read(await ana.say(KEYED, "one")), "one");
  assert.equal(await ana.read(await bea.say(KEYED, "two")), "two");
});

test("a user gets no session key if the keyed conversation's id is not derived from their id", async (t) => {
  const { stage, ana, conversation } = await begun(t, "caro");
  const item = await ana.client.send(conversation, "secret");
  await eventually("it to wait", () => ana.wasTold("waiting", "the recipients are not known yet"));
  assert.deepEqual(stage.letters, []);
  ana.client.discard(item);
});

test("clearing a conversation drops decrypted text, and deleting it also drops unsent ciphertext", async (t) => {
  const { stage, ana, other: bea, held, conversation } = await begun(t);
  const sent = await ana.say(KEYED, "secret");
  await Promise.all([ana.read(sent), bea.read(sent)]);
  const stateAt = (app) => app.encryption.read({ ...sent }).state;
  assert.deepEqual([ana, bea].map(stateAt), ["decrypted", "decrypted"]);
  await bea.client.request("ping");
  await bea.client.stop();
  await bea.client.clear(bea.client.conversation(KEYED));
  assert.equal(stateAt(bea), "waiting");

  stage.server.intercept = (type) => (type === "dm:send" ? null : undefined);
  await ana.client.send(conversation, "unsent", { tempId: "unsent" });
  await eventually("the ciphertext", () => ana.profile.records.get("sealed").includes("unsent"));
  stage.server.push(ANA, "conversation:changed", { event: { ...held.events[0], seq: 9, kind: "left", deleted: true } });
  await eventually("it to go", () => ana.profile.records.get("sealed") === "[]");
  assert.deepEqual([stateAt(ana), ana.client.outgoing(conversation)], ["waiting", []]);
});

test("another member's ciphertext does not turn encryption on", async (t) => {
  const { stage, ana, other: bea } = await begun(t, BEA, { alwaysEncrypt: false });
  stage.server.intercept = (type) =>
    type === "conversation:update" ? { error: { code: "forbidden", retryable: false } } : undefined;
  assert.equal(await bea.read(await ana.say(KEYED, "secret")), "secret");
  assert.equal(bea.encryption.isEncrypted(bea.client.conversation(KEYED)), false);
});

test("an encrypted stream sends no deltas, and received deltas are marked as not encrypted", async (t) => {
  const { stage, ana, other: bea, conversation } = await begun(t);
  async function* chunks() {
    yield "secret";
    // Long enough for two deltas.
    await new Promise((resolve) => setTimeout(resolve, 250));
  }
  assert.equal(await bea.read(await ana.outcome(await ana.client.streams.write(conversation, chunks()))), "secret");
  assert.doesNotMatch(JSON.stringify(stage.server.heard), /secret/);
  stage.server.push(ANA, "stream:delta", {
    conversation_id: KEYED,
    sender_id: BEA,
    temp_id: "t",
    offset: 0,
    text: "plain",
    expires_in_ms: 60_000,
  });
  const item = await eventually("the stream", () => ana.client.streams.in(conversation)[0]);
  assert.deepEqual([item.text, item.decryptState], ["plain", "not_encrypted"]);
});

test("the setting `encrypted` turns encryption on permanently, also for a message in the outbox", async (t) => {
  const { stage, ana, other: bea, held } = await begun(t, BEA, { alwaysEncrypt: false });
  const conversation = bea.client.conversation(KEYED);
  await bea.client.stop();
  await bea.client.send(conversation, "secret");
  const settings = { seq: 2, key: "order-17", encrypted: true };
  stage.server.commit(held, APP_ID, { kind: "updated", settings });
  stage.server.intercept = (type) =>
    type === "conversation:get" ? { reply: ["conversation", { settings }] } : undefined;
  conversation.settingsSeq = settings.seq;
  bea.client.start();
  await eventually("the message", () => held.events.length === 3);
  assert.deepEqual([held.events[2].content, await ana.read(held.events[2])], [undefined, "secret"]);

  await bea.encryption.setEncrypted(conversation, false);
  assert.equal(bea.encryption.isEncrypted(conversation), true);
  conversation.applySettings({ ...settings, seq: 9, encrypted: false });
  assert.equal(bea.encryption.isEncrypted(conversation), true);
});
