// The read mark moves over what was shown and could be read.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { lastRead } from "../src/model/reading.js";
import { Following, conversationActions, markAsRead, messagesView, threadView } from "../src/views/index.js";
import { DIRECT, ok, stage } from "./support/app.mjs";
import { ANA, BRUNO, ME, message, row } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const HOUR_MS = 3_600_000;
const TIMER = { timer: { after_s: 30, from: "reading" } };
const ENCRYPTED = { content: undefined, ciphertext: "AAAA", algorithm: "tertulia.megolm.v1" };

test("the read mark stops at each kind of message as the shared test vectors say", () => {
  const VISIBILITIES = { n: "nothing", s: "shown", u: "unshown", k: "unreadable", l: "locked" };
  // Each letter is a message, and a capital has a timer. The user has scrolled to the `|`. The number is how many
  // messages the mark passes.
  const cases = { "uus|": 3, "s|ss": 3, "s|sus": 2, "skn|": 1, "sN|n": 2, "k|s": 2, "|n": 0, "u|": 1 };
  const { marks } = JSON.parse(readFileSync(new URL("../../vectors/reading.json", import.meta.url)));
  for (const [messages, count] of Object.entries(marks)) cases[messages.replace(/u*$/, "|$&")] = count;
  for (const [messages, count] of Object.entries(cases)) {
    const letters = [...messages.replace("|", "")];
    const events = letters.map((letter, at) => message(at + 1, letter === letter.toUpperCase() ? TIMER : {}));
    const last = lastRead(events, messages.indexOf("|"), ({ seq }) => VISIBILITIES[letters[seq - 1].toLowerCase()]);
    assert.equal(last?.seq ?? 0, count, messages);
  }
});

/** Ana has written these messages, and the user opens the chat. */
async function opened(t, messages, { settingsSeq } = {}) {
  const world = await stage(t);
  const { server } = world;
  const write = (fields) => server.commit(server.conversation(DIRECT, [ANA, ME]), ANA, { content: "hello", ...fields });
  const events = messages.map(write);
  const client = await world.connect(await world.open());
  const conversation = client.direct(ANA);
  await until("the row", () => conversation.unread === events.length);
  if (settingsSeq) conversation.applySettings({ seq: settingsSeq });
  const view = messagesView(client, DIRECT);
  client.show(conversation);
  await until("a screenful", () => conversation.log.events.length >= Math.min(50, events.length));
  const rows = (from, to) => view.getSnapshot().items.filter((it) => it.seq >= from && it.seq <= to);
  return { ...world, client, conversation, events, view, rows, write };
}

test("a message with a timer stays unread until it was on screen", async (t) => {
  const { conversation, view, rows, server } = await opened(t, Array(30).fill(TIMER));
  view.see(rows(1, 10));
  view.see(rows(21, 30), { isAtEnd: true });
  assert.equal(conversation.unread, 20);
  assert.equal(conversation.log.events[10].waits_for_reading, true);
  view.see(rows(11, 20));
  assert.equal(conversation.unread, 0);
  await until("the mark", () => server.heardOf("dm:read").at(-1)?.data.seq === 30);
});

test("`markRead` before history has loaded does not start the timer of an unseen message", async (t) => {
  const { client, conversation } = await opened(t, [TIMER, ...Array(79).fill({})], { settingsSeq: 1 });
  client.markRead();
  await until("the first message", () => conversation.log.firstSeq === 1);
  await client.request("ping");
  assert.deepEqual([conversation.unread, conversation.log.events[0].waits_for_reading], [80, true]);
  client.markRead();
  assert.deepEqual([conversation.unread, conversation.log.events[0].content], [0, "hello"]);
});

test("`markRead` passes older messages, and fetches them only if they could have a timer", async (t) => {
  for (const settingsSeq of [0, 1]) {
    const { client, conversation } = await opened(t, Array(80).fill({}), { settingsSeq });
    client.markRead();
    await until("the mark", () => conversation.unread === 0);
    assert.equal(conversation.log.firstSeq === 1, settingsSeq === 1);
  }
});

test("a client without encryption leaves ciphertext unread, unless the app has its own algorithm", async (t) => {
  const { client, conversation } = await opened(t, [{ ...ENCRYPTED, algorithm: "own" }, ENCRYPTED, {}]);
  client.markRead();
  assert.equal(conversation.readSeq, 1);
});

test("Mark as read passes everything, also offline and in a chat that is not shown", async (t) => {
  const { client, conversation, server, connect, answers } = await opened(t, [TIMER, ENCRYPTED]);
  answers["conversation:keep"] = () => ok({ kept: { version: 1 } });
  client.show(null);
  await client.stop();
  assert.equal(conversationActions(client, conversation).markRead, true);
  await markAsRead(client, conversation);
  assert.deepEqual([conversation.unread, conversationActions(client, conversation).markRead], [0, undefined]);
  await connect(client);
  await until("the mark", () => server.heardOf("dm:read").at(-1)?.data.seq === 2);
});

test("a reply with a timer counts as read in its thread, not by its collapsed line in the chat", async (t) => {
  const { client, conversation, events, view, write, answers } = await opened(t, [{}, {}]);
  answers["conversation:keep"] = () => ok({ kept: { version: 1 } });
  const replies = [1, 2].map(() => write({ ...TIMER, thread: events[0].id, thread_seq: 1 }));
  await until("the replies", () => conversation.unread === 4);
  view.see(view.getSnapshot().items, { isAtEnd: true });
  assert.equal(conversation.unread, 2);

  const thread = threadView(client, DIRECT, events[0].id);
  const see = ({ id }) => thread.see(thread.getSnapshot().items.filter((it) => it.event?.id === id));
  see(replies[1]);
  assert.deepEqual([thread.readSeq(), conversation.unread], [0, 2]);
  see(replies[0]);
  assert.deepEqual([thread.readSeq(), conversation.unread], [4, 0]);
});

test("auto-scrolling stops at a message with a timer, and does not return to rows that it has passed", async (t) => {
  const { client, rows } = await opened(t, [{}, TIMER, {}]);
  const following = new Following(client);
  const stop = (readSeq) => following.stopAt(following.firstUnread(rows(1, 3), readSeq), { isWatched: true })?.seq;
  assert.deepEqual([stop(3), stop(0), stop(1)], [undefined, undefined, 2]);
  following.passed(rows(3, 3));
  assert.equal(stop(1), undefined);
});

test("timers use the server's clock, also after a restart or when the device's clock is set back", async (t) => {
  const [realNow, fromSending] = [Date.now, { timer: { after_s: 3_600, from: "sending" } }];
  const { server, open, connect } = await stage(t, { now_ms: realNow() });
  server.commit(server.conversation(DIRECT, [ANA, ME]), ANA, { content: "hello", ...fromSending });
  let aheadMs = 2 * HOUR_MS;
  t.mock.method(Date, "now", () => realNow() + aheadMs);
  const first = await connect(await open());
  await until("the message", () => first.direct(ANA).log.last);
  await first.stop();

  const client = await open();
  const text = () => client.excerpt(client.direct(ANA), client.direct(ANA).log.events).at(-1)?.text;
  assert.equal(text(), "hello");
  aheadMs += HOUR_MS;
  assert.equal(text(), undefined);
  aheadMs = 0;
  assert.equal(text(), undefined);
});

test("a clock that is set ahead during a connection expires nothing", async (t) => {
  const realNow = Date.now;
  const { server, open, connect } = await stage(t, { now_ms: realNow() });
  const timer = { after_s: 3_600, from: "sending" };
  server.commit(server.conversation(DIRECT, [ANA, ME]), ANA, { content: "hello", timer });
  const client = await connect(await open());
  await until("the message", () => client.direct(ANA).log.last);
  const states = [];
  client.on("connection", (state) => states.push(state));
  t.mock.method(Date, "now", () => realNow() + 2 * HOUR_MS);
  const text = () => client.excerpt(client.direct(ANA), client.direct(ANA).log.events).at(-1)?.text;
  assert.equal(text(), "hello");
  await until("a new connection", () => states.includes("online"));
  assert.equal(text(), "hello");
  assert.ok(client.clock.now() < realNow() + HOUR_MS);
});

test("a timer that has started on another device is not lengthened by being offline", async (t) => {
  const realNow = Date.now;
  const { server, open, connect, setRows } = await stage(t, { now_ms: realNow() });
  const sent = server.commit(server.conversation(DIRECT, [ANA, ME]), ANA, { content: "hello", ...TIMER });
  const first = await connect(await open());
  await until("the message", () => first.direct(ANA).log.last?.waits_for_reading && first.isCaughtUp);
  await first.stop();

  t.mock.method(Date, "now", () => realNow() + HOUR_MS);
  server.welcome.now_ms = Date.now();
  const read = { last_seq: 1, last_event_id: sent.id, read_seq: 1, unread: 0 };
  setRows(row({ conversation_id: DIRECT, kind: "direct", peer_id: ANA, ...read }));
  const client = await connect(await open());
  await until("the row", () => client.direct(ANA).unread === 0);
  assert.equal(client.direct(ANA).log.last.content, undefined);
});

test("an unreadable message that was sent again does not hold back the read mark", async (t) => {
  const { client, conversation, view, rows } = await opened(t, [{ ...ENCRYPTED, ...TIMER }, {}]);
  view.see(rows(1, 2), { isAtEnd: true });
  assert.equal(conversation.unread, 2);
  const range = { reader_id: ME, sender_id: ANA, from_seq: 1, to_seq: 1, state: "sent_again" };
  conversation.applyKept({ version: 1, unreadable: [range] });
  client.markRead();
  assert.equal(conversation.unread, 0);
});

test("a restart sends no mark for what another device has read", async (t) => {
  const { connect, open, server, setRows } = await stage(t);
  setRows(row({ last_seq: 2, read_seq: 2, unread: 0 }));
  const first = await connect(await open());
  await until("the row", () => first.list().length > 0);
  await first.stop();
  const client = await connect(await open());
  await client.background();
  assert.deepEqual(server.heardOf("dm:read"), []);
});

test("a group's read receipts are fetched again when the group is reopened", async (t) => {
  const { answers, connect, open, setRows } = await stage(t);
  const own = message(2, { sender_id: ME });
  const bruno = { user_id: BRUNO, role: "member", joined_seq: 1, delivered_seq: 0, read_seq: 0 };
  setRows(row({ kind: "group", last_seq: 2, last_event_id: own.id, read_seq: 2, unread: 0 }));
  answers.history = () => ok({ events: [own], last_seq: 2, has_more: false });
  answers["conversation:get"] = () => ok({ members: 2, role: "member" });
  answers["conversation:members"] = () => ok({ members: [bruno], has_more: false });
  const client = await connect(await open());
  await until("the group", () => client.list().length > 0);
  const [group] = client.list();
  client.show(group);
  await until("its members", () => group.members && group.log.last);
  client.show(null);
  assert.equal(group.progress(2), "sent");

  bruno.read_seq = 2;
  client.show(group);
  await until("the ticks", () => group.progress(2) === "read" && group.members.get(BRUNO).read_seq === 2);
});

/** The server answers reports only once `answer` is called. */
async function withCiphertext(t) {
  const world = await opened(t, [ENCRYPTED, ENCRYPTED]);
  const { answers, server } = world;
  answers["conversation:keep"] = () => ({ error: { code: "unavailable" } });
  const answer = () =>
    (answers["conversation:keep"] = ({ unreadable }) =>
      ok({ kept: { version: 1, unreadable: unreadable && [unreadable] } }));
  return { ...world, answer, heard: (type) => server.heardOf(type).map((it) => it.data) };
}

test("a read mark past unreadable messages waits for their report, also in a write or after a restart", async (t) => {
  const { client, conversation, answer, heard, open, connect } = await withCiphertext(t);
  markAsRead(client, conversation);
  await client.send(conversation, ENCRYPTED);
  await until("the write and the report", () => heard("dm:send").length * heard("conversation:keep").length > 0);
  assert.deepEqual([conversation.unread, heard("dm:send")[0].seen_seq], [0, 0]);
  const range = { reader_id: ME, sender_id: ANA, from_seq: 1, to_seq: 2, state: "unreadable" };
  assert.deepEqual(heard("conversation:keep")[0].unreadable, range);

  await client.stop();
  const before = heard("conversation:keep").length;
  await connect(await open());
  await until("further attempts", () => heard("conversation:keep").length > before + 2);
  assert.deepEqual(heard("dm:read"), []);
  answer();
  await until("the mark", () => heard("dm:read").length > 0);
});

test("clearing a history reports its unreadable messages first", async (t) => {
  const { client, conversation, answer, heard } = await withCiphertext(t);
  answer();
  await client.clear(conversation);
  await until("both", () => heard("conversation:keep").length === 2);
  assert.deepEqual(
    heard("conversation:keep").map((it) => it.unreadable?.to_seq ?? it.change),
    [2, { cleared_seq: 2 }],
  );
});
