// What the screens show of encrypted messages.

import assert from "node:assert/strict";
import { test } from "node:test";

import { words } from "../../../web/elements/words/texts.js";
import {
  conversationView,
  eventOfRow,
  mayForward,
  mayRequireEncryption,
  maySendAgain,
  messageActions,
  messagesView,
  summaryOfEvent,
  unreadableByText,
  unreadableLine,
} from "../src/views/index.js";
import { foldUnreadable } from "../src/views/rows.js";
import { DIRECT, stage } from "./support/app.mjs";
import { FakeEncryption, sealed } from "./support/encryption.mjs";
import { ANA, ME } from "./support/events.mjs";
import { until } from "./support/server.mjs";

/** A client that shows these events, each as its sender and its fields. */
async function chatWith(t, events, fields, policy) {
  const { server, open, connect } = await stage(t, { encryption: policy });
  const log = server.conversation(DIRECT, [ME, ANA]);
  for (const [sender, content] of events) server.commit(log, sender, content);
  const encryption = new FakeEncryption(fields);
  const client = await connect(await open({ encryption }));
  const conversation = client.direct(ANA);
  client.show(conversation);
  await until("the events", () => conversation.log.lastSeq === events.length);
  await Promise.all(log.events.map((it) => encryption.decrypt(it)));
  return { client, conversation, encryption, events: conversation.log.events };
}

test("the summary of an arriving message has its decrypted text", async (t) => {
  const { client, events } = await chatWith(t, [
    [ANA, sealed("**At** noon")],
    [ANA, sealed("old", { isOld: true })],
  ]);
  assert.deepEqual(
    events.map((it) => summaryOfEvent(client, words, it)),
    ["At noon", words.keyMissing],
  );
});

test("where the server refuses encryption, nothing is sent until the user agrees to plain text", async (t) => {
  const { client, conversation, encryption } = await chatWith(t, [[ME, sealed("mine")]], {}, "never");
  const offered = () => {
    const message = client.preview(conversation);
    const { reply, edit } = messageActions(client, conversationView(client, DIRECT).getSnapshot(), message);
    return { reply, edit, forwardHere: mayForward(client, message, conversation) };
  };
  assert.deepEqual(offered(), { reply: false, edit: false, forwardHere: false });
  await encryption.setEncrypted(conversation, false);
  assert.deepEqual(offered(), { reply: true, edit: false, forwardHere: true });
});

test("a new group can require encryption if the cluster's policy allows the choice", () => {
  const may = (encryption) => mayRequireEncryption({ features: { createsEncrypted: true, encryption } });
  assert.deepEqual(["unset", "allowed", "never", "required"].map(may), [true, true, false, false]);
});

const outline = (rows) => rows.map((it) => it.unreadable?.count ?? it.text ?? it.key);

test("a run of messages without keys becomes one row, once their keys have had time to arrive", async (t) => {
  const old = sealed("old", { isOld: true });
  const events = [
    [ME, old],
    [ANA, old],
    [ANA, sealed("readable")],
    [ME, old],
  ];
  const { client, conversation, encryption } = await chatWith(t, events);
  client.markRead();
  const view = messagesView(client, DIRECT, { unreadable: "folded" });
  const rows = () => view.getSnapshot().items.filter((it) => it.type === "message");
  const [sentAtMs, now] = [conversation.log.events[0].created_at_ms, t.mock.method(Date, "now")];
  now.mock.mockImplementation(() => sentAtMs);
  assert.equal(rows().length, 4);
  now.mock.mockImplementation(() => sentAtMs + 60_000);
  assert.deepEqual(
    rows().map((it) => it.unreadable ?? it.startsGroup),
    [{ count: 2, isMine: false }, true, { count: 1, isMine: true }],
  );
  assert.equal(eventOfRow(rows()[0]).seq, 2);
  assert.ok(
    messagesView(client, DIRECT)
      .getSnapshot()
      .items.every((it) => !it.unreadable),
  );
  await encryption.restoreBackup(null);
  assert.deepEqual(outline(rows()), ["old", "old", "readable", "old"]);
});

test("a run of unreadable messages appears under its last date, has a limit, and excludes threads", () => {
  const day = (key) => ({ type: "day", key });
  const text = (text) => ({ type: "message", text });
  const lost = (more) => ({ type: "message", decryptState: "key_missing", failures: [], atMs: 0, ...more });
  const folded = (...rows) => outline(foldUnreadable(rows, { onDevice: (ms) => ms }, () => {}));
  assert.deepEqual(folded(day("Mon"), lost(), day("Tue"), lost(), text("b")), ["Tue", 2, "b"]);
  assert.deepEqual(folded(day("Mon"), text("a"), lost(), day("Tue"), lost()), ["Mon", "a", "Tue", 2]);
  assert.deepEqual(folded(day("Mon"), lost(), day("Tue"), text("b")), ["Mon", 1, "Tue", "b"]);
  assert.deepEqual(folded(lost(), lost({ key: "thread", replyCount: 1 }), lost()), [1, "thread", 1]);
  assert.deepEqual(folded(...Array.from({ length: 201 }, () => lost())), [200, 1]);
});

test("the line for a run of unreadable messages says what the user can do", () => {
  const line = (recovery, isMine = false) => unreadableLine(words, { count: 2, isMine }, recovery);
  const fact = "2 messages cannot be read on this device.";
  assert.deepEqual(line("locked"), { text: fact, offersRestore: true });
  for (const recovery of ["none", "used", "supplied"])
    assert.deepEqual(line(recovery), { text: `${fact} You can ask for them to be sent again.`, offersRestore: false });
  assert.equal(line("none", true).text, fact);
  assert.equal(line("awaited").text, `${fact} Your keys have not been restored yet.`);
});

test("a sender sees who cannot read a message, and can send it again if they can write encrypted", () => {
  const names = { userId: ME, nameOf: String };
  assert.equal(
    unreadableByText(names, words, { unreadableBy: ["Ana", "Bea"] }),
    "Ana and Bea cannot read this message.",
  );
  assert.equal(unreadableByText(names, words, {}), "");
  const chats = [{}, { readOnly: "left" }, { isEncrypted: false }, { isEncryptionRefused: true }];
  assert.deepEqual(
    chats.map((it) => maySendAgain({ readOnly: null, isEncrypted: true, ...it })),
    [true, false, false, false],
  );
});
