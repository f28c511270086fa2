// What the app decides: previews, silent messages, history, clearing, deletion and slow mode.

import assert from "node:assert/strict";
import { test } from "node:test";

import { APP_ID, Conversation, isDirectBetween } from "../src/index.js";
import { DIRECT, directEvent, directRow, ok, refusal, stage } from "./support/app.mjs";
import { ANA, BRUNO, CONVERSATION, ME, message, row, seqs } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const KEYED = "63GD0N3S4Y4J59F8NV62P01049";
const byApp = (seq, kind, fields) => directEvent(seq, { kind, sender_id: APP_ID, content: undefined, ...fields });
const tombstone = (seq) => directRow({ joined_seq: seq, left_seq: seq, last_seq: seq, deleted_seq: seq });
const previewed = (last_message, preview, fields) => {
  const { seq, id } = last_message;
  const counts = { last_seq: seq, last_event_id: id, last_message_no: seq, unread: seq };
  return directRow({
    ...counts,
    preview: { last_message, unread_visible: seq, unread_mentions: 0, ...preview },
    ...fields,
  });
};

test("a keyed conversation's id derives from its two users and key as in Rust, and is used to send", async (t) => {
  assert.ok(isDirectBetween("5T935FPYWKRCB82QF2WB40054R", ANA, ME, "pedido ñ"));
  assert.deepEqual(
    ["order-17", "order-18", undefined].map((key) => isDirectBetween(KEYED, ME, ANA, key)),
    [true, false, false],
  );
  assert.equal(isDirectBetween(KEYED, ME, BRUNO, "order-17"), false);
  const { setRows, open, connect, answers } = await stage(t);
  setRows(directRow({ conversation_id: KEYED }));
  answers["dm:send"] = () => refusal("conflict");
  const client = await connect(await open());
  assert.equal(client.keyed(ANA, "order-18"), null);
  const item = await client.send(client.keyed(ANA, "order-17"), "mine", { tempId: "t", ifLastMessageNo: 0 });
  assert.deepEqual(item.data, { conversation_id: KEYED, content: "mine", temp_id: "t", if_last_message_no: 0 });
  await until("the conflict", () => item.reason?.code === "conflict");
});

test("a sync with previews needs no history request, and its previews are available offline", async (t) => {
  const { server, setRows, open, connect } = await stage(t, { users_open_direct: false });
  setRows(
    previewed(
      directEvent(5),
      { unread_visible: 4, unread_mentions: 2, type: "match", closed: true },
      { settings_seq: 1 },
    ),
  );
  const first = await connect(await open());
  await until("the receipt", () => server.heardOf("dm:delivered")[0]?.data.seq === 5);
  await first.stop();
  assert.equal(server.heardOf("sync")[0].data.previews, true);
  assert.deepEqual([...server.heardOf("history"), ...server.heardOf("conversation:get")], []);

  const client = await open();
  const [it] = client.list();
  assert.deepEqual([client.preview(it).text, it.settings.type, it.isActive], ["text 5", "match", false]);
  assert.deepEqual([it.unread, it.unreadMentions, client.badge], [5, 2, 4]);
  assert.deepEqual(
    { ...client.features },
    {
      opensDirect: false,
      createsGroups: true,
      createsEncrypted: true,
      encryption: "unset",
      uploads: undefined,
      lockedProfileFields: [],
      browsesGroups: false,
    },
  );
  await client.keep(it, { muted_until_ms: Date.now() + 60_000 });
  assert.equal(client.badge, 0);
});

test("live events correct a preview, and a deleted or expired one leaves the storage", async (t) => {
  const { setRows, open, connect, push, stored } = await stage(t);
  const timer = { after_s: 1, from: "sending" };
  const timed = message(1, { content: "brief", timer, created_at_ms: Date.now() });
  setRows(previewed(directEvent(5), { unread_mentions: 1 }), previewed(timed, {}, { conversation_id: KEYED }));
  const client = await connect(await open());
  const it = client.conversation(DIRECT);
  await push(client, "dm:deleted", { event: byApp(6, "delete", { message_no: 5, message_id: "E5", message_seq: 5 }) });
  assert.deepEqual([client.preview(it), it.unreadVisible], [null, 4]);
  await push(client, "dm:new", { message: directEvent(7, { message_no: 6, mentions: [ME] }) });
  assert.deepEqual([client.preview(it).text, it.unread, it.unreadVisible, it.unreadMentions], ["text 7", 6, 5, 2]);
  await until("the timer", () => client.preview(client.conversation(KEYED)) === null);
  await client.stop();
  assert.doesNotMatch(stored(), /text 5|brief/);
});

test("a conversation that the app opens gets its peer, even if its push arrives before its row", async (t) => {
  const { open, connect, push, setRows } = await stage(t);
  const client = await connect(await open());
  await push(client, "conversation:changed", { event: byApp(1, "updated", { changed: ["opened"] }) });
  await client.request("ping");
  assert.equal(client.conversation(DIRECT).peerId, null);
  setRows(directRow());
  await until("the peer", () => client.conversation(DIRECT).peerId === ANA);
});

test("the app's silent message is marked, and is not unread", async (t) => {
  const { showing, push } = await stage(t);
  const { client, conversation } = await showing("hello");
  client.markRead();
  await push(client, "dm:new", { message: byApp(2, "message", { content: "shipped", silent: true, message_no: 1 }) });
  const { text, fromApp, isSilent } = client.preview(conversation);
  assert.deepEqual([text, fromApp, isSilent, conversation.unread, conversation.readNo], ["shipped", true, true, 0, 1]);
});

test("a member who rejoins a group with visible history can page into it, and has nothing unread", () => {
  const group = new Conversation(CONVERSATION, ME);
  group.applyRow(row({ joined_seq: 5, left_seq: 8, last_seq: 8 }));
  group.beginsAtSeq = 9;
  const joined = message(9, { kind: "joined", first_seq: 1, members: [{ user_id: ME, role: "member" }] });
  for (const event of group.log.add(joined)) group.applyEvent(event);
  assert.deepEqual([group.isMember, group.hasOlder, group.unread], [true, true, 0]);
});

test("clearing history works offline, reaches the server, and applies when another device does it", async (t) => {
  const { server, showing, stored, open, connect, answers, push } = await stage(t);
  const before = await showing("secret 1", "secret 2");
  await before.client.stop();
  await before.client.clear(before.conversation);
  assert.deepEqual([before.client.timeline(before.conversation), before.conversation.unread], [[], 0]);
  await before.client.stop();
  assert.doesNotMatch(stored(), /secret/);

  answers["conversation:keep"] = ({ change }) => ok({ kept: { version: 1, ...change } });
  for (const text of ["third", "fourth"]) server.write(ANA, ME, text);
  const client = await connect(await open());
  const it = client.conversation(DIRECT);
  await until("the rest", () => it.log.last && it.keptByServer.cleared_seq === 2);
  assert.deepEqual([seqs(it.log.events), it.hasOlder, it.unread], [[3, 4], false, 2]);
  await push(client, "dm:edited", { event: directEvent(5, { kind: "edit", message_no: 4, message_seq: 3 }) });
  await push(client, "conversation:kept", { conversation_id: DIRECT, kept: { version: 2, cleared_seq: 3 } });
  assert.deepEqual([it.log.events.map((event) => event.content), it.unread], [["fourth", undefined], 1]);
});

test("a deletion after a gap removes the conversation, and a late push does not bring it back", async (t) => {
  const { showing, push, stored } = await stage(t);
  const { client, conversation } = await showing("secret");
  const deleted = [];
  client.on("deleted", ({ id }) => deleted.push(id));
  await push(client, "conversation:changed", { event: byApp(5, "left", { deleted: true }) });
  await push(client, "dm:new", { message: directEvent(4) });
  assert.deepEqual([client.list(), client.shown, deleted, client.timeline(conversation)], [[], null, [DIRECT], []]);
  await assert.rejects(client.send(conversation, "late"), { code: "not_found" });
  await client.stop();
  assert.ok(!stored().includes(DIRECT));
});

for (const [what, latest, listed] of [
  ["deleted", tombstone(2), 0],
  ["deleted and opened again", directRow({ deleted_seq: 2, joined_seq: 3, last_seq: 4 }), 1],
]) {
  for (const cache of [undefined, null]) {
    test(`unsent messages are dropped if their conversation was ${what}, ${cache === null ? "without" : "with"} a cache`, async (t) => {
      const { server, showing, stored, setRows, open, connect } = await stage(t);
      const before = await showing("hello");
      await before.client.stop();
      await before.client.send(before.conversation, "unsent");
      server.conversations.clear();
      setRows(latest);
      const client = await connect(await open({ cache }));
      await client.request("ping");
      await client.stop();
      assert.deepEqual([client.list().length, server.heardOf("dm:send")], [listed, []]);
      assert.doesNotMatch(stored(), cache === null ? /unsent/ : /unsent|hello/);
    });
  }
}

test("unsent messages that reopen a deleted conversation are kept", async (t) => {
  const { setRows, open, connect, answers, push } = await stage(t);
  setRows(tombstone(2));
  answers["dm:send"] = () => null;
  const client = await open();
  const it = client.direct(ANA);
  for (const text of ["one", "two"]) await client.send(it, text);
  await connect(client);
  await push(client, "conversation:changed", {
    event: byApp(3, "joined", { members: [{ user_id: ME, role: "member" }] }),
  });
  assert.deepEqual(
    client
      .timeline(it)
      .slice(1)
      .map((item) => item.text),
    ["one", "two"],
  );
  assert.deepEqual([client.list(), it.kind, it.unread], [[it], "direct", 0]);
});

test("slow mode delays only that group's messages, until the interval ends or the settings change", async (t) => {
  const { server, open, connect, answers } = await stage(t);
  const held = server.conversation(CONVERSATION, [ME, ANA, BRUNO]);
  const client = await connect(await open());
  server.commit(held, ANA, { kind: "updated", settings: { seq: 1, slow_mode_s: 3_600 } });
  const first = server.commit(held, ANA, { content: "first" });
  await client.request("ping");
  const group = client.conversation(CONVERSATION);
  const waits = [3_600_000, 3_600_000, 20];
  answers["dm:send"] = ({ to }) =>
    to || waits.length === 0 ? undefined : { error: { code: "rate_limited", retry_after_ms: waits.shift() } };
  const [one, two, three] = await Promise.all(["one", "two", "three"].map((text) => client.send(group, text)));
  const others = [await client.react(group, first, "👍"), await client.send(client.direct(ANA), "elsewhere")];
  await until("the others", () => others.every((item) => item.state === "sent"));
  assert.deepEqual(
    client.timeline(group).flatMap((item) => item.delayed ?? []),
    [one],
  );
  client.discard(one);
  await until("the next one to wait", () => two.delayedUntilMs);
  server.commit(held, ANA, { kind: "updated", settings: { seq: 4, slow_mode_s: 1 } });
  await until("the last one", () => three.state === "sent");
  assert.deepEqual(
    held.events.flatMap((event) => event.content ?? []),
    ["first", "two", "three"],
  );
});
