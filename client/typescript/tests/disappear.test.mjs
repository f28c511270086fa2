// Disappearing messages on the device, and history that has expired on the server.

import assert from "node:assert/strict";
import { test } from "node:test";

import { directConversationId, memoryStorage } from "../src/index.js";
import { timed } from "../src/model/disappear.js";
import { ANA, BRUNO, ME, message } from "./support/events.mjs";
import { Server, isOnline, until } from "./support/server.mjs";

const ID = directConversationId(ANA, BRUNO);
const DAY_MS = 86_400_000;

const shown = (client) => client.timeline(client.conversation(ID)).flatMap((item) => (item.type === "message" ? [item.text] : []));

async function talk(t) {
  const server = await new Server().listen();
  t.after(() => server.stop());
  const entries = new Map();
  const open = () => server.client(t, BRUNO, { storage: memoryStorage(entries) });
  const say = (fields) => server.commit(server.conversation(ID, [ANA, BRUNO]), ANA, { created_at_ms: Date.now(), ...fields });
  return { server, open, say, isStored: (text) => [...entries.values()].some((value) => value.includes(text)) };
}

test("a timer from reading waits for the user, unless the message is the user's own or comes read", () => {
  const event = message(2, { created_at_ms: 0, timer: { after_s: 5, from: "reading" } });
  const unread = timed(event, { me: ME, readNo: 1, nowMs: DAY_MS });
  assert.equal(timed(unread, { me: ME, readNo: 1, nowMs: 2 * DAY_MS }), unread);
  const read = timed(unread, { me: ME, readNo: 2, nowMs: 2 * DAY_MS });
  assert.equal(timed(read, { me: ME, readNo: 2, nowMs: 2 * DAY_MS + 4_999 }).content, "text 2");
  for (const [held, reader] of [
    [read, { me: ME, readNo: 2, nowMs: 2 * DAY_MS + 5_000 }],
    [unread, { me: ME, readNo: 1, nowMs: 31 * DAY_MS }],
    [event, { me: ME, readNo: 2, nowMs: 5_000 }],
    [event, { me: ANA, readNo: 0, nowMs: 5_000 }],
  ]) {
    assert.equal(timed(held, reader).content, undefined);
  }
});

test("a message and its edit leave the screen and the storage after it is read, without a server", async (t) => {
  const { server, open, say, isStored } = await talk(t);
  const client = await open();
  client.start();
  await isOnline(client);
  const timer = { after_s: 0.05, from: "reading" };
  say({ content: "stays" });
  const { id, seq } = say({ content: "canary", timer });
  say({ kind: "edit", message_id: id, message_seq: seq, content: "canary, edited", timer });
  await until("the client", () => isStored("canary, edited"));
  server.stop();
  client.show(client.conversation(ID));
  client.markRead();
  await until("the client", () => !isStored("canary"));
  assert.deepEqual(shown(client), ["stays"]);
});

test("what ran out while the app was closed is gone before anything is shown", async (t) => {
  const { open, say, isStored } = await talk(t);
  const client = await open();
  client.start();
  await isOnline(client);
  say({ content: "canary", timer: { after_s: 3_600, from: "sending" } });
  await until("the client", () => isStored("canary"));
  await client.stop();
  const later = Date.now() + 2 * 3_600_000;
  t.mock.method(Date, "now", () => later);
  const again = await open();
  assert.deepEqual(shown(again), []);
  await again.stop();
  assert.ok(!isStored("canary"));
});

test("where the server's history begins later than the membership, nothing older is asked for", async (t) => {
  const { server, open, say } = await talk(t);
  for (const content of ["expired", "expired too", "kept"]) say({ content });
  server.conversation(ID).floor = 2;
  const client = await open();
  client.start();
  await until("the client", () => client.conversation(ID)?.log.firstSeq === 3);
  assert.equal(client.conversation(ID).hasOlder, false);
});

test("the user's own later message does not start the timer of an unread one", () => {
  const event = message(2, { timer: { after_s: 5, from: "reading" }, created_at_ms: 0 });
  const waits = (readSeq) => timed(event, { me: ME, readNo: 2, readSeq, nowMs: 1 }).waits_for_reading;
  assert.deepEqual([waits(1), waits(2)], [true, false]);
});
