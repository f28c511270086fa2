// Watched rooms, without a server.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Clock } from "../src/client/clock.js";
import { Rooms } from "../src/rooms/rooms.js";
import { MessageWindow } from "../src/rooms/window.js";

const message = (seq) => ({ id: `m${seq}`, seq, kind: "message" });
const about = (kind, target, seq) => ({ kind, seq, message_id: `m${target}`, emoji: "+", created_at_ms: 1 });

test("reactions do not push messages out of the window, and are not counted twice", () => {
  const window = new MessageWindow("me", { events: [message(1)], last_seq: 100, has_more: false });
  for (let seq = 2; seq <= 500; seq++) window.add(about("reaction", 1, seq));
  assert.equal(window.messages[0].reactions[0].count, 400);
});

test("a message that is deleted while its page loads is not shown", async () => {
  const window = new MessageWindow("me", { events: [message(4)], last_seq: 4, has_more: true });
  const pages = { 4: [about("reaction", 1, 3)], 3: [message(1), message(2)] };
  const loading = window.extend(async (before) => ({ events: pages[before], last_seq: 4, has_more: before === 4 }));
  window.add(about("delete", 2, 5));
  await loading;
  assert.deepEqual([window.messages, window.hasEarlier], [[message(1), message(4)], false]);
});

test("a room stays closed if another room's listener closes it during an update", () => {
  const rooms = new Rooms({ clock: new Clock("", null), connection: { request: async () => ({}) }, userId: null });
  const [first, second] = [rooms.watch("R"), rooms.watch("R")];
  first.on("change", () => second.close());
  rooms.apply("room:page", { conversation_id: "R", events: [message(1)], last_seq: 1 });
  assert.deepEqual([first.state, second.state, second.messages], ["watching", "ended", []]);
});

/** A room with a pinned poll, and the commands that its session has sent. */
function watched({ userId = "me", page, history, clock = new Clock("", null) } = {}) {
  const asked = [];
  const request = async (_, data) => {
    asked.push(data);
    return { events: history };
  };
  const rooms = new Rooms({ clock, connection: { request }, userId });
  const [room, common] = [rooms.watch("R"), { conversation_id: "R", viewers: 1_000 }];
  const settings = { pinned: [{ message_id: "m1", message_seq: 1 }] };
  rooms.apply("room:page", { ...common, settings, events: [message(1)], last_seq: 1, ...page });
  return { room, asked, update: (fields) => rooms.apply("room:update", { ...common, ...fields }) };
}

const state = (voters, was_reset = false) => ({ voters, closed: false, was_reset });
const total = (seq, emoji, count, voters) => ({ seq, message_id: "m1", emoji, count, poll: state(voters) });

test("totals and events are applied in the order of the log, also to a pin that has left the window", () => {
  const { room, update } = watched();
  update({ events: Array.from({ length: 301 }, (_, index) => message(index + 2)) });
  const own = { kind: "reaction", sender_id: "me", change: "add", ...total(410, "1.", 5, 5) };
  update({ events: [own], totals: [total(410, "1.", 5, 5), total(420, "2.", 4, 9)] });
  assert.deepEqual(room.pinned[0].reactions.map(Object.values), [
    ["1.", 5, true],
    ["2.", 4, false],
  ]);
  update({
    events: [{ ...about("edit", 1, 440), content: "Other?" }],
    totals: [total(430, "1.", 6, 10), total(450, "2.", 1, 1)],
  });
  assert.deepEqual(room.pinned[0].reactions.map(Object.values), [["2.", 1, false]]);
  update({ events: [about("delete", 1, 460)] });
  assert.deepEqual(room.pinned, []);
});

test("no vote is marked as a visitor's own, and a shadow-banned user's second vote replaces the first", () => {
  const visitor = watched({ userId: null });
  visitor.update({ events: [], totals: [total(2, "1.", 1, 1)] });
  assert.deepEqual(visitor.room.pinned[0].reactions.map(Object.values), [["1.", 1, false]]);

  const { room, update } = watched();
  const own = (seq, emoji) => ({ kind: "reaction", sender_id: "me", change: "add", ...total(seq, emoji, 1, 1) });
  update({ events: [own(2, "1."), own(3, "2.")] });
  assert.deepEqual(room.pinned[0].reactions.map(Object.values), [["2.", 1, true]]);
});

test("a host stops being a host when they leave the room", () => {
  const { room, update } = watched();
  update({ events: [{ ...message(2), sender_id: "hanna" }], users: [{ user_id: "hanna" }], hosts: ["hanna"] });
  assert.equal(room.isHost("hanna"), true);
  update({ events: [{ seq: 3, kind: "left", sender_id: "app", members: [{ user_id: "hanna", role: "member" }] }] });
  assert.equal(room.isHost("hanna"), false);
});

test("an older poll that is pinned shows the viewer's own vote", async () => {
  const poll = (mine) => ({ ...message(1), poll: state(1), reactions: [{ emoji: "1.", count: 1, mine }] });
  const { room, update } = watched({ page: { events: [message(2)], last_seq: 2 }, history: [poll(true)] });
  update({ viewers: 1, pinned: { events: [poll(false)], last_seq: 2 } });
  await new Promise((resolve) => room.on("change", resolve));
  assert.equal(room.pinned[0].reactions[0].mine, true);
});

test("a visitor asks for a new page before a link expires by the server's clock, and only once", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const events = [{ ...message(1), attachments: [{ key: "k" }] }];
  t.mock.method(performance, "now", () => Date.now());
  const clock = new Clock("", null);
  clock.welcomed({ now_ms: 7_000_000 });
  const page = { events, files: [{ key: "k", expires_at_ms: 7_300_000 }] };
  const { asked } = watched({ userId: null, page, clock });
  const askedAfter = (ms) => (t.mock.timers.tick(ms), asked.length);
  assert.deepEqual([230_000, 45_000, 600_000].map(askedAfter), [1, 2, 2]);
});
