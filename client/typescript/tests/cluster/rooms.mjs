// A live stream on a real cluster, and the example of docs/build/rooms.md. `app::direct::rooms::typescript` runs it.

import assert from "node:assert/strict";
import { test } from "node:test";
import WebSocket from "ws";

import { Client } from "../../src/index.js";
import { rooms, visit } from "../../src/rooms/index.js";

const { url, roomId, tokens } = JSON.parse(process.env.STAGE);
const optionsOf = (name) => ({ url, WebSocket, platform: "node", version: "1.0.0", token: () => tokens[name] });
const texts = (room) => room.messages.map((it) => `${room.profileOf(it.sender_id)?.name}: ${it.content}`).join();
const next = (room, name) => new Promise((resolve) => room.on(name, resolve));

async function until(room, isDone) {
  while (!isDone(room)) await next(room, "change");
}

async function signIn(t, userId) {
  const client = await Client.open({ ...optionsOf(userId), userId, rooms: rooms() });
  t.after(() => client.stop());
  client.start();
  return client;
}

test("a visitor, a viewer and a moderator", { timeout: 90_000 }, async (t) => {
  const [host, fan] = [await signIn(t, "host"), await signIn(t, "fan")];
  const [hosts, fans, visitors] = [
    host.rooms.watch(roomId),
    fan.rooms.watch(roomId),
    visit(roomId, optionsOf("visitor")),
  ];
  t.after(() => visitors.close());
  const [first, second] = await Promise.all(["helo", "spam"].map((content) => fans.send({ content })));
  await fans.edit(first, "hello");
  await fans.react(first, "+");
  await until(visitors, (it) => texts(it) === "fan: hello,fan: spam" && it.viewers === 3);
  await assert.rejects(visitors.send({ content: "me too" }), { code: "forbidden" });
  visitors.heart();
  assert.equal(await next(hosts, "hearts"), 1);

  await fan.stop();
  await hosts.delete(second);
  fan.start();
  await until(fans, (it) => texts(it) === "fan: hello" && it.messages[0].reactions[0].mine);

  fan.rooms.watch(roomId).close();
  for (let number = 1; number <= 310; number++) await hosts.send({ content: String(number) });
  await until(fans, (it) => it.messages.at(-1).content === "310");
  assert.ok(fans.messages.length <= 300 && fans.profileOf("fan") === undefined);
  while (fans.hasEarlier) await fans.loadEarlier();
  assert.ok(fans.messages.length === 311 && texts(fans).startsWith("fan: hello,host: 1,"));

  const [code] = await Promise.all([next(fans, "ended"), hosts.ban("fan")]);
  assert.deepEqual([code, fans.messages, fan.conversation(roomId) ?? null], ["not_found", [], null]);
});

test("the guide's example", async (t) => {
  const [client, draw] = [await signIn(t, "host"), t.mock.fn()];
  const room = client.rooms.watch(roomId);
  room.on("change", () => draw(room.messages, room.viewers));
  await room.send({ content: "Goal!" });
  room.close();
  assert.deepEqual(draw.mock.calls.at(-1).arguments, [[], 0]);
});
