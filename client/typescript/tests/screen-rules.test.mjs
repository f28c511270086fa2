import assert from "node:assert/strict";
import { test } from "node:test";

import {
  Following,
  LinkDraft,
  conversationView,
  listView,
  mayForward,
  messageActions,
  messagesView,
  unreadView,
} from "../src/views/index.js";
import { DIRECT, directRow, stage } from "./support/app.mjs";
import { ANA, BRUNO, CONVERSATION, ME, row } from "./support/events.mjs";
import { until } from "./support/server.mjs";

/** A client that shows a group with these events, each as its sender and its fields. */
async function groupWith(t, ...events) {
  const it = await stage(t);
  const log = it.server.conversation(CONVERSATION, [ME, ANA, BRUNO]);
  for (const [sender, fields] of events) it.server.commit(log, sender, fields);
  const client = await it.connect(await it.open());
  await until("the group", () => client.conversation(CONVERSATION));
  const conversation = client.conversation(CONVERSATION);
  client.show(conversation);
  await until("the events", () => conversation.log.events.length === events.length);
  const rows = (options) => messagesView(client, CONVERSATION, options).getSnapshot().items;
  return { ...it, client, conversation, log, rows };
}

const joins = (id, kind = "joined") => [id, { kind, members: [{ user_id: id, role: "member" }] }];

test("reply, copy, forward, edit, delete and report depend on a message's sender, type and write access", async (t) => {
  const { client, rows } = await groupWith(
    t,
    [ANA, { content: "theirs" }],
    [ME, { content: "mine" }],
    [ME, { content: "An offer", custom: { type: "offer" } }],
  );
  const chat = conversationView(client, CONVERSATION).getSnapshot();
  const options = { messageTypes: { offer: { fromUsers: true } } };
  const offered = (message, more) => {
    const may = messageActions(client, chat, message, { ...options, ...more });
    return ["reply", "copy", "forward", "edit", "delete", "report"].filter((it) => may[it]).join(" ");
  };
  const [theirs, mine, offer] = rows().filter((it) => it.type === "message");
  assert.equal(offered(theirs), "reply copy forward report");
  assert.equal(offered(mine), "reply copy forward edit delete");
  assert.equal(offered(mine, { canWrite: false }), "copy forward delete");
  assert.equal(offered(offer), "reply delete");
  assert.equal(offered({ ...mine, event: null, isStreaming: true }), "copy");
  assert.equal(offered({ ...mine, isEncrypted: true, decryptState: "decrypted" }), offered(mine));
  assert.equal(offered({ ...theirs, text: undefined, isEncrypted: true }), "reply report");
});

test("files can be forwarded only if both chats are encrypted or both are plain", () => {
  const client = { isEncrypted: (it) => it.isEncrypted, needsEncryption: () => false };
  const targets = [false, true].map((isEncrypted) => ({ isActive: true, acceptsCiphertext: true, isEncrypted }));
  const fits = (message) => targets.map((to) => mayForward(client, message, to));
  assert.deepEqual(fits({ attachments: [], isEncrypted: false }), [true, true]);
  assert.deepEqual(fits({ attachments: [{}], isEncrypted: false }), [true, false]);
  assert.deepEqual(fits({ attachments: [{}], isEncrypted: true }), [false, true]);
});

test("others' joins and leaves fold into one line, and are not the preview", async (t) => {
  const { client, rows } = await groupWith(
    t,
    joins(ME),
    joins(ANA),
    [ANA, { content: "hello" }],
    joins("c"),
    joins("d"),
    joins("c", "left"),
  );
  const lines = (options) => rows(options).flatMap((it) => (it.type === "line" ? (it.events?.length ?? 1) : []));
  assert.deepEqual(lines({ lines: "folded" }), [1, 1, 3]);
  assert.deepEqual(lines(), [1, 1, 1, 1, 1]);
  assert.equal(listView(client).getSnapshot().items[0].preview.text, "hello");
});

test("a blocked user's group messages have `isBlocked`, also in quotes and in the list's preview", async (t) => {
  const { server, client, log, rows } = await groupWith(t, [ANA, { content: "rude" }]);
  server.commit(log, BRUNO, { content: "really?", reply_to: log.events[0].id });
  server.commit(log, ANA, { content: "ruder" });
  await client.request("ping");
  const marks = () => [
    ...rows().flatMap((it) => (it.type === "message" ? Boolean(it.isBlocked) : [])),
    Boolean(rows().find((it) => it.quoted).quoted.isBlocked),
    Boolean(listView(client).getSnapshot().items[0].preview.isBlocked),
  ];
  client.blocks.apply({ user_id: ANA, blocked: true });
  assert.deepEqual(marks(), [true, false, true, true, true]);
  client.blocks.apply({ user_id: ANA, blocked: false });
  assert.deepEqual(marks(), [false, false, false, false, false]);
});

test("deleted messages get no unread line", async (t) => {
  const { rows } = await groupWith(t, [ANA, { deleted_at_ms: 1 }], [ANA, { content: "here" }]);
  assert.deepEqual(
    rows().map((it) => it.type),
    ["day", "message", "unread", "message"],
  );
});

test("unread counts filter by type", async (t) => {
  const { setRows, open, connect } = await stage(t);
  setRows(directRow({ unread: 1, last_seq: 1 }), row({ unread: 1, last_seq: 1 }));
  const client = await connect(await open());
  await until("the rows", () => client.list().length === 2);
  client.conversation(DIRECT).settings.type = "support";
  const count = (type) => unreadView(client, undefined, { type }).getSnapshot();
  assert.deepEqual([count(), count("support"), count("other")], [2, 1, 0]);
});

test("auto-scrolling follows new messages, but stops at the first unread one after the user was away", () => {
  const [client, unread] = [{ state: "online", isCaughtUp: true }, { key: "first unread" }];
  const following = new Following(client);
  const stopAt = (row, isWatched = true) => following.stopAt(row, { isWatched });
  following.stopAt(undefined, { isWatched: true, hasUnread: true });
  assert.equal(stopAt(unread), unread, "when it opens");
  assert.deepEqual([stopAt(undefined), stopAt(unread), stopAt(unread)], [undefined, undefined, undefined]);
  client.isCaughtUp = false;
  assert.equal(stopAt(unread), undefined, "during a sync, as after dropped pushes");
  client.isCaughtUp = true;
  assert.deepEqual([stopAt(unread, false), stopAt(unread)], [unread, unread]);
  stopAt(undefined);
  client.state = "offline";
  stopAt(undefined);
  client.state = "online";
  assert.equal(stopAt(unread), unread);
});

test("a draft previews its first link, and a dismissed preview does not return for the same link", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const [asked, draft] = [[], new LinkDraft(() => {})];
  const linkPreview = async (url) => (asked.push(url), { title: url.slice(-1) });
  const type = async (...texts) => {
    for (const text of texts) draft.update(text, { linkPreview });
    t.mock.timers.tick(500);
    await new Promise(setImmediate);
    return draft.link?.title;
  };
  assert.equal(await type("https://example.org/", "a@example.org https://example.org/a"), "a");
  draft.remove();
  assert.equal(await type("see https://example.org/a"), undefined);
  assert.equal(await type("https://example.org/b"), "b");
  assert.equal(await type("never mind"), undefined);
  assert.deepEqual(asked, ["https://example.org/a", "https://example.org/b"]);
});

test("a blocked user's messages stay collapsed after a start without a network", async (t) => {
  const { client, open, push } = await groupWith(t, [ANA, { content: "rude" }]);
  await push(client, "block:changed", { user_id: ANA, blocked: true });
  await client.stop();
  assert.ok((await open()).blocks.has(ANA));
});

test("the unread line is above the first unread message, although the back end has written in the user's name since", async (t) => {
  const { server, setRows, open, connect } = await stage(t);
  const log = server.conversation(CONVERSATION, [ME, ANA, BRUNO]);
  server.commit(log, ANA, { content: "first" });
  server.commit(log, ME, { content: "by the back end", on_behalf: true });
  const { id } = server.commit(log, ANA, { content: "second" });
  const preview = { unread_visible: 2, unread_mentions: 0 };
  setRows(row({ last_seq: 3, last_event_id: id, last_message_no: 3, unread: 2, preview }));
  const client = await connect(await open());
  await until("the group", () => client.conversation(CONVERSATION));
  const view = messagesView(client, CONVERSATION);
  t.after(view.subscribe(() => {}));
  client.show(client.conversation(CONVERSATION));
  await until("the messages", () => view.getSnapshot().items.length > 3);
  assert.deepEqual(
    view.getSnapshot().items.map((it) => it.text ?? it.type),
    ["day", "unread", "first", "by the back end", "second"],
  );
});

test("a link in an encrypted chat is looked up only if the app asks for that", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const lookUps = (...steps) => {
    const [linkPreview, draft] = [t.mock.fn(), new LinkDraft(() => {})];
    for (const options of steps) draft.update("https://example.org/secret", { linkPreview, ...options });
    t.mock.timers.tick(500);
    return linkPreview.mock.callCount();
  };
  assert.equal(lookUps({ isEncrypted: true }), 0);
  assert.equal(lookUps({ isEncrypted: false }, { isEncrypted: true }), 0, "encryption began while the user typed");
  assert.equal(lookUps({ isEncrypted: true, encryptedLinkPreviews: true }), 1);
});
