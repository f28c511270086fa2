// The user's choice of notifications, and what blocks do to counts that rest on a preview.

import assert from "node:assert/strict";
import { test } from "node:test";

import { words } from "../../../web/elements/words/texts.js";
import { memoryStorage } from "../src/index.js";
import { deservesAlert, listView, notifyErrorText, unreadView } from "../src/views/index.js";
import { ok, refusal } from "./support/app.mjs";
import { until } from "./support/server.mjs";
import { ANA, MEI, OMAR, World } from "./support/world.mjs";

const MENTION = { content: "@Ana", mentions: [ANA] };

async function begin(t) {
  const [world, entries] = [await World.start(), new Map()];
  t.after(() => world.stop());
  const group = world.group("Club");
  world.say(group, ANA, "Hello");
  const connect = async () => {
    const client = await world.server.client(t, ANA, { storage: memoryStorage(entries) });
    client.start();
    await until("the list", () => client.isCaughtUp);
    await client.request("ping");
    const chat = client.conversation(group.id);
    return { client, chat, counts: () => [chat.unreadVisible, chat.unreadMentions].join() };
  };
  /** Answers a command where `answer` returns something. */
  const intercept = (command, answer) => {
    const usual = world.server.intercept;
    world.server.intercept = (type, data) =>
      (type === command && answer(data, () => usual(type, data))) || usual(type, data);
  };
  /** More unread messages than a client fetches to count them: 30 of Omar's with 3 mentions, and 30 of Mei's with 3. */
  const flood = () =>
    Array.from({ length: 60 }, (_, n) => world.say(group, n % 2 ? OMAR : MEI, n < 6 ? MENTION : `Text ${n}`));
  return { world, group, connect, intercept, flood };
}

for (const [name, row, kept, notify, expected] of [
  ["a group", {}, {}, "all", ["first", "second", "@Ana", "@all"]],
  ["a default", {}, { default_notify: "mentions" }, "mentions", ["@Ana", "@all"]],
  ["a choice", {}, { default_notify: "all", notify: "nothing" }, "nothing", []],
  ["a follower", { follows: true }, { default_notify: "nothing" }, "all", ["first", "second", "@Ana", "@all"]],
  ["a follower's choice", { follows: true }, { notify: "mentions" }, "mentions", ["@Ana", "@all"]],
  ["a large group", { kind: "large_group" }, {}, "mentions", ["@Ana", "@all"]],
  ["a large group's listener", { kind: "large_group" }, { notify: "all" }, "all", ["first", "@Ana", "@all"]],
]) {
  test(`alerts and the badge follow the choice: ${name}`, async (t) => {
    const { world, group, connect } = await begin(t);
    Object.assign(group, { row, kept: { version: 1, ...kept } });
    const { client, chat } = await connect();
    const alerts = [];
    client.on("message", (message) => deservesAlert(client, message) && alerts.push(message.content));
    for (const it of ["first", "second", MENTION, { content: "@all", mentions_all: true }]) world.say(group, MEI, it);
    await until("the messages", () => chat.log.lastSeq === 5);
    const [shown] = listView(client).getSnapshot().items;
    assert.deepEqual([alerts, shown.notify, shown.unread], [expected, notify, 4]);
    assert.equal(unreadView(client).getSnapshot(), { all: 4, mentions: 2, nothing: 0 }[notify]);
  });
}

test("a large group alerts again a minute after its last alert, and asking twice gives the same answer", async (t) => {
  const { group, connect } = await begin(t);
  Object.assign(group, { row: { kind: "large_group" }, kept: { version: 1, notify: "all" } });
  const { client } = await connect();
  const startMs = client.clock.now();
  const at = (s) => ({
    id: `${s}`,
    conversation_id: group.id,
    sender_id: MEI,
    seq: 2 + s,
    created_at_ms: startMs + s * 1000,
  });
  const alerting = [0, 0, 30, 59, 60, 61, 200].filter((s) => deservesAlert(client, at(s)));
  assert.deepEqual(alerting, [0, 0, 60, 200]);
});

test("a refused choice is taken back and reported, and the rest of its change is stored", async (t) => {
  const { group, connect, intercept } = await begin(t);
  group.kept = { version: 1, notify: "mentions" };
  intercept("conversation:keep", ({ change }) => change.notify === "all" && refusal("limit_reached"));
  const { client, chat } = await connect();
  const told = [];
  client.on("notifyRefused", (error, it) => told.push([notifyErrorText(words, error), it.notify]));
  await client.keep(chat, { notify: "all", pinned: true });
  assert.equal(chat.notify, "all");
  await until("the pin", () => group.kept.pinned && !chat.keeping);
  assert.deepEqual([told, chat.notify], [[[words.notifyLimit, "mentions"]], "mentions"]);
});

test("a block changes a preview's counts at once for held messages, and then by a new preview", async (t) => {
  const { world, group, connect, flood } = await begin(t);
  flood();
  world.say(group, OMAR, MENTION);
  const { client, counts } = await connect();
  assert.equal(counts(), "61,7");
  for (const [blocked, atOnce, exact] of [
    [true, "60,6", "30,3"],
    [false, "31,4", "61,7"],
  ]) {
    world.block(OMAR, blocked);
    await client.request("ping");
    assert.equal(counts(), atOnce);
    await until(exact, () => counts() === exact);
  }
});

test("an unblock lifts the limit that a preview sets for held messages", async (t) => {
  const { world, group, connect } = await begin(t);
  world.block(OMAR);
  for (const sender of [OMAR, MEI]) world.say(group, sender, MENTION);
  const { client, chat, counts } = await connect();
  client.show(chat);
  await until("all events", () => chat.log.events.length === 3 && !chat.haveBlocksChanged);
  assert.equal(counts(), "1,1");
  await client.setBlocked(OMAR, false);
  assert.equal(counts(), "2,2");
});

test("a block from while the app was closed gets a new preview, and an unchanged list gets none", async (t) => {
  const { world, connect, flood } = await begin(t);
  flood();
  await (await connect()).client.stop();
  world.block(OMAR);
  const { client, counts } = await connect();
  await until("the new counts", () => counts() === "30,3");
  await client.stop();
  const { chat } = await connect();
  assert.deepEqual([chat.unreadVisible, chat.haveBlocksChanged], [30, false]);
});

test("a block that overtakes the replies to `sync` and `block:list` is counted", async (t) => {
  const { world, connect, intercept, flood } = await begin(t);
  flood();
  let [isSynced, isListed] = [false, false];
  intercept("sync", (_, usual) => {
    const reply = usual();
    if (!isSynced) world.block(OMAR);
    isSynced = true;
    return reply;
  });
  intercept("block:list", () => !isListed && (isListed = true) && ok({ user_ids: [], has_more: false }));
  const { counts } = await connect();
  await until("the new counts", () => counts() === "30,3");
});

test("deleting a mention that is not held corrects the count of mentions", async (t) => {
  const { world, group, connect, flood } = await begin(t);
  const [mention] = flood();
  const { counts } = await connect();
  world.about(group, MEI, mention, { kind: "delete" });
  await until("the new counts", () => counts() === "59,5");
});
