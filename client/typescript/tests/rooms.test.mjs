// Watched rooms, without a server.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Rooms } from "../src/rooms/rooms.js";
import { MessageWindow } from "../src/rooms/window.js";

const message = (seq) => ({ id: `m${seq}`, seq, kind: "message" });
const about = (kind, target, seq) => ({ kind, seq, message_id: `m${target}`, emoji: "+", created_at_ms: 1 });

test("reactions displace no message, and those that the page includes are not counted again", () => {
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

test("a room that another's listener closes stays closed", () => {
  const rooms = new Rooms({ connection: { request: async () => ({}) }, userId: null });
  const [first, second] = [rooms.watch("R"), rooms.watch("R")];
  first.on("change", () => second.close());
  rooms.apply("room:page", { conversation_id: "R", events: [message(1)], last_seq: 1 });
  assert.deepEqual([first.state, second.state, second.messages], ["watching", "ended", []]);
});
