import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { loginOf } from "../model/accounts.js";
import { Drafts } from "../model/drafts.js";
import { Excerpt, threadSource } from "../model/excerpts.js";
import { isNamed } from "../model/people.js";
import { may } from "../model/rights.js";
import { hashOf, routeOf } from "../model/route.js";
import { foldThreads } from "../model/rows.js";
import { FILES_MAX, Tray, Uploads } from "../model/uploads.js";
import { fullTitleOf, pictureOf } from "../words/names.js";
import { vendored } from "../../vendor.mjs";

const ID = "01ARZ3NDEKTSV4RRFFQ69G5FAV";

test("a name as people write it gives a login that the server takes", () => {
  assert.deepEqual(["ana", " Ana María ", "O'Neil", "a_b-c", "?!"].map(loginOf), [
    "ana",
    "ana-maria",
    "o-neil",
    "a_b-c",
    "",
  ]);
  const logins = ["李明", "李华", "عمر", "x".repeat(40)].map(loginOf);
  assert.equal(new Set(logins).size, 4);
  for (const login of logins) assert.match(login, /^[a-z0-9_-]{1,32}$/);
});

test("a whole name is recognised without case, accents and punctuation, but a vowel sign makes another", () => {
  assert.deepEqual(
    [
      isNamed({ name: "Ana-María" }, "ana maria"),
      isNamed({ name: "Ana María" }, "ana"),
      isNamed({ name: "रमा" }, "राम"),
    ],
    [true, false, false],
  );
});

test("a direct conversation has the back end's title and picture, and a lock leaves only pins", () => {
  const client = { nameOf: () => "Bruno" };
  const settings = { key: "item-7", title: "Red bicycle", picture_url: "https://shop.example/7.jpg", locked: true };
  const chat = { peerId: "bruno", isActive: true, settings };
  assert.equal(fullTitleOf(client, chat), "Red bicycle · Bruno");
  assert.equal(fullTitleOf(client, { ...chat, settings: { key: "item-7", title: "" } }), "Bruno · item-7");
  assert.deepEqual([pictureOf(chat), pictureOf({ isGroup: true, settings })], [settings.picture_url, ""]);
  assert.deepEqual([may(chat, "who_changes"), may(chat, "pin"), may(chat, "who_writes")], [false, true, true]);
});

test("every place has an address, and a wrong address is none", () => {
  for (const place of [
    { kind: "pins" },
    { kind: "thread", id: ID },
    { kind: "at", seq: 12 },
    { kind: "join", code: "0a" },
  ]) {
    assert.deepEqual(routeOf(hashOf(ID, place)), { id: ID, place });
  }
  for (const hash of ["", "#/ana", `#/${ID}/at/0`, `#/${ID}/thread/<b>`]) assert.equal(routeOf(hash), null);
});

test("a long thread without its first message is fetched without a hole", async () => {
  const reply = (seq) => ({ id: `E${seq}`, seq, kind: "message", thread: ID });
  const page = async (_conversation, _id, range) => ({ messages: [reply(range.limit ? 5 : 90)], has_more: true });
  assert.deepEqual(await threadSource({ threads: { page } }, {}, ID).fetch(), { events: [reply(90)], hasOlder: true });
});

test("replies fold away, and leave a line only where their thread is not right above", () => {
  const message = (id, thread, state = "sent") => ({
    type: "message",
    key: id,
    event: { id },
    thread,
    state,
    startsGroup: false,
  });
  const rows = foldThreads([
    message("a"),
    message("b", "a"),
    message("c"),
    message("d", "a"),
    message("e", "a"),
    message("f", "a", "failed"),
  ]);
  assert.deepEqual(
    rows.map((row) => (row.type === "replies" ? `${row.count} in ${row.thread}` : row.key)),
    ["a", "c", "2 in a", "f"],
  );
  assert.ok(rows[1].startsGroup);
});

test("a draft that is too long for the server stays in the window", () => {
  const stored = new Map();
  const storage = {
    getItem: (key) => stored.get(key) ?? null,
    setItem: stored.set.bind(stored),
    removeItem: stored.delete.bind(stored),
  };
  const conversation = { id: ID, kept: { draft: "" } };
  const drafts = new Drafts({ userId: ID, keep: (it, change) => Object.assign(it.kept, change) }, storage);
  drafts.set(conversation, undefined, "ñ".repeat(2049));
  assert.deepEqual([drafts.get(conversation).length, conversation.kept.draft], [2049, ""]);
  drafts.set(conversation, undefined, "short");
  assert.deepEqual([drafts.get(conversation), conversation.kept.draft, stored.size], ["short", "short", 0]);
});

test("a message waits for its files, and is not sent without one that was removed", async () => {
  const finish = new Map();
  const tray = new Tray({ upload: ({ name }) => new Promise((resolve) => finish.set(name, () => resolve({ name }))) });
  const sent = [];
  const message = { text: "See the files", send: ({ attachments }) => sent.push(attachments.map((it) => it.name)) };
  const finished = (name) => (finish.get(name)(), new Promise(setImmediate));
  tray.add(["a", "b", "c"].map((name) => ({ name, type: "text/plain" })));
  tray.sendWith(message);
  await finished("a");
  assert.equal(tray.remove(tray.uploads[2]), message);
  await finished("b");
  assert.deepEqual(sent, []);
  tray.sendWith(message);
  assert.deepEqual([sent, tray.uploads, tray.waiting], [[["a", "b"]], [], null]);
});

test("a tray takes as many files as a message may have", () => {
  const tray = new Tray({ upload: () => new Promise(() => {}) });
  assert.ok(!tray.add(Array.from({ length: FILES_MAX + 1 }, () => ({ type: "text/plain" }))));
  assert.equal(tray.uploads.length, FILES_MAX);
});

test("no file is uploaded for an encrypted conversation, and its message keeps its text", async () => {
  let [isEncrypted, changed] = [false, () => {}];
  const client = {
    on: (_, listener) => ((changed = listener), () => {}),
    isEncrypted: () => isEncrypted,
    checkPlaintext: async () => isEncrypted && Promise.reject({ code: "encrypted" }),
  };
  const signals = [];
  const upload = (_, { signal }) => new Promise((resolve) => ((signal.onabort = resolve), signals.push(signal)));
  const tray = new Uploads({ upload }, client).trayOf({ id: ID });
  tray.add([{ type: "text/plain" }]);
  tray.sendWith({ text: "See the file", send: assert.fail, failed() {} });
  await new Promise(setImmediate);
  isEncrypted = true;
  changed();
  tray.add([{ type: "text/plain" }]);
  await new Promise(setImmediate);
  assert.deepEqual([signals.map((it) => it.aborted), tray.waiting.text], [[true], "See the file"]);
  assert.deepEqual(
    tray.uploads.map((it) => it.attachment),
    [null, null],
  );
  assert.match(tray.uploads[1].failure, /cannot encrypt/);
});

test("an excerpt is fetched again when a message outside the window has changed, and only then", async () => {
  const log = { events: [{ seq: 90 }], firstSeq: 90, lastSeq: 90 };
  let fetches = 0;
  const fetch = async () => ({ events: [{ seq: 3, content: `version ${++fetches}` }] });
  const excerpt = new Excerpt({ log }, { fetch, belongs: ({ seq }) => seq === 3, changed: () => {} });
  const after = async (event) => {
    if (event) log.lastSeq = log.events[log.events.push(event) - 1].seq;
    excerpt.refresh();
    await new Promise(setImmediate);
    return excerpt.events.map(({ content }) => content);
  };
  assert.deepEqual(await after(), ["version 1"]);
  assert.deepEqual(await after({ seq: 91, kind: "edit", message_seq: 4 }), ["version 1"]);
  assert.deepEqual(await after({ seq: 92, kind: "edit", message_seq: 3 }), ["version 2"]);
  assert.deepEqual(await after(), ["version 2"]);
});

test("the vendored files are what the locked packages give", () => {
  for (const [name, text] of Object.entries(vendored())) {
    assert.ok(readFileSync(new URL(`../${name}`, import.meta.url), "utf8") === text, `${name}: run npm run vendor`);
  }
});
