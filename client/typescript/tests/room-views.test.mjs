// Rooms in the views, on a scripted server: watching, and a follower's row that comes and goes.

import assert from "node:assert/strict";
import { test } from "node:test";

import { rooms } from "../src/rooms/index.js";
import {
  composerView,
  conversationView,
  listView,
  lookUpView,
  messagesView,
  roomView,
  showing,
} from "../src/views/index.js";
import { ok, refusal, stage } from "./support/app.mjs";
import { ANA, CONVERSATION as ID, ME, group, message, row } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const settings = { seq: 1, audience: "users", audience_may: "write" };
const events = [group(1, "created", { name: "News", settings }), message(2)];
const followed = row({ name: "News", follows: true, last_seq: 2, last_event_id: "E2" });
const unfollowed = { ...followed, left_seq: 2, kept: { version: 1, hidden_seq: 2 } };

/** A client with the room on its screen. `asked` has its commands since then. */
async function watching(t, viewers = 2) {
  const app = await stage(t);
  const common = { conversation_id: ID, viewers, users: [{ user_id: ANA, name: "Ana" }] };
  Object.assign(app.answers, {
    "room:watch": () => {
      app.server.push(ME, "room:page", { ...common, name: "News", settings, events: events.slice(1), last_seq: 2 });
      return ok();
    },
    "room:unwatch": () => ok(),
    "room:heart": () => ok(),
    history: () => ok({ events, last_seq: 2, has_more: false }),
  });
  const client = await app.connect(await app.open({ rooms: rooms() }));
  const [asked, { intercept }, view] = [[], app.server, messagesView(client, ID)];
  app.server.intercept = (type, data) => (type !== "ping" && asked.push(type), intercept(type, data));
  const endings = [lookUpView(client, ID).subscribe(() => {}), view.subscribe(() => {}), showing(client, ID)];
  const texts = () => view.getSnapshot().items.flatMap((it) => (it.type === "day" ? [] : (it.text ?? it.type)));
  await until("the page", () => texts().length === 1);
  return {
    ...{ app, client, asked, texts },
    leave: () => endings.forEach((end) => end()),
    update: (fields) => app.push(client, "room:update", { ...common, hearts: 0, ...fields }),
    async sync(it) {
      app.setRows(it);
      await app.push(client, "resync", {});
      await until("the sync", () => client.isCaughtUp);
      await client.request("ping");
    },
  };
}

const listed = (client) =>
  listView(client)
    .getSnapshot()
    .items.map((it) => it.title);

test("a viewer in a crowded room keeps 300 messages, and sends only watch and unwatch commands", async (t) => {
  const { app, client, asked, texts, update, leave } = await watching(t, 5_000);
  await update({ events: Array.from({ length: 400 }, (_, index) => message(index + 3, { reply_to: "E2" })) });
  client.markRead();
  assert.deepEqual([texts().length, client.nameOf(ANA), listed(client), client.badge], [300, "Ana", [], 0]);
  leave();
  await until("the end", () => asked.includes("room:unwatch"));
  await client.stop();
  assert.deepEqual([asked, client.conversation(ID)], [["room:watch", "room:unwatch"], null]);
  assert.doesNotMatch(app.stored(), new RegExp(`${ID}|Ana`));
});

test("following and unfollowing a room keep its messages and the draft on screen", async (t) => {
  const { app, client, texts, sync } = await watching(t);
  const [composer, shown] = [composerView(client, ID), new Set()];
  client.on("change", () => shown.add(texts().join()));
  composer.actions.setText("a draft");
  for (const it of [followed, unfollowed, followed, unfollowed]) {
    await sync(it);
    assert.deepEqual(listed(client), it.left_seq ? [] : ["News"]);
    await until("the storage", () => app.stored().includes("text 2") === !it.left_seq);
  }
  await app.push(client, "dm:new", { message: message(3) });
  assert.deepEqual([[...shown], composer.getSnapshot().text, listed(client)], [["text 2"], "a draft", []]);
});

test("a viewer's draft survives a restart without listing the room, and is removed when emptied", async (t) => {
  const { app, client } = await watching(t);
  const composer = composerView(client, ID);
  composer.actions.setText("a draft");
  composer.save();
  await client.stop();
  const next = await app.connect(await app.open({ rooms: rooms() }));
  assert.deepEqual([listed(next), next.conversation(ID)], [[], null]);
  next.rooms.open(ID);
  await until("the room", () => next.conversation(ID));
  const again = composerView(next, ID);
  assert.equal(again.getSnapshot().text, "a draft");
  again.actions.setText("");
  again.save();
  await until("the storage", () => !app.stored().includes(ID));
});

test("a message that arrives before a new follower's row is emitted once and counted", async (t) => {
  const [{ app, client, sync }, arrived] = [await watching(t), []];
  client.on("message", (it) => arrived.push(it.seq));
  await app.push(client, "dm:new", { message: message(3) });
  await sync({ ...followed, last_message_no: 1, read_message_no: 1, read_seq: 2, unread: 0 });
  await until("the message", () => client.conversation(ID).log.lastSeq === 3);
  assert.deepEqual([arrived, client.conversation(ID).newestNo], [[3], message(3).message_no]);
});

test("a new page keeps earlier messages only if no event was missed", async (t) => {
  const { app, client, texts, update } = await watching(t);
  await update({ events: [message(3)] });
  const page = { conversation_id: ID, viewers: 2, name: "News", settings, events: [message(3)], has_more: true };
  await app.push(client, "room:page", { ...page, last_seq: 3 });
  assert.deepEqual(texts(), ["text 2", "text 3"]);
  await app.push(client, "room:page", { ...page, last_seq: 4 });
  assert.deepEqual(texts(), ["text 3"]);
});

test("reopening a room after access has ended watches it again", async (t) => {
  const { app, client, texts } = await watching(t);
  const admit = app.answers["room:watch"];
  app.answers["room:watch"] = () => refusal("not_found");
  await app.push(client, "room:ended", { conversation_id: ID });
  await until("the end", () => !client.conversation(ID).isMember);
  app.answers["room:watch"] = admit;
  client.rooms.open(ID);
  await until("the page", () => texts().length === 1 && client.conversation(ID).isMember);
});

test("an edit whose message is deleted becomes a draft", async (t) => {
  const { client, update } = await watching(t);
  await update({ events: [message(3, { sender_id: ME })] });
  const [composer, { items }] = [composerView(client, ID), messagesView(client, ID).getSnapshot()];
  composer.subscribe(() => {});
  composer.actions.edit(items.at(-1));
  composer.actions.setText("corrected");
  await update({ events: [group(4, "delete", { message_id: "E3", message_seq: 3 })] });
  assert.deepEqual([composer.getSnapshot().editing, composer.getSnapshot().text], [null, "corrected"]);
});

test("a followed room becomes large without a system message, and a follower who joins can write", async (t) => {
  const { app, client, texts, sync } = await watching(t);
  await sync(followed);
  const change = { changed: ["large"], became_large: true, settings: { ...settings, seq: 3, audience_may: "read" } };
  await app.push(client, "conversation:updated", { event: group(3, "updated", change) });
  const chat = conversationView(client, ID).getSnapshot;
  assert.deepEqual([chat().kind, chat().readOnly], ["large_group", "role"]);
  // The push makes the client fetch the row, which still describes a follower.
  await app.push(client, "conversation:joined", {
    event: group(4, "joined", { members: [{ user_id: ME, role: "member" }] }),
  });
  await until("the sync", () => client.isCaughtUp);
  assert.deepEqual([chat().readOnly, texts()], [null, ["text 2"]]);
});

test("the user's own heart shows at once, and is not repeated when the server's total arrives", async (t) => {
  const [{ client, update }, counts] = [await watching(t), []];
  client.on("hearts", (count) => counts.push(count));
  roomView(client, ID).heart();
  await update({ hearts: 4 });
  await update({ hearts: 4 });
  assert.deepEqual(counts, [1, 3, 4]);
});

test("blocking a user removes their messages from a `Room`", async (t) => {
  const { app, client } = await watching(t);
  const [room, counts] = [client.rooms.watch(ID), []];
  await until("the page", () => room.state === "watching");
  room.on("change", () => counts.push(room.messages.length));
  for (const blocked of [true, false]) await app.push(client, "block:changed", { user_id: ANA, blocked });
  assert.deepEqual(counts, [0, 1]);
});

test("`lookUp` returns null for a room that is not watched", async (t) => {
  const app = await stage(t);
  app.answers["conversation:get"] = () => ok({ conversation_id: ID, settings });
  assert.equal(await (await app.connect(await app.open())).lookUp(ID), null);
});
