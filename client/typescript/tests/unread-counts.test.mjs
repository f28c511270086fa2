// Unread counts that a row's preview alone would get wrong.

import assert from "node:assert/strict";
import { test } from "node:test";

import { DIRECT, directEvent, directRow, ok, stage } from "./support/app.mjs";
import { deletion } from "./support/events.mjs";
import { until } from "./support/server.mjs";

/**
 * A connected client, whose one conversation has these events. Its row is from when only the first `unread` events had
 * arrived.
 */
async function clientWith(t, events, unread, preview, options) {
  const { server, answers, connect, open, push, setRows } = await stage(t);
  const last = events[unread - 1];
  const row = directRow({
    last_seq: last.seq,
    last_event_id: last.id,
    last_message_no: last.message_no,
    unread: last.message_no,
    preview,
  });
  setRows(row);
  /** What the next requests for the row's preview get. */
  const previews = [];
  answers["conversation:previews"] = ({ conversation_ids: ids }) =>
    ok({ conversations: [{ ...row, preview: ids ? previews.shift() : preview }], has_more: false });
  answers.history = ({ after_seq = 0, before_seq = Infinity, limit }) => {
    const page = events.filter(({ seq }) => seq > after_seq && seq < before_seq).slice(-limit);
    return ok({ conversation_id: DIRECT, events: page, has_more: page[0].seq > 1, last_seq: events.length });
  };
  const client = await connect(await open(options));
  return { server, client, connect, previews, push: (type, data) => push(client, type, data) };
}

const previewOf = (last_message, unread_visible) => ({ last_message, unread_visible, unread_mentions: 0 });
const deleted = (seq) => directEvent(seq, { content: undefined, deleted_at_ms: 1 });

test("unread messages leave the badge when they disappear", async (t) => {
  const timed = { timer: { after_s: 1, from: "sending" }, created_at_ms: Date.now() };
  const events = [directEvent(1), directEvent(2, timed), directEvent(3, timed)];
  const { client } = await clientWith(t, events, 3, previewOf(events[2], 3));
  await until("a badge of 1", () => client.badge === 1);
});

test("a deletion that the preview already includes is not subtracted again", async (t) => {
  const removal = deletion(4, 1, { conversation_id: DIRECT, message_no: 3 });
  const events = [deleted(1), directEvent(2), directEvent(3), removal];
  const { client, push } = await clientWith(t, events, 2, previewOf(events[1], 1));
  await push("dm:new", { message: events[2] });
  await push("dm:deleted", { event: removal });
  await until("all events", () => client.conversation(DIRECT).log.events.length === 4);
  assert.equal(client.badge, 2);
});

test("a row without a preview is counted from all its unread messages", async (t) => {
  const events = [deleted(1), ...Array.from({ length: 19 }, (_, index) => directEvent(index + 2))];
  const { client } = await clientWith(t, events, 20, undefined);
  await until("a badge of 19", () => client.badge === 19);
});

for (const mode of [true, "onScreen"]) {
  test(`a row whose preview was left out is asked for until it has one, with previews: ${mode}`, async (t) => {
    const events = Array.from({ length: 60 }, (_, index) => (index < 5 ? deleted : directEvent)(index + 1));
    const { client, previews } = await clientWith(t, events, 60, undefined, { previews: mode });
    previews.push(undefined, previewOf(events[59], 55));
    await until("a badge of 55", () => client.badge === 55);
  });
}

test("messages that the device holds do not count once a preview says that they have expired", async (t) => {
  const events = [directEvent(1, { mentions_all: true }), directEvent(2), directEvent(3, { mentions_all: true })];
  const { client, push } = await clientWith(t, events, 3, previewOf(events[2], 2));
  const conversation = client.conversation(DIRECT);
  client.show(conversation);
  await until("all events", () => conversation.log.events.length === 3);
  assert.deepEqual([client.badge, conversation.unreadMentions], [2, 1]);
  await push("dm:new", { message: directEvent(4) });
  assert.equal(client.badge, 3);
});

test("a count that is a day old is asked for again on the next connection", async (t) => {
  const events = [directEvent(1), directEvent(2)];
  const { server, client, connect, previews } = await clientWith(t, events, 2, previewOf(events[1], 2));
  await until("a badge of 2", () => client.badge === 2);
  await client.stop();
  previews.push(previewOf(events[1], 1));
  server.welcome = { now_ms: Date.now() + 25 * 3_600_000 };
  await connect(client);
  await until("a badge of 1", () => client.badge === 1);
  assert.equal(server.heardOf("conversation:previews").length, 1);
});

test("the client asks for previews unless they are only for rows on screen", async (t) => {
  for (const previews of [undefined, false, true, "onScreen"]) {
    const { server } = await clientWith(t, [directEvent(1)], 1, previewOf(directEvent(1), 1), { previews });
    await until("a sync", () => server.heardOf("sync").length > 0);
    assert.equal(server.heardOf("sync")[0].data.previews === true, previews !== "onScreen");
  }
});

test("a read receipt of the user's other device counts even if it arrives before the conversation's row", async (t) => {
  const { answers, connect, open, push, setRows } = await stage(t);
  const client = await connect(await open());
  const last = directEvent(3);
  answers.history = () => ok({ conversation_id: DIRECT, events: [last], has_more: true, last_seq: 3 });
  const receipt = { user_id: client.userId, delivered_seq: 3, read_seq: 3, read_message_no: 3 };
  await push(client, "dm:receipt", { conversation_id: DIRECT, ...receipt });
  setRows(directRow({ last_seq: 3, last_event_id: last.id, last_message_no: 3, unread: 3 }));
  await push(client, "resync", { reason: "overflow" });
  await until("the row", () => client.conversation(DIRECT));
  assert.equal(client.conversation(DIRECT).unread, 0);
});
