// Open fields where a healthy cluster does not show them: late, twice, refused, or without a conversation.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Conversation, memoryStorage } from "../src/index.js";
import { defaultKept, defaultSettings } from "../src/model/fields.js";
import { Log } from "../src/model/log.js";
import { ANA, BRUNO, CONVERSATION, ME, deletion, group, message, row } from "./support/events.mjs";
import { Server, until } from "./support/server.mjs";

async function serverOf(t) {
  const server = await new Server().listen();
  t.after(() => server.stop());
  return server;
}

test("a reply counts once, whether the page of its thread's first message knew of it or not", () => {
  const reply = (seq) => message(seq, { thread: "E1", thread_seq: 1 });
  const log = new Log(ME);
  for (const event of [reply(2), reply(3), reply(3), deletion(4, 1)]) log.add(event);
  log.addPage({ events: [message(1, { replies: { count: 1, last_seq: 2 } })], last_seq: 2 });
  const { replies, content } = log.find("E1");
  assert.deepEqual([replies.count, replies.last_id, content], [2, "E3", undefined]);
});

test("older settings and older kept state change nothing", () => {
  const conversation = new Conversation(CONVERSATION, ME);
  conversation.applySettings({ ...defaultSettings(), seq: 5, open: true });
  conversation.applyEvent(group(3, "updated", { name: "new", settings: { ...defaultSettings(), seq: 3 } }));
  conversation.applyKept({ ...defaultKept(), version: 2, hidden_seq: 2 });
  conversation.applyRow(row({ last_seq: 2, name: "old", kept: { ...defaultKept(), version: 1 } }));
  assert.deepEqual([conversation.name, conversation.settings.open, conversation.isHidden], ["new", true, true]);
  conversation.log.heardOf(3);
  assert.equal(conversation.isHidden, false);
});

test("a draft for somebody new survives a reload, waits for the conversation, and stays if it is refused", async (t) => {
  const server = await serverOf(t);
  const storage = memoryStorage();
  const first = await server.client(t, ANA, { storage });
  for (const change of [{ draft: "h", pinned: true }, { draft: "hola", pinned: undefined }]) {
    await first.keep(first.direct(BRUNO), change);
  }
  await assert.rejects(first.keep(first.direct(BRUNO), { draft: "ñ".repeat(131_073) }), { code: "too_large" });

  const second = await server.client(t, ANA, { storage });
  const [conversation] = second.list();
  assert.deepEqual([conversation.peerId, conversation.kept.draft], [BRUNO, "hola"]);
  second.start();
  await until("the first sync", () => server.heardOf("sync").length > 0);
  assert.deepEqual(server.heardOf("conversation:keep"), []);

  // This server refuses the command.
  const warn = t.mock.method(console, "warn", () => {});
  server.write(BRUNO, ANA, "hello");
  await until("the refusal", () => conversation.keeping === null);
  const sent = server.heardOf("conversation:keep").map(({ data }) => data.change);
  assert.deepEqual(sent, [{ draft: "hola", pinned: true }]);
  assert.deepEqual([conversation.kept.draft, warn.mock.callCount()], ["hola", 1]);
});

test("a group that could not be joined is gone once that is discarded", async (t) => {
  const client = await (await serverOf(t)).client(t, ANA);
  client.start();
  const conversation = await client.groups.join(` ${CONVERSATION.toLowerCase()}\n`);
  assert.equal(conversation.id, CONVERSATION);
  await until("the refusal", () => client.outgoing(conversation)[0].state === "failed");
  client.discard(client.outgoing(conversation)[0]);
  assert.deepEqual(client.list(), []);
});

test("what is encrypted for one conversation is not forwarded to another as it is", async (t) => {
  const client = await (await serverOf(t)).client(t, ME);
  const sealed = message(1, { content: undefined, ciphertext: "old" });
  await assert.rejects(client.forward(client.direct(BRUNO), sealed), TypeError);
  const { data } = await client.forward(client.direct(BRUNO), message(2), { ciphertext: "new" });
  assert.deepEqual([data.content, data.ciphertext, data.forwarded_from.sender_id], [undefined, "new", ANA]);
});
