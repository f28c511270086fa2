import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import {
  closePoll,
  composerOffers,
  conversationView,
  mapsLinkOf,
  messageActions,
  messagesView,
  pinnedBarView,
  pinsView,
  placeMessage,
  pollMessage,
  togglePin,
  vote,
} from "../src/views/index.js";
import { placeOf } from "../src/views/places.js";
import { countVotes, resultOf } from "../src/views/polls/count.js";
import { CLOSING, pollFormOf } from "../src/views/polls/format.js";
import { ok, stage } from "./support/app.mjs";
import { ANA, BRUNO, CONVERSATION, ME } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const itemOf = ({ content, payload }) => ({ text: content, payload });
/** A poll message as it appears in an unencrypted event. */
const plain = ({ content, payload }) => ({ content, custom: payload });
const lunch = (multiple) => pollMessage({ question: "Lunch?", options: ["Pizza", "Salad", "Soup"], multiple });
const votersOf = (poll) => poll.options.map((it) => it.voters);

/** A group with Ana's poll. `open` gives a client that shows it. */
async function withPoll(t, multiple = false) {
  const it = await stage(t);
  const log = it.server.conversation(CONVERSATION, [ME, ANA, BRUNO]);
  const { id, seq } = it.server.commit(log, ANA, plain(lunch(multiple)));
  const about = { kind: "reaction", message_id: id, message_seq: seq };
  const react = (user, emoji, change = "add") => it.server.commit(log, user, { ...about, emoji, change });
  it.answers["thread:get"] = ({ message_id }) => ok({ messages: log.events.filter((it) => it.id === message_id) });
  const open = async () => {
    const client = await it.connect(await it.open({ cache: null }));
    await until("the group", () => client.conversation(CONVERSATION));
    const conversation = client.conversation(CONVERSATION);
    client.show(conversation);
    await until("the events", () => conversation.log.lastSeq === log.events.length);
    const row = () =>
      messagesView(client, CONVERSATION)
        .getSnapshot()
        .items.find((it) => it.poll);
    const settled = async () => {
      await until("the outbox", () => client.unsent.length === 0);
      await client.request("ping");
    };
    return { client, conversation, row, settled };
  };
  const pin = (...messages) => {
    const pinned = messages.map((it) => ({ message_id: it.id, message_seq: it.seq }));
    it.server.commit(log, ANA, { kind: "updated", settings: { seq: log.events.length + 1, pinned } });
  };
  return { ...it, log, react, open, pin };
}

test("a poll is encoded in its message's text, and parses back to what was typed", () => {
  const options = [" *a*\tb ", "", "2. ❤️", "語".repeat(100)];
  const message = pollMessage({ question: "One\r\ntwo?", options, multiple: true });
  assert.deepEqual(message.payload, { type: "tertulia.poll", multiple: true });
  const form = pollFormOf(itemOf(message));
  assert.deepEqual([form.question, ...form.options.map((it) => it.text)], ["One two?", "*a* b", "2. ❤️", options[3]]);
  assert.deepEqual(
    form.options.map((it) => it.reaction),
    ["1. *a* b", "2. 2. ❤", `3. ${"語".repeat(20)}`],
  );
  const secret = pollFormOf({ ...itemOf(message), isEncrypted: true });
  assert.equal(secret.options[0].reaction, "1.");
});

test("an invalid poll is refused with a specific error, and a text of another form is not a poll", () => {
  const many = Array.from({ length: 13 }, (_, number) => `option ${number}`);
  for (const [code, question, options] of [
    ["poll_incomplete", " ", ["a", "b"]],
    ["poll_incomplete", "q", ["a", " "]],
    ["poll_duplicate", "q", ["é", "e\u0301"]],
    ["too_long", "q", many],
  ])
    assert.throws(() => pollMessage({ question, options }), { code });
  const poll = itemOf(lunch());
  const others = [
    ...["", "q\n1. a", "q\n1. a\n3. b", `${poll.text}\nand more`].map((text) => ({ text })),
    ...[{ payload: { type: "poll" } }, { attachments: [{}] }, { isDeleted: true }],
  ];
  for (const other of others) assert.equal(pollFormOf({ ...poll, ...other }), undefined);
});

test("the client reads polls as the server does", () => {
  for (const it of JSON.parse(readFileSync(new URL("../../vectors/polls.json", import.meta.url), "utf8"))) {
    const form = pollFormOf({ text: it.text, custom: it.custom, isEncrypted: it.encrypted });
    assert.deepEqual(form?.options.map((option) => option.reaction) ?? null, it.votes, it.case);
  }
  assert.deepEqual(lunch(true).custom, { type: "tertulia.poll", multiple: true, options: 3 });
});

test("unsent votes change the server's result as the server will", () => {
  const reactions = [
    { emoji: "1. Pizza", count: 7, mine: true },
    { emoji: "2. Salad", count: 2, mine: false },
  ];
  const after = (multiple, ...changes) => {
    const unsent = changes.map((it) => ({ emoji: it.replace("-", ""), change: it.startsWith("-") ? "remove" : "add" }));
    const result = resultOf(pollFormOf(itemOf(lunch(multiple))), { reactions, poll: { voters: 9 } }, unsent);
    return `${result.options.map((it) => it.count)} of ${result.voterCount}`;
  };
  assert.deepEqual(
    [
      after(false, "2. Salad"),
      after(true, "2. Salad"),
      after(false, "-1. Pizza"),
      after(false, "1. Pizza"),
      after(false, CLOSING, "3. Soup"),
    ],
    ["6,3,0 of 9", "7,3,0 of 9", "6,2,0 of 8", "7,2,0 of 9", "7,2,0 of 9"],
  );
});

test("after random votes, the result has each person's last choice before the author closed the poll", () => {
  for (let seed = 1; seed <= 300; seed++) {
    let state = seed;
    const pick = (all) => all[((state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) >>> 16) % all.length];
    const form = pollFormOf(itemOf(lunch(seed % 2 === 0)));
    const emojis = [...form.options, ...form.options, ...form.options].map((it) => it.reaction);
    const events = Array.from({ length: 30 }, () => ({
      sender_id: pick([ME, ANA, BRUNO]),
      emoji: pick([...emojis, "👍", "1. Another", CLOSING]),
      change: pick(["add", "add", "remove"]),
    }));
    const end = events.findIndex((it) => it.sender_id === ANA && it.emoji === CLOSING && it.change === "add");
    const lastAdded = (person, { reaction }) => {
      const at = events.findLastIndex(
        (it, n) => (end < 0 || n < end) && it.sender_id === person && it.emoji === reaction,
      );
      return events[at]?.change === "add" ? at : -1;
    };
    const chose = (person, option) =>
      lastAdded(person, option) >=
      Math.max(0, ...(form.multiple ? [] : form.options.map((it) => lastAdded(person, it))));
    const result = countVotes(form, events, { author: ANA, me: ME });
    const expected = form.options.map((option) => [ME, ANA, BRUNO].filter((person) => chose(person, option)));
    assert.deepEqual(
      [votersOf(result).map((it) => it.toSorted()), result.isClosed],
      [expected, end >= 0],
      `seed ${seed}`,
    );
  }
});

test("merged accounts have one vote, and the author's new account can close", () => {
  const by = (sender_id, emoji) => ({ sender_id, emoji });
  const merges = [{ merged: { from: "old", into: "new" } }, { merged: { from: ANA, into: BRUNO } }];
  const events = [by("old", "1. Pizza"), by(ANA, "3. Soup"), ...merges, by("new", "2. Salad"), by(BRUNO, CLOSING)];
  const result = countVotes(pollFormOf(itemOf(lunch())), events, { author: ANA, me: ME });
  assert.deepEqual([votersOf(result), result.isClosed], [[[], ["new"], [ANA]], true]);
});

for (const multiple of [false, true]) {
  test(`votes are changed and taken back, with ${multiple ? "several choices" : "one choice"}`, async (t) => {
    const { react, open, log } = await withPoll(t, multiple);
    const { client, conversation, row, settled } = await open();
    react(BRUNO, "👍");
    const tap = async (index) => {
      await vote(client, conversation, row(), index);
      const atOnce = votersOf(row().poll);
      await settled();
      assert.deepEqual(votersOf(row().poll), atOnce);
      return row().poll.options.flatMap((it) => (it.isChosen ? it.text : []));
    };
    assert.deepEqual(await tap(0), ["Pizza"]);
    assert.deepEqual(await tap(1), multiple ? ["Pizza", "Salad"] : ["Salad"]);
    // Another device of the user has voted without knowing of this one.
    react(ME, "3. Soup");
    await settled();
    assert.deepEqual(await tap(2), multiple ? ["Pizza", "Salad"] : []);
    assert.deepEqual(row().reactions, [{ emoji: "👍", count: 1, mine: false }]);

    const may = () => messageActions(client, conversationView(client, CONVERSATION).getSnapshot(), row());
    assert.deepEqual([may().vote, may().closePoll, may().forward], [true, false, false]);
    await closePoll(client, conversation, row());
    await settled();
    assert.equal(row().poll.isClosed, false);
    react(ANA, CLOSING);
    await settled();
    const count = log.events.length;
    await tap(2);
    assert.deepEqual([may().vote, log.events.length], [false, count]);
  });
}

test("an edit voids the votes before it, also after the close, and they can be cast again", async (t) => {
  const { server, log, react, open } = await withPoll(t);
  const { client, conversation, row, settled } = await open();
  const edit = async (question) => {
    const about = { kind: "edit", message_id: log.events[0].id, message_seq: 1 };
    server.commit(log, ANA, { ...about, ...plain(pollMessage({ question, options: ["Pizza", "Salad"] })) });
    await settled();
    return [row().poll.voterCount, row().poll.isReset];
  };
  assert.deepEqual(await edit("Dinner?"), [0, false]);
  await vote(client, conversation, row(), 0);
  await settled();
  assert.deepEqual(await edit("What is banned?"), [0, true]);
  await vote(client, conversation, row(), 0);
  await settled();
  assert.deepEqual([log.events.slice(-2).map((it) => it.change), row().poll.voterCount], [["remove", "add"], 1]);
  react(ANA, CLOSING);
  assert.deepEqual(await edit("Who pays?"), [0, true]);
});

test("at the limit of pins, a new pin replaces that of a deleted message", async (t) => {
  const { server, log, open, pin } = await withPoll(t);
  const { client, conversation, row, settled } = await open();
  const pinned = Array.from({ length: 50 }, () => server.commit(log, ANA, { content: "a rule" }));
  pin(...pinned);
  server.commit(log, ANA, { kind: "delete", message_id: pinned[7].id, message_seq: pinned[7].seq });
  await settled();
  await client.stop();
  await togglePin(client, conversation, row());
  assert.deepEqual(
    client.unsent.map((it) => it.data.change),
    [{ unpin: pinned[7].id }, { pin: log.events[0].id }],
  );
});

test("a pinned poll before the window is provisional until its votes are fetched", async (t) => {
  const { server, log, react, open, pin } = await withPoll(t);
  react(BRUNO, "1. Pizza");
  for (let count = 0; count < 450; count++) server.commit(log, BRUNO, { content: "filler" });
  react(BRUNO, "2. Salad");
  // The server has no result for a poll whose voting began before it counted votes.
  log.events[0].reactions = ["1. Pizza", "2. Salad"].map((emoji) => ({ emoji, count: 1 }));
  const { client, settled } = await open();
  pin(log.events[0]);
  await settled();
  const [view, states] = [pinsView(client, CONVERSATION), new Set()];
  const poll = () => view.getSnapshot().items.find((it) => it.poll)?.poll;
  t.after(view.subscribe(() => states.add(poll()?.isProvisional)));
  await until("the count", () => poll()?.isProvisional === false);
  assert.ok(states.has(true));
  assert.deepEqual(votersOf(poll()), [[], [BRUNO], []]);
  react(BRUNO, "2. Salad", "remove");
  await settled();
  assert.deepEqual(votersOf(poll()), [[BRUNO], [], []]);
});

test("the pinned bar cycles through the readable pins, and jumps to a new one", async (t) => {
  const { server, log, open, pin } = await withPoll(t);
  const [a, b, c] = ["a", "b", "c"].map((content) => server.commit(log, ANA, { content }));
  const { client, settled } = await open();
  const bar = pinnedBarView(client, CONVERSATION);
  t.after(bar.subscribe(() => {}));
  const shown = () => `${bar.getSnapshot().message?.text} ${bar.getSnapshot().number}/${bar.getSnapshot().count}`;
  assert.equal(bar.getSnapshot(), null);
  pin(b, a, { id: "expired", seq: 1 });
  await until("the pins", () => bar.getSnapshot() && shown() === "a 1/2");
  bar.next();
  assert.equal(shown(), "b 2/2");
  pin(b, a, c);
  await settled();
  assert.equal(shown(), "c 1/3");
  server.commit(log, ANA, { kind: "delete", message_id: c.id, message_seq: c.seq });
  await settled();
  assert.equal(bar.getSnapshot().count, 2);
});

test("a place has a name, a position or both, and opens in the device's maps", () => {
  const position = { latitude: 1e-7, longitude: -3.703791 };
  const place = placeOf(itemOf(placeMessage({ name: " Bar (A&B)\n#1", position })));
  assert.deepEqual(place, { name: "Bar (A&B) #1", position: { latitude: 0, longitude: -3.70379 } });
  assert.deepEqual(
    ["ios", "android", "web"].map((it) => mapsLinkOf(place, it)),
    [
      "https://maps.apple.com/?ll=0.00000,-3.70379&q=Bar%20%28A%26B%29%20%231",
      "geo:0.00000,-3.70379?q=0.00000,-3.70379(Bar%20%28A%26B%29%20%231)",
      "https://www.openstreetmap.org/?mlat=0.00000&mlon=-3.70379",
    ],
  );
  assert.equal(mapsLinkOf(placeOf(itemOf(placeMessage({ name: "Sol 1" }))), "android"), "geo:0,0?q=Sol%201");
  assert.equal(placeOf(itemOf(placeMessage({ position }))).name, "");
  assert.throws(() => placeMessage({ name: " " }), { code: "place_incomplete" });
  for (const latitude of [91, NaN, "40", null])
    assert.throws(() => placeMessage({ position: { latitude, longitude: 0 } }), { code: "bad_request" });
  const custom = { type: "tertulia.place" };
  for (const text of ["📍", "📍 a\nhttps://evil.example/", "📍 a\nhttps://www.openstreetmap.org/?mlat=99&mlon=1.2.3"])
    assert.equal(placeOf({ text, custom }), undefined);
});

test("the composer offers polls only in groups, also in encrypted ones", () => {
  const offered = (chat, without) =>
    Object.entries(composerOffers({ files: {} }, chat, without)).flatMap(([name, isOn]) => (isOn ? name : []));
  assert.deepEqual(offered({ isGroup: true }, ["voice"]), ["files", "emoji", "polls", "places"]);
  assert.deepEqual(offered({ isGroup: false }, ["files", "emoji"]), ["voice", "places"]);
  assert.deepEqual(offered({ isGroup: true, isEncrypted: true }), ["files", "voice", "emoji", "polls", "places"]);
});

test("a vote that was cast offline does not count for a question that was edited meanwhile", async (t) => {
  const { server, connect, open } = await stage(t);
  const log = server.conversation(CONVERSATION, [ME, ANA, BRUNO]);
  const [kept, edited] = [1, 2].map(() => server.commit(log, ANA, plain(lunch(false))));
  server.intercept = (type, data) =>
    type === "thread:get" ? ok({ messages: log.events.filter((it) => it.id === data.message_id) }) : undefined;
  const client = await connect(await open());
  const group = await until("the group", () => client.conversation(CONVERSATION)).then(() => client.list()[0]);
  await client.stop();
  const votes = [await client.react(group, kept, "1. Pizza"), await client.react(group, edited, "1. Pizza")];
  edited.edited_at_ms = 1;
  await connect(client);
  await until("both", () => votes[1].state === "failed");
  assert.deepEqual(
    [votes[1].reason.code, server.heardOf("dm:react").map((it) => it.data.message_id)],
    ["conflict", [kept.id]],
  );
});

test("a poll is read again when a vote was erased while the device was offline", async (t) => {
  const { server, connect, open } = await stage(t);
  const log = server.conversation(CONVERSATION, [ME, ANA, BRUNO]);
  const resultOf = (count) => ({ reactions: [{ emoji: "1. Pizza", count, mine: false }], poll: { voters: count } });
  const poll = server.commit(log, ANA, plain(lunch(false)));
  const client = await connect(await open());
  const held = () => client.conversation(CONVERSATION)?.log.find(poll.id);
  await until("the poll", held);
  await client.stop();
  const about = { message_id: poll.id, message_seq: poll.seq };
  server.commit(log, ANA, {
    ...about,
    kind: "reaction",
    emoji: "1. Pizza",
    change: "add",
    count: 2,
    poll: { voters: 2 },
  });
  const erased = server.commit(log, BRUNO, { ...about, kind: "unknown" });
  Object.assign(poll, resultOf(1));
  await connect(client);
  await until("the events", () => client.conversation(CONVERSATION).log.lastSeq === erased.seq);
  await until("the result", () => held().reactions[0].count === 1);
});
