// `tertulia-client/push`.

import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage, newUlid } from "../src/index.js";
import { parseNotification, withdraws } from "../src/push/index.js";
import { DIRECT, directEvent } from "./support/app.mjs";
import { ANA, BRUNO, CONVERSATION, ME } from "./support/events.mjs";
import { problem, restStage } from "./support/rest.mjs";
import { until } from "./support/server.mjs";

const becomes = (client, state) => until(state, () => client.push.state === state);
const texts = (client) => client.timeline(client.conversation(DIRECT)).flatMap((it) => it.text ?? []);
const invented = (seq, fields) => directEvent(seq, { id: newUlid(), ...fields });
const dataOf = (event, more) => ({
  ...{ type: "message", user_id: ME, conversation_id: event.conversation_id, event_id: event.id },
  ...{ seq: String(event.seq), badge: "3", event: JSON.stringify(event), ...more },
});

test("a registration and a removal survive restarts and outages, and a new token replaces the old", async (t) => {
  const { open, online, failOnce, devices, stored } = await restStage(t);
  await (await open()).push.register({ token: "a", provider: "expo" });
  failOnce("register", () => problem(503, "unavailable"));
  const client = await online();
  await becomes(client, "registered");
  assert.deepEqual([...devices], [["D-a", { token: "a", provider: "expo", platform: "bot", app_version: "1.0" }]]);
  failOnce("register", () => void client.push.register({ token: "c" }));
  await client.push.register({ token: "b" });
  await client.push.settled();
  assert.deepEqual([[...devices.keys()], client.push.deviceId], [["D-c"], "D-c"]);
  await client.stop();
  failOnce("remove", () => problem(503, "unavailable"));
  await client.push.unregister();
  await client.push.settled();
  assert.deepEqual([client.push.state, client.push.error.code], ["pending", "unavailable"]);
  await becomes(await online(), "none");
  assert.deepEqual([devices.size, stored().includes("tertulia.push")], [0, false]);
});

test("`draws` is sent, and left out for a server that refuses it", async (t) => {
  const { online, failOnce, devices } = await restStage(t);
  const client = await online();
  await client.push.register({ token: "a", draws: true });
  await becomes(client, "registered");
  assert.equal(devices.get("D-a").draws, true);
  failOnce("register", () => problem(422, "bad_request"));
  await client.push.register({ token: "b", draws: true });
  await becomes(client, "registered");
  assert.equal(devices.get("D-b").draws, undefined);
});

test("a device is removed although the response to its registration was lost", async (t) => {
  const { online, failOnce, devices } = await restStage(t);
  const client = await online();
  failOnce("register", (answer) => (answer(), client.push.unregister(), [504]));
  await client.push.register({ token: "a" });
  await becomes(client, "none");
  assert.equal(devices.size, 0);
});

test("quiet hours fall back to the offset if the cluster does not know the device's zone", async (t) => {
  const { online, faults, calls } = await restStage(t);
  const client = await online();
  process.env.TZ = "Asia/Tokyo";
  faults.other = (_, { body }) => body.time_zone && problem(400, "bad_request");
  const hours = { from_minute: 1320, to_minute: 420 };
  await client.push.setQuietHours(hours);
  assert.deepEqual([calls.at(-2).body.time_zone, calls.at(-1).body], ["Asia/Tokyo", { ...hours, utc_offset: 540 }]);
  await assert.rejects(client.push.setQuietHours({ ...hours, time_zone: "Europe/Madrid" }), { code: "bad_request" });
});

test("messages from notifications are shown offline and after a restart, until history replaces them", async (t) => {
  const { open, connect, commit, stored } = await restStage(t);
  const events = ["one", "two", "three"].map((content) => commit({ content }));
  const before = await open();
  for (const index of [2, 0, 2]) before.push.take(dataOf(events[index]));
  await before.stop();
  const client = await open();
  const conversation = client.conversation(DIRECT);
  assert.deepEqual(
    [texts(client), client.preview(conversation).text, conversation.peerId],
    [["one", "three"], "three", ANA],
  );
  client.show(conversation);
  await connect(client);
  await until("the log", () => conversation.log.lastSeq === 3 && !stored().includes("notified"));
  assert.deepEqual(texts(client), ["one", "two", "three"]);
});

test("a notification's message that the server lacks moves no read mark, and is dropped on connecting", async (t) => {
  const { open, connect, commit, server, stored } = await restStage(t);
  commit({ content: "real" });
  const client = await open();
  const { event } = client.push.take(dataOf(invented(9000)));
  client.push.take(dataOf(invented(9001, { conversation_id: CONVERSATION })));
  client.show(client.conversation(DIRECT));
  client.markRead(event);
  await connect(client);
  await until("the truth", () => texts(client).join() === "real" && client.list().length === 1);
  await client.stop();
  assert.deepEqual([client.shown.log.knownSeq, client.shown.unread, server.heardOf("dm:read")], [1, 1, []]);
  assert.doesNotMatch(stored(), /text 900/);
});

test("deleted, withdrawn, disappearing and other users' messages are neither shown nor stored", async (t) => {
  const { online, commit, stored } = await restStage(t);
  const client = await online();
  const deleted = commit({ content: "text 1" });
  commit({ kind: "delete", message_id: deleted.id, message_seq: 1 });
  await client.request("ping");
  await client.stop();
  const withdrawn = invented(3);
  for (const type of ["message", "withdraw", "message"]) client.push.take(dataOf(withdrawn, { type }));
  for (const event of [deleted, invented(4, { timer: { after_s: 5, from: "reading" } })])
    client.push.take(dataOf(event));
  assert.equal(client.push.take(dataOf(invented(5), { user_id: BRUNO })), null);
  await client.stop();
  assert.deepEqual(texts(client), []);
  assert.doesNotMatch(stored(), /text \d/);
  for (let seq = 10; seq < 100; seq++) client.push.take(dataOf(invented(seq)));
  assert.equal(texts(client).length, 50);
});

test("notification data is found in each platform's wrapper, and malformed data is ignored", () => {
  const event = invented(7);
  const [data, json] = [dataOf(event), JSON.stringify(dataOf(event))];
  const shown = { type: "message", conversationId: DIRECT, userId: ME, eventId: event.id, seq: 7, badge: 3, event };
  for (const payload of [data, { body: data }, { data: { dataString: json } }, { ...data, body: "{}" }]) {
    assert.deepEqual(parseNotification(payload), { ...shown, upToSeq: undefined });
  }
  for (const payload of [null, 7, "{", [], { body: json }, { type: "test" }, { ...data, conversation_id: "../a" }]) {
    assert.equal(parseNotification(payload), null);
  }
  for (const fields of [
    { content: {} },
    { kind: "left" },
    { seq: -1 },
    { attachments: [null] },
    { conversation_id: ANA },
  ]) {
    assert.equal(parseNotification({ ...data, event: JSON.stringify({ ...event, ...fields }) }).event, undefined);
  }
  const applies = (fields) =>
    withdraws(parseNotification({ type: "withdraw", user_id: ME, conversation_id: DIRECT, ...fields }), shown);
  assert.deepEqual([{ up_to_seq: "7" }, { event_id: event.id }].map(applies), [true, true]);
  assert.ok(![{ up_to_seq: "6" }, { event_id: ANA }, { up_to_seq: "7", user_id: BRUNO }].some(applies));
});

test("a message from a notification is stored only if the option `cache` allows it", async (t) => {
  const { open, commit, stored } = await restStage(t);
  const [event, separate] = [commit({ content: "private" }), memoryStorage()];
  for (const cache of [null, separate]) {
    const client = await open({ cache });
    client.push.take(dataOf(event));
    await client.stop();
    assert.deepEqual([texts(client), stored().includes("private")], [["private"], false]);
  }
  assert.deepEqual(texts(await open({ cache: separate })), ["private"]);
});
