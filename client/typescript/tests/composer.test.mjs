import assert from "node:assert/strict";
import { test } from "node:test";

import { files, memoryFiles } from "../src/files/index.js";
import { composerView, conversationView, hasDraftFiles, typeOf } from "../src/views/index.js";
import { DIRECT, ok, stage } from "./support/app.mjs";
import { ANA, CONVERSATION, ME } from "./support/events.mjs";
import { until } from "./support/server.mjs";

/** A composer on a screen. `now` has its state and its actions. */
function opened(t, client, id, options) {
  const view = composerView(client, id, options);
  const close = view.subscribe(() => {});
  t.after(close);
  return {
    close,
    get now() {
      return { ...view.getSnapshot(), ...view.actions };
    },
  };
}

async function writing(t, options) {
  const it = await stage(t);
  let version = 10;
  it.answers["conversation:keep"] = ({ change }) => ok({ kept: { version: ++version, ...change } });
  it.server.write(ANA, ME, "question");
  const client = await it.connect(await it.open(options));
  const conversation = client.direct(ANA);
  await until("the message", () => conversation.log.last);
  return { ...it, client, conversation, field: opened(t, client, DIRECT) };
}

test("a reply is sent once however often Send is tapped, and ending an edit restores the draft", async (t) => {
  const { server, client, conversation, field } = await writing(t);
  field.now.setText(" \n");
  assert.equal(field.now.canSend, false);
  field.now.reply(client.preview(conversation));
  field.now.setText(" answer\n");
  assert.deepEqual(await Promise.all([field.now.send(), field.now.send()]), [true, false]);
  await until("it is sent", () => conversation.log.lastSeq === 2);
  const [question, answer] = conversation.log.events;
  assert.deepEqual([answer.content, answer.reply_to, field.now.replyTo], ["answer", question.id, null]);
  assert.equal(server.heardOf("dm:typing")[0].data.typing, true);

  field.now.setText("draft");
  field.now.edit(client.preview(conversation));
  field.now.setText(`${field.now.text}!`);
  await field.now.send();
  assert.deepEqual(
    [client.timeline(conversation).at(-1).text, field.now.text, conversation.kept.draft],
    ["answer!", "draft", "draft"],
  );
});

test("another device's draft replaces an untouched field or merges with typed text, which is then saved", async (t) => {
  const { client, conversation, field, push, open } = await writing(t);
  const elsewhere = (version, draft) =>
    push(client, "conversation:kept", { conversation_id: DIRECT, kept: { version, draft } });
  await elsewhere(1, "laptop");
  assert.equal(field.now.text, "laptop");
  field.now.setText("phone");
  await elsewhere(2, "laptop again");
  assert.equal(field.now.text, "laptop again\nphone");
  await client.background();
  assert.equal((await open()).conversation(DIRECT).kept.draft, "laptop again\nphone");
  field.now.setText("ñ".repeat(2049));
  field.close();
  assert.equal(conversation.kept.draft.length, 2049);
});

test("a reply, and a thread's draft, survive a restart", async (t) => {
  const { client, conversation, field, open, stored } = await writing(t);
  const question = client.preview(conversation);
  const thread = { thread: question.event.id };
  field.now.reply(question);
  field.now.setText("yes");
  opened(t, client, DIRECT, thread).now.setText("in the thread");
  await client.background();

  const later = await open();
  const again = opened(t, later, DIRECT);
  assert.deepEqual([again.now.text, again.now.replyTo.text], ["yes", "question"]);
  assert.equal(opened(t, later, DIRECT, thread).now.text, "in the thread");
  await again.now.send();
  await later.stop();
  assert.equal(later.unsent[0].data.reply_to, question.event.id);
  assert.doesNotMatch(stored(), /replyTo/);
});

test("a link card and custom data are sent with the text, and `sendApart` leaves the text in the field", async (t) => {
  const { client, conversation, field } = await writing(t, { files: files({ store: memoryFiles() }) });
  await client.stop();
  const question = client.preview(conversation);
  field.now.reply(question);
  field.now.setText("see example.com");
  const voice = (bytes) => ({ files: [{ source: new Uint8Array(bytes), name: "voice.m4a", waveform: "AAEC" }] });
  assert.deepEqual([await field.now.sendApart(voice(0)), field.now.error.code], [false, "empty_file"]);
  assert.deepEqual(
    [await field.now.sendApart(voice(9)), field.now.text, field.now.replyTo],
    [true, "see example.com", null],
  );
  await field.now.send({ link: { url: "https://example.com/", title: "Example" }, custom: { n: 1 }, content: "no" });
  const [first, second] = client.unsent;
  assert.deepEqual([first.data.reply_to, first.uploads[0].waveform], [question.event.id, "AAEC"]);
  assert.deepEqual(
    [second.data.content, second.data.link.title, second.data.custom],
    ["see example.com", "Example", { n: 1 }],
  );
});

test("an edit keeps the link card only while the text still contains its URL", async (t) => {
  const { server, client, conversation, field } = await writing(t);
  const link = { url: "https://www.example.com/", title: "Example", picture: 0 };
  server.commit(server.conversation(DIRECT), ME, { content: "see example.com", link, attachments: [{ key: "k" }] });
  await client.request("ping");
  await client.stop();
  const edited = async (text) => {
    field.now.edit(client.preview(conversation));
    field.now.setText(text);
    await field.now.send();
    return [client.preview(conversation).link, client.preview(conversation).attachments.length];
  };
  assert.deepEqual(await edited("look at example.com"), [link, 1]);
  assert.deepEqual(await edited("look at example.com/other"), [undefined, 0]);
  assert.deepEqual(await edited("never mind that"), [undefined, 0]);
});

test("of several files, only the one that the server would refuse is left out", async (t) => {
  const { client, field } = await writing(t, { files: files({ store: memoryFiles() }) });
  client.features.uploads = { max_bytes: 9, content_types: ["image/*"] };
  field.now.addFiles(["a.csv", "b.png"].map((name) => ({ name, source: new Uint8Array(1) })));
  const { files: added, error } = field.now;
  assert.deepEqual([added.map((it) => it.name), error.detail, error.fileName], [["b.png"], "file_type", "a.csv"]);
});

test("a draft is not stored if the encryption plug-in refuses it", async (t) => {
  const writingHook = () => assert.fail("encrypted");
  const { client, field, stored } = await writing(t, {
    encryption: { attach: () => ({ touched() {}, reveal() {}, writing: writingHook }) },
  });
  field.now.setText("secret");
  await client.background();
  assert.equal(field.now.text, "secret");
  assert.doesNotMatch(stored(), /secret/);
});

test("text that was typed before the conversation became encrypted stays on the device", async (t) => {
  const { server, client, field, open } = await writing(t);
  field.now.setText("secret");
  server.commit(server.conversation(DIRECT), ANA, { kind: "updated", settings: { seq: 9, encryption_on: true } });
  await client.request("ping");
  assert.deepEqual([await field.now.send(), field.now.error?.code, field.now.text], [false, "encrypted", "secret"]);
  const chat = conversationView(client, DIRECT).getSnapshot();
  assert.deepEqual([chat.needsEncryption, chat.readOnly], [true, null]);
  await client.background();
  assert.doesNotMatch(JSON.stringify(server.heard), /secret/);
  assert.equal(opened(t, await open(), DIRECT).now.text, "secret");
});

test("a message that cannot be sent stays in the composer, with the error", async (t) => {
  const { client, conversation, field } = await writing(t, { files: files({ store: memoryFiles() }) });
  await client.stop();
  field.now.setText("😀".repeat(4097));
  assert.deepEqual([await field.now.send(), field.now.error.code], [false, "too_long"]);
  field.now.setText("photos");
  field.now.addFiles(Array.from({ length: 11 }, (_, n) => ({ source: new Uint8Array(n), name: `${n}.png` })));
  assert.equal(field.now.error.code, "too_many_files");
  const sent = field.now.send();
  field.now.setText("meanwhile");
  assert.deepEqual([await sent, field.now.error.code, field.now.text], [false, "empty_file", "photos\nmeanwhile"]);
  field.now.removeFile(field.now.files[0]);
  assert.deepEqual([await field.now.send(), client.preview(conversation).uploads.length], [true, 9]);
  while (!client.isFull) await client.send(conversation, "filler");
  field.now.setText("one more");
  assert.deepEqual([await field.now.send(), field.now.error.code, field.now.text], [false, "outbox_full", "one more"]);
});

test("deleting the quoted message cancels the reply, and deleting the conversation clears the draft", async (t) => {
  const { server, client, conversation, field } = await writing(t);
  field.now.reply(client.preview(conversation));
  field.now.setText("unsent");
  const log = server.conversation(DIRECT);
  server.commit(log, ANA, { kind: "delete", message_id: field.now.replyTo.event.id, message_seq: 1 });
  await client.request("ping");
  assert.deepEqual([field.now.replyTo, field.now.text], [null, "unsent"]);
  server.commit(log, ANA, { kind: "left", deleted: true });
  await client.request("ping");
  assert.deepEqual([field.now.text, field.now.canSend], ["", false]);
});

test("a mention matches the longest name, and the picked person if several share it", async (t) => {
  const { server, open, connect } = await stage(t);
  const names = { a: "Ana", am: "Ana María", j1: "José", j2: "José" };
  const log = server.conversation(CONVERSATION, [ME, ...Object.keys(names)]);
  for (const id of Object.keys(names)) server.commit(log, id, { content: "here" });
  const client = await connect(await open());
  await until("the senders", () => client.conversation(CONVERSATION)?.log.last);
  await client.stop();
  for (const [user_id, name] of Object.entries(names)) client.met({ user_id, name });
  const field = opened(t, client, CONVERSATION, { thread: "T" });
  field.now.setText("@jose and @Ana María, write to me@ana.example");
  field.now.setCursor(5);
  assert.deepEqual(
    field.now.suggestions.map((it) => it.userId),
    ["j1", "j2"],
  );
  field.now.mention(field.now.suggestions[1]);
  assert.deepEqual(field.now.suggestions, []);
  await field.now.send();
  const [{ data }] = client.outgoing(client.conversation(CONVERSATION));
  assert.deepEqual(
    [data.content, data.mentions, data.thread],
    ["@José and @Ana María, write to me@ana.example", ["j2", "am"], "T"],
  );
});

test("the message that a draft replies to is updated when it is edited", async (t) => {
  const { server, client, conversation, field } = await writing(t);
  const { id, seq } = server.commit(server.conversation(DIRECT), ME, { content: "ordered" });
  await client.request("ping");
  field.now.reply(client.preview(conversation));
  server.commit(server.conversation(DIRECT), ME, { kind: "edit", message_id: id, message_seq: seq, content: "ready" });
  await until("the new text", () => field.now.replyTo?.text === "ready");
});

test("text that is typed before the client has the conversation is stored once it arrives", async (t) => {
  const { server, answers, open, connect } = await stage(t);
  answers["conversation:keep"] = ({ change }) => ok({ kept: { version: 1, ...change } });
  server.write(ANA, ME, "question");
  const client = await open();
  const early = opened(t, client, DIRECT);
  early.now.setText("too early");
  early.close();
  opened(t, client, DIRECT);
  await connect(client);
  await until("the draft is stored", () => client.conversation(DIRECT)?.kept.draft === "too early");
});

test("an edit removes a photo's caption, and keeps the mention of somebody who has changed their name", async (t) => {
  const { server, open, connect } = await stage(t);
  const log = server.conversation(CONVERSATION, [ME, "a", "b"]);
  for (const id of ["a", "b"]) server.commit(log, id, { content: "here" });
  server.commit(log, ME, { content: "@Ana and @Bea, cmoe!", mentions: ["a", "b"], attachments: [{ key: "k" }] });
  const client = await connect(await open());
  await until("the messages", () => client.conversation(CONVERSATION)?.log.lastSeq === 3);
  await client.stop();
  client.met({ user_id: "a", name: "Anita R." });
  client.met({ user_id: "b", name: "Bea" });
  const [field, message] = [opened(t, client, CONVERSATION), client.preview(client.conversation(CONVERSATION))];
  const edited = async (text) => {
    field.now.edit(message);
    field.now.setText(text);
    await field.now.send();
    const { content, mentions } = client.unsent.at(-1).data;
    return [content, mentions];
  };
  assert.deepEqual(await edited("@Ana and @Bea, come!"), ["@Ana and @Bea, come!", ["b", "a"]]);
  assert.deepEqual(await edited("@Bea, come!"), ["@Bea, come!", ["b"]]);
  assert.deepEqual(await edited(""), [undefined, undefined]);
});

/** Attaches a photo whose preparation ends when the test says so. */
function attachSlowly(field) {
  const slow = {};
  const prepared = new Promise((resolve, reject) => Object.assign(slow, { resolve, reject }));
  field.now.addFiles([{ source: Uint8Array.of(1), name: "raw.jpg" }], () => prepared);
  return slow;
}

test("messages wait in order for a file that is being prepared, and are a stored draft meanwhile", async (t) => {
  const { client, field, open } = await writing(t, { files: files({ store: memoryFiles() }) });
  await client.stop();
  const slow = attachSlowly(field);
  const sent = ["The bike", "Do you like it?"].map((text) => (field.now.setText(text), field.now.send()));
  assert.deepEqual([field.now.text, field.now.files, client.unsent, hasDraftFiles(client)], ["", [], [], true]);
  await client.background();
  assert.equal(opened(t, await open(), DIRECT).now.text, "The bike\nDo you like it?");

  slow.resolve({ source: Uint8Array.of(2), name: "prepared.jpg" });
  assert.deepEqual(await Promise.all(sent), [true, true]);
  assert.deepEqual(
    client.unsent.map(({ data, uploads }) => [data.content, uploads?.[0].name]),
    [
      ["The bike", "prepared.jpg"],
      ["Do you like it?", undefined],
    ],
  );
  assert.deepEqual([field.now.text, client.conversation(DIRECT).kept.draft, hasDraftFiles(client)], ["", "", false]);
});

test("a file that cannot be prepared is not sent, and its caption comes back", async (t) => {
  const { client, field } = await writing(t, { files: files({ store: memoryFiles() }) });
  await client.stop();
  const refusal = { code: "location_not_erased", message: "damaged" };
  attachSlowly(field).reject(refusal);
  await until("it is removed", () => field.now.files.length === 0);
  assert.deepEqual(field.now.error, { ...refusal, fileName: "raw.jpg" });

  const slow = attachSlowly(field);
  const sent = ["The bike", "Hello?"].map((text) => (field.now.setText(text), field.now.send()));
  slow.reject(refusal);
  assert.deepEqual(await Promise.all(sent), [false, true]);
  assert.deepEqual([field.now.text, field.now.files, field.now.error.code], ["The bike", [], refusal.code]);
  assert.deepEqual(
    client.unsent.map(({ data }) => data.content),
    ["Hello?"],
  );
});

test("in a plain conversation a payload travels as `custom`, and reaches its message type", async (t) => {
  const { server, client, conversation, field } = await writing(t);
  const rules = { messageTypes: { offer: { fromUsers: true } } };
  const shown = () => typeOf(rules, client.preview(conversation))?.data;
  const settled = () => until("the outbox", () => client.unsent.length === 0);
  const [first, second] = [
    { type: "offer", price: 5, isFirm: true },
    { type: "offer", price: 4 },
  ];
  await field.now.sendApart({ content: "An offer", payload: first });
  assert.deepEqual(shown(), first);
  await settled();
  const [{ data }] = server.heardOf("dm:send");
  assert.deepEqual([data.custom, data.payload, client.preview(conversation).payload], [first, undefined, first]);
  assert.equal(typeOf({ messageTypes: { offer: {} } }, client.preview(conversation)), null);

  const { event } = client.preview(conversation);
  await Promise.all([
    client.edit(conversation, event, { content: "Less", payload: second }),
    client.edit(conversation, event, "A better offer"),
  ]);
  await settled();
  assert.deepEqual([shown(), server.heardOf("dm:edit").at(-1).data.custom], [second, second]);
});
