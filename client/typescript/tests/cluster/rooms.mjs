// A live stream on a real cluster, and the example of docs/build/rooms.md. `app::direct::rooms::typescript` runs it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { Client } from "../../src/index.js";
import { rooms, visit } from "../../src/rooms/index.js";
import { closePoll, lookUpView, pinsView, pollMessage, showing, vote } from "../../src/views/index.js";

const { url, roomId, tokens } = JSON.parse(process.env.STAGE);
const optionsOf = (name) => ({ url, platform: "node", version: "1.0.0", token: () => tokens[name] });
const texts = (room) => room.messages.map((it) => `${room.profileOf(it.sender_id)?.name}: ${it.content}`).join();
const next = (room, name) => new Promise((resolve) => room.on(name, resolve));

async function until(room, isDone) {
  while (!isDone(room)) await next(room, "change");
}

async function eventually(what, isDone) {
  for (const endMs = Date.now() + 30_000; !isDone(); await sleep(20))
    assert.ok(Date.now() < endMs, `waited for ${what}`);
}

async function signIn(t, userId) {
  const client = await Client.open({ ...optionsOf(userId), userId, rooms: rooms() });
  t.after(() => client.stop());
  client.start();
  return client;
}

test("in a live room a viewer writes, a visitor only reads, and a host moderates", { timeout: 90_000 }, async (t) => {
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

test("a pinned poll has one result on every screen, also after a reload", { timeout: 90_000 }, async (t) => {
  const open = async (userId) => {
    const client = await signIn(t, userId);
    const [view, watched] = [pinsView(client, roomId), lookUpView(client, roomId)];
    for (const end of [watched.subscribe(() => {}), view.subscribe(() => {}), showing(client, roomId)]) t.after(end);
    const row = () => view.getSnapshot().items.find((it) => it.poll);
    const result = () =>
      row()
        ?.poll.options.map((it) => `${it.count}${it.isChosen ? "!" : ""}`)
        .join();
    const shows = (counts) => eventually(`${userId} to see ${counts}`, () => result() === counts);
    await eventually("the room", () => client.conversation(roomId));
    return { client, row, shows, conversation: client.conversation(roomId) };
  };
  const [host, voter] = [await open("host"), await open("voter")];
  const hosts = host.client.rooms.watch(roomId);
  const poll = await hosts.send(pollMessage({ question: "Who wins?", options: ["Home", "Away"] }));
  await host.client.update(host.conversation, { pin: poll.id });
  await voter.shows("0,0");
  await vote(voter.client, voter.conversation, voter.row(), 0);
  await host.shows("1,0");
  for (let number = 1; number <= 55; number++) await hosts.send({ content: String(number) });

  const [reloaded, visitors] = [await open("voter"), visit(roomId, optionsOf("visitor"))];
  t.after(() => visitors.close());
  await reloaded.shows("1!,0");
  await vote(reloaded.client, reloaded.conversation, reloaded.row(), 1);
  await Promise.all([host.shows("0,1"), voter.shows("0,1!"), reloaded.shows("0,1!")]);
  assert.deepEqual(host.row().poll.options[1].voters, ["voter"]);
  await assert.rejects(voter.client.rooms.watch(roomId).react(poll, "📊🔒"), { code: "forbidden" });
  await closePoll(host.client, host.conversation, host.row());
  await until(visitors, (it) => it.pinned[0]?.poll.closed);
  assert.deepEqual(visitors.pinned[0].reactions[0], { emoji: "2. Away", count: 1, mine: false });

  const voters = voter.client.rooms.watch(roomId);
  await Promise.all([voters.react(poll, "spam"), voters.react(poll, "more"), voters.send({ content: "spam" })]);
  await hosts.removeReaction(poll, "spam", "voter");
  await hosts.ban("voter", { removeMessages: true });
  await until(visitors, (it) => it.pinned[0].reactions.length === 2 && it.messages.at(-1).content === "55");
});

test("the example in the rooms guide runs", async (t) => {
  const [client, draw] = [await signIn(t, "host"), t.mock.fn()];
  const room = client.rooms.watch(roomId);
  room.on("change", () => draw(room.messages, room.viewers));
  await room.send({ content: "Goal!" });
  room.close();
  assert.deepEqual(draw.mock.calls.at(-1).arguments, [[], 0]);
});
