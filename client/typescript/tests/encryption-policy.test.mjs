// The policy for encryption: what is offered, what is shown, and what a client without encryption may send.

import assert from "node:assert/strict";
import { test } from "node:test";

import { conversationView, lineText, turnOnEncryption } from "../src/views/index.js";
import { DIRECT, refusal, stage } from "./support/app.mjs";
import { ANA, CONVERSATION as GROUP, ME, row } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const SEALED = { ciphertext: "c", nonce: "n", tag: "t", key_version: "1", algorithm: "a" };

/** A stand-in for an encryption, with one switch for all conversations. */
function fakeEncryption() {
  const it = {
    isOn: false,
    setEncrypted: async (_conversation, isOn) => void (it.isOn = isOn),
    attach: () => ({
      writing: (_c, _type, data) => data,
      sending: async (_item, data) => data,
      mayStream: () => !it.isOn,
      touched() {},
      reveal() {},
    }),
  };
  return it;
}

async function group(t, policy) {
  const { connect, open, setRows } = await stage(t, { encryption: policy });
  setRows(row({ conversation_id: GROUP, kind: "group", name: "Team" }));
  const encryption = fakeEncryption();
  const client = await connect(await open({ encryption }));
  await until("the row", () => client.conversation(GROUP));
  await client.stop();
  const conversation = client.conversation(GROUP);
  const offers = (role, settings) => {
    Object.assign(conversation, { role, settings: { ...conversation.settings, ...settings } });
    const { mayEncrypt, isEncryptionRefused } = conversationView(client, GROUP).getSnapshot();
    return { mayEncrypt, isEncryptionRefused };
  };
  return { client, conversation, encryption, offers };
}

test("Encrypt is offered to those who may change the settings, where the policy allows it", async (t) => {
  const { offers } = await group(t, "allowed");
  assert.equal(offers("member").mayEncrypt, false);
  assert.equal(offers("admin").mayEncrypt, true);
  assert.equal(offers("member", { who_changes: "member" }).mayEncrypt, true);
  assert.equal(offers("owner", { locked: true }).mayEncrypt, false);
  assert.equal(offers("owner", { locked: false, encryption: "never" }).mayEncrypt, false);
});

test("turning encryption on updates the settings, and a later `never` needs the user's consent", async (t) => {
  const { client, conversation, encryption, offers } = await group(t, "allowed");
  await turnOnEncryption(client, encryption, conversation);
  const [update] = client.outgoing(conversation);
  assert.deepEqual(update.data.change, { settings: { encryption_on: true } });
  assert.deepEqual(offers("admin"), { mayEncrypt: false, isEncryptionRefused: false });
  client.discard(update);
  assert.deepEqual(offers("admin", { encryption: "never" }), { mayEncrypt: false, isEncryptionRefused: true });
  await encryption.setEncrypted(conversation, false);
  assert.equal(offers("admin").isEncryptionRefused, false);
});

async function direct(t, policy, ...events) {
  const { connect, open, server } = await stage(t, { encryption: policy });
  const log = server.conversation(DIRECT, [ME, ANA]);
  for (const [sender, fields] of events) server.commit(log, sender, fields);
  const client = await connect(await open());
  const conversation = client.direct(ANA);
  client.show(conversation);
  await until("the events", () => conversation.log.lastSeq === events.length);
  await client.request("ping");
  return { client, conversation };
}

test("a line in the chat says who turned encryption on", async (t) => {
  const update = { kind: "updated", changed: ["encryption_on"], settings: { seq: 2, encryption_on: true } };
  const { client, conversation } = await direct(t, undefined, [ANA, { content: "one" }], [ME, update]);
  const words = { encryptionOn: (who) => `on by ${who}`, timerOff: () => "" };
  assert.equal(lineText(client, words, client.timeline(conversation).at(-1)), "on by null");
  assert.equal(client.needsEncryption(conversation), true);
});

test("`encryption_on` counts unless the policy is `never`", async (t) => {
  const needs = async (policy) => {
    const update = { kind: "updated", settings: { seq: 1, encryption_on: true } };
    const { client, conversation } = await direct(t, policy, [ANA, update]);
    return client.needsEncryption(conversation);
  };
  assert.deepEqual([await needs(undefined), await needs("allowed"), await needs("never")], [true, true, false]);
});

/** Sends two messages from a device that encrypts, and resolves with the commands that the server has got. */
async function sentByEncrypting(t, { policy = "allowed", exists = true, refuses = false }) {
  const { answers, connect, open, server } = await stage(t, { encryption: policy });
  if (exists) server.write(ANA, ME, "one");
  if (refuses) answers["conversation:update"] = () => refusal("forbidden");
  const client = await connect(await open({ encryption: Object.assign(fakeEncryption(), { isOn: true }) }));
  await until("the list", () => client.isCaughtUp);
  const conversation = client.direct(ANA);
  client.show(conversation);
  await Promise.all([client.send(conversation, SEALED), client.send(conversation, SEALED)]);
  await until("an empty outbox", () => client.unsent.length === 0);
  const commands = server.heard.filter((it) => it.data?.temp_id);
  return commands.map(({ data }) => (data.change?.settings.encryption_on ? "on" : "message"));
}

test("a device that encrypts sets `encryption_on` once, as early as the conversation exists", async (t) => {
  assert.deepEqual(await sentByEncrypting(t, {}), ["on", "message", "message"]);
  assert.deepEqual(await sentByEncrypting(t, { exists: false }), ["message", "on", "message"]);
  assert.deepEqual(await sentByEncrypting(t, { refuses: true }), ["on", "message", "message"]);
  for (const policy of ["never", "required"])
    assert.deepEqual(await sentByEncrypting(t, { policy }), ["message", "message"]);
});

test("a group's device that encrypts cannot write only if its user cannot set `encryption_on`", async (t) => {
  const { encryption, offers } = await group(t, "allowed");
  encryption.isOn = true;
  assert.deepEqual([offers("admin").isEncryptionRefused, offers("member").isEncryptionRefused], [false, true]);
});

test("a client without encryption sends nothing in a cluster that requires it", async (t) => {
  const { client, conversation } = await direct(t, "required", [ANA, { content: "one" }]);
  await assert.rejects(client.send(conversation, "secret"), { code: "encrypted" });
});

test("a chat that the user encrypts on a device without keys takes no plain text until it is encrypted", async (t) => {
  const { open } = await stage(t);
  const first = await open();
  const asked = turnOnEncryption(first, undefined, first.direct(ANA));
  await assert.rejects(first.send(first.direct(ANA), "secret"), { code: "encrypted" });
  await asked;

  const stillWithoutKeys = await open();
  await assert.rejects(stillWithoutKeys.send(stillWithoutKeys.direct(ANA), "secret"), { code: "encrypted" });

  const encryption = fakeEncryption();
  const client = await open({ encryption });
  assert.deepEqual([client.conversation(DIRECT)?.peerId, client.isEncrypted(client.direct(ANA))], [ANA, true]);

  encryption.isOn = false;
  await open({ encryption });
  assert.equal(encryption.isOn, false, "the user may turn it off again");
});
