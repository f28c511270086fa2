import assert from "node:assert/strict";
import { test } from "node:test";

import { nodeSqlite, sqliteStorage } from "tertulia-client/sqlite";
import { useConversation, useFile, useMembers, usePeopleSearch, usePresence, useSearch } from "tertulia-react";

import Database from "../../../../tests/sqlite/index.cjs";
import { ANA, BRUNO, CONVERSATION, DIRECT, ME, hook, profiles, ok, stage, until } from "./stage.mjs";

test("search pages on the server, drops what is deleted, and uses the device offline", async (t) => {
  const { server, open, connect, answers } = await stage(t);
  const events = ["café one", "café two"].map((text) => server.write(ANA, ME, text));
  const hits = events.map(({ id, seq }) => ({ conversation_id: DIRECT, message_id: id, seq }));
  answers["search:messages"] = ({ cursor }) => ok(cursor ? { hits: [hits[0]] } : { hits: [hits[1]], next: "n" });
  const client = await connect(await open({ storage: sqliteStorage(nodeSqlite(new Database(":memory:"))) }));
  const search = hook(t, client, (text) => useSearch(text, { delayMs: 0 }), "ca");
  const found = async () => {
    await until("the answer", () => !search.now.isLoading);
    return [search.now.source, ...search.now.hits.map((hit) => hit.seq)];
  };
  search.give("caf");
  assert.deepEqual(await found(), ["server", 2]);
  search.now.loadMore();
  assert.deepEqual(await found(), ["server", 2, 1]);
  assert.deepEqual(
    server.heardOf("search:messages").map(({ data }) => data.text),
    ["caf", "caf"],
  );
  server.commit(server.conversation(DIRECT), ANA, { kind: "delete", message_id: events[1].id, message_seq: 2 });
  await until("it is gone", () => search.now.hits.length === 1);
  await client.stop();
  search.give("cafe");
  assert.deepEqual(search.now.hits, []);
  assert.deepEqual(await found(), ["device", 1]);
});

test("the words of a search in an encrypted conversation stay on the device", async (t) => {
  const { server, open, connect } = await stage(t);
  server.write(ANA, ME, "café");
  const client = await connect(await open({ storage: sqliteStorage(nodeSqlite(new Database(":memory:"))) }));
  await until("the conversation", () => client.conversation(DIRECT));
  client.conversation(DIRECT).applySettings({ seq: 1, encrypted: true });
  const search = hook(t, client, (text) => useSearch(text, { conversationId: DIRECT, delayMs: 0 }), "café");
  await until("the answer", () => !search.now.isLoading);
  assert.deepEqual([search.now.source, server.heardOf("search:messages")], ["device", []]);
});

test("the hooks list members and people, and update on presence and block changes", async (t) => {
  const { server, showing, answers, push } = await stage(t);
  server.commit(server.conversation(CONVERSATION, [ME, ANA, BRUNO]), ANA, { content: "group" });
  const users = [
    { user_id: BRUNO, name: "Bruno", role: "member" },
    { user_id: ANA, name: "Ána", role: "member" },
    { user_id: ME, name: "somebody", role: "owner" },
  ];
  answers["profile:get"] = answers["search:people"] = () => ok({ users });
  answers["profile:sync"] = profiles(users);
  answers["conversation:get"] = () => ok({ role: "owner" });
  answers["conversation:members"] = () => ok({ members: users });
  const { client } = await showing("one");
  const it = hook(t, client, () => ({
    members: useMembers(CONVERSATION)
      .items.map((row) => row.name)
      .join(),
    people: usePeopleSearch("an", { delayMs: 0 })
      .people.map((user) => user.name)
      .join(),
    presence: usePresence(ANA),
    readOnly: useConversation(DIRECT).readOnly,
  }));
  await until("the names", () => it.now.members === "somebody,Ána,Bruno" && it.now.people === "Ána,Bruno");
  await push(client, "presence", { user_id: ANA, online: true });
  assert.deepEqual([it.now.presence.online, it.now.readOnly], [true, null]);
  await push(client, "block:changed", { user_id: ANA, blocked: true });
  assert.deepEqual([it.now.people, it.now.readOnly], ["Bruno", "blocked"]);
});

test("a recycled row never shows another message's file, and a failed download is retried on connecting", async (t) => {
  const { open, connect } = await stage(t);
  const client = await open();
  const downloads = {};
  client.files = {
    peek: () => null,
    uri: ({ id }, _, { signal }) => new Promise((resolve, reject) => (downloads[id] = { resolve, reject, signal })),
  };
  const message = (id) => ({ event: { id }, attachments: [{ key: id }] });
  const file = hook(t, client, (it) => useFile(it, 0), {
    attachments: [],
    uploads: [{ uri: "file:own", progress: 0.5 }],
  });
  assert.deepEqual([file.now.uri, file.now.progress], ["file:own", 0.5]);
  file.give(message("a"));
  downloads.a.resolve("file:a");
  await until("it is there", () => file.now.uri === "file:a");
  file.give(message("b"));
  file.give(message("c"));
  assert.deepEqual([file.now.uri, downloads.b.signal.aborted], [null, true]);
  const failed = downloads.c;
  failed.reject(new Error("offline"));
  await until("it fails", () => file.now.error);
  await connect(client);
  await until("it is retried", () => downloads.c !== failed);
  assert.deepEqual([file.now.isLoading, file.now.error], [true, null]);
});
