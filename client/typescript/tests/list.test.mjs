// What the list and a chat's header know of a conversation, and when.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Client } from "../src/index.js";
import { conversationView, listView, lookUpView, unreadView } from "../src/views/index.js";
import { DIRECT, directEvent, directRow, ok, profiles, refusal, stage } from "./support/app.mjs";
import { ANA, BRUNO, CONVERSATION, ME, row } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const rowsOf = (client) => listView(client).getSnapshot().items;
const COUNTS = { unread_visible: 0, unread_mentions: 0 };
const EMPTY = { last_message_no: 0, settings_seq: 1 };

test("a row shows the back end's title above the peer's name, and a locked chat still allows pinning", async (t) => {
  const { open, connect, setRows, answers } = await stage(t);
  const settings = {
    seq: 1,
    title: "Lamp",
    picture_url: "https://example.com/lamp.jpg",
    locked: true,
    app_data: { price: 120 },
  };
  const { title, picture_url } = settings;
  setRows(directRow({ settings_seq: 1, preview: { ...COUNTS, title, picture_url, last_message: directEvent(1) } }));
  answers["profile:sync"] = profiles([{ user_id: ANA, name: "Ana" }]);
  answers["conversation:get"] = () => ok({ settings });
  const client = await connect(await open());
  await until("the name", () => rowsOf(client)[0]?.subtitle === "Ana");
  assert.deepEqual([rowsOf(client)[0].title, rowsOf(client)[0].avatarUrl], [title, picture_url]);

  const head = conversationView(client, DIRECT);
  t.after(head.subscribe(() => {}));
  await until("the settings", () => head.getSnapshot().appData.price === 120);
  const { change, pin, write } = head.getSnapshot().may;
  assert.deepEqual([change, pin, write], [false, true, true]);
});

for (const previews of [true, false]) {
  test(`${previews ? "with" : "without"} previews, a hidden chat is never listed before somebody writes`, async (t) => {
    const { open, connect, setRows, answers, push } = await stage(t);
    setRows(directRow({ ...EMPTY, preview: previews ? { ...COUNTS, hidden_until_message: true } : undefined }));
    answers["conversation:get"] = () => ok({ settings: { seq: 1, hidden_until_message: true } });
    const client = await open();
    const counts = new Set();
    const unsubscribe = client.on("change", () => counts.add(rowsOf(client).length));
    await connect(client);
    await until("the setting", () => client.conversation(DIRECT)?.settings.hidden_until_message);
    await push(client, "dm:new", { message: directEvent(2, { silent: true, message_no: 0 }) });
    unsubscribe();
    assert.deepEqual([...counts], [0]);

    await client.stop();
    const item = await client.send(client.conversation(DIRECT), "Is it still for sale?");
    assert.equal(rowsOf(client).length, 1);
    client.discard(item);
    await client.keep(client.conversation(DIRECT), { draft: "Is it" });
    assert.equal(rowsOf(client).length, 1);
    await client.keep(client.conversation(DIRECT), { draft: "" });
    assert.equal(rowsOf(client).length, 0);
    answers["conversation:keep"] = () => ok();
    await push(await connect(client), "dm:new", { message: directEvent(3, { message_no: 1 }) });
    assert.equal(rowsOf(client).length, 1);
  });
}

test("a chat with a failed message moves up on a new message, and archived unread counts are shown", async (t) => {
  const { server, showing, answers } = await stage(t);
  const { client, conversation } = await showing("hello");
  answers["dm:send"] = () => refusal("forbidden");
  const item = await client.send(conversation, "the contract");
  await until("the refusal", () => item.state === "failed");
  for (const [from, text] of [
    [BRUNO, "older news"],
    [ANA, "news"],
  ]) {
    const { created_at_ms } = server.write(from, ME, text);
    await until(
      "it is there",
      () => rowsOf(client).some((row) => row.preview?.text === text) && Date.now() > created_at_ms,
    );
  }
  assert.deepEqual(
    rowsOf(client).map((row) => `${row.preview.text} ${row.hasFailures}`),
    ["news true", "older news false"],
  );
  await client.stop();
  await client.keep(conversation, { archived: true });
  assert.deepEqual([listView(client).getSnapshot().archivedUnread, client.badge], [2, 3]);
});

test("peers' names are prefetched with the list, and refreshed after five minutes", async (t) => {
  const { server, open, connect, answers } = await stage(t);
  server.write(ANA, ME, "hello");
  server.write(BRUNO, ME, "nameless");
  let name = "Ana";
  answers["profile:sync"] = (query) => profiles([{ user_id: ANA, name }])(query);
  const first = await connect(await open());
  await until("the request", () => server.heardOf("profile:sync").some(({ data }) => data.users[0].user_id === ANA));
  await first.request("ping");
  await first.stop();

  const client = await open();
  const titles = () =>
    [ANA, BRUNO]
      .map((id) => rowsOf(client).find((row) => row.peerId === id))
      .map((row) => row.title ?? row.isTitleLoading);
  assert.deepEqual(titles(), ["Ana", true]);
  await connect(client);
  await until("the answer", () => titles()[1] === false);
  name = "Ana María";
  const now = Date.now;
  t.mock.method(Date, "now", () => now() + 300_000);
  await until("the new name", () => titles()[0] === name);
  await client.stop();
  assert.equal(client.isNameLoading("somebody"), false);
});

test("an unknown conversation is loading until the server has answered, and gone once it is deleted", async (t) => {
  const { server, open, connect, answers } = await stage(t);
  const client = await open();
  const [late, missing] = [lookUpView(client, DIRECT), lookUpView(client, CONVERSATION)];
  const seen = [];
  t.after(missing.subscribe(() => {}));
  await assert.rejects(client.lookUp(DIRECT), { code: "lost" });
  assert.equal(missing.getSnapshot(), "loading");
  await connect(client);
  await until("the answer", () => missing.getSnapshot() === "gone");

  // The back end has opened it, and its push is late.
  const { sessions } = server;
  server.sessions = new Set();
  server.write(ANA, ME, "hello");
  server.sessions = sessions;
  answers["conversation:get"] = ({ conversation_id }) =>
    conversation_id === DIRECT ? ok({ conversation_id }) : undefined;
  t.after(late.subscribe(() => seen.push(late.getSnapshot())));
  await until("the row", () => seen.length > 0);
  answers["conversation:get"] = () => refusal("not_found");
  server.commit(server.conversation(DIRECT), ANA, { kind: "left", deleted: true });
  await client.request("ping");
  assert.deepEqual(seen, ["known", "gone"]);
  await client.stop();
  assert.equal(await client.lookUp(DIRECT), null);
});

test("the placeholder client is empty, never connects, and refuses writes", async () => {
  const client = Client.placeholder();
  client.start();
  client.foreground();
  const conversation = client.direct(ANA);
  for (const write of [
    () => client.send(conversation, { files: [{ source: "a", name: "a" }] }),
    () => client.keep(conversation, { draft: "x" }),
    () => client.groups.create("group", [ANA]),
    () => client.setProfile({ name: "x" }),
    () => client.rest("GET", "/v1/devices"),
  ]) {
    await assert.rejects(write, { code: "signed_out" });
  }
  assert.deepEqual([client.isPlaceholder, client.state, await client.flush()], [true, "offline", []]);
  assert.deepEqual(listView(client).getSnapshot(), {
    items: [],
    archivedCount: 0,
    archivedUnread: 0,
    isLoading: false,
  });
});

test("the handshake has the `Tertulia-Native` header only in React Native", async (t) => {
  const extras = [];
  class WebSocket {
    constructor(url, protocols, ...more) {
      extras.push(more);
    }
  }
  const connectOnce = async () => {
    const count = extras.length;
    const client = await Client.open({ url: "ws://127.0.0.1", userId: ME, token: () => ME, WebSocket, fetch: null });
    client.start();
    await until("the socket", () => extras.length > count);
    await client.stop();
  };
  await connectOnce();
  Object.defineProperty(globalThis, "navigator", { value: { product: "ReactNative" }, configurable: true });
  t.after(() => delete globalThis.navigator);
  await connectOnce();
  assert.deepEqual(extras, [[], [{ headers: { "Tertulia-Native": "1" } }]]);
});

test("the user's own reaction marks earlier messages as read, as on the server", async (t) => {
  const { client, conversation } = await (await stage(t)).showing("one", "two");
  assert.equal(client.badge, 2);
  await client.react(conversation, conversation.log.last, "👍");
  await until("the badge", () => client.badge === 0);
});

test("a new device previews a group event that follows the last message, as other devices do", async (t) => {
  const { server, open, connect, setRows } = await stage(t);
  const group = server.conversation(CONVERSATION, [ME, ANA, BRUNO]);
  const last_message = server.commit(group, ANA, { content: "hello" });
  const { id } = server.commit(group, ANA, { kind: "renamed", name: "Readers" });
  setRows(row({ last_seq: 2, last_event_id: id, preview: { ...COUNTS, last_message } }));
  const client = await connect(await open());
  await until("the line", () => rowsOf(client)[0]?.preview.event.id === id);
});

test("a hidden chat counts in no view of the badge", async (t) => {
  const { open, connect, setRows } = await stage(t);
  const kept = { version: 1, hidden_seq: 1, archived: true };
  setRows(directRow({ unread: 1, kept, preview: { ...COUNTS, unread_visible: 1, last_message: directEvent(1) } }));
  const client = await connect(await open());
  await until("the row", () => client.conversation(DIRECT)?.unreadVisible === 1);
  assert.deepEqual([listView(client).getSnapshot().archivedUnread, unreadView(client).getSnapshot()], [0, 0]);
});
