// A client that cannot encrypt sends nothing in plain text into an encrypted conversation.

import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage } from "../src/index.js";
import { conversationView } from "../src/views/index.js";
import { DIRECT, ok, refusal, stage } from "./support/app.mjs";
import { ANA, BRUNO, ME, message } from "./support/events.mjs";
import { until } from "./support/server.mjs";

const SEALED = { ciphertext: "c", nonce: "n", tag: "t", key_version: "1", algorithm: "a" };
const ON = { kind: "updated", changed: ["encryption_on"] };
const REFUSED = { code: "encrypted", retryable: false };
const plain = (count) => Array.from({ length: count }, (_, n) => ({ content: `text ${n}` }));

/** A chat in which Ana has written `events`. */
async function chat(t, ...events) {
  const parts = await stage(t, { encryption: "allowed" });
  const { server, answers, open, connect } = parts;
  const log = server.conversation(DIRECT, [ME, ANA]);
  const commit = (fields, sender = ANA) => {
    const settings = fields === ON && { settings: { seq: log.events.length + 1, encryption_on: true } };
    return server.commit(log, sender, { ...fields, ...settings });
  };
  for (const fields of events) commit(fields);
  let version = 0;
  answers["conversation:keep"] = ({ change }) => ok({ kept: { ...change, version: ++version } });
  answers["schedule:set"] = answers["stream:append"] = answers["stream:cancel"] = () => ok();
  return {
    ...parts,
    commit,
    hasLeaked: () => JSON.stringify(server.heard).includes("secret"),
    /** A client that shows the chat, and has loaded its newest page. */
    async show(options) {
      const client = await connect(await open(options));
      const conversation = client.direct(ANA);
      client.show(conversation);
      await until("the events", () => client.isCaughtUp && conversation.log.lastSeq === log.events.length);
      await until(
        "a page",
        () => !conversation.loadingOlder && (conversation.log.events.length >= 50 || !conversation.hasOlder),
      );
      return { client, conversation };
    },
  };
}

async function outcome(item) {
  await until("the item's outcome", () => item.state !== "pending");
  return item.reason?.code ?? item.state;
}

const flushed = (conversation) => until("the kept state is sent", () => !conversation.keeping);

async function* chunks(...parts) {
  for (const part of parts) {
    if (typeof part === "string") yield part;
    else await part();
  }
}

test("every write of plain text is refused, also if the newest message is plain", async (t) => {
  const { show, commit, hasLeaked } = await chat(t, ON);
  const own = commit({ content: "mine" }, ME);
  const { client, conversation } = await show();
  const attachments = [{ key: "k", name: "secret.png", content_type: "image/png", size_bytes: 1 }];
  const writes = {
    send: () => client.send(conversation, "secret"),
    reply: () => client.send(conversation, { content: "secret", reply_to: own.id, thread: own.id }),
    attach: () => client.send(conversation, { attachments }),
    both: () => client.send(conversation, { ...SEALED, content: "secret" }),
    edit: () => client.edit(conversation, own, "secret"),
    forward: () => client.forward(conversation, message(1, { content: "secret" })),
    schedule: () => client.schedule.set(conversation, "secret", Date.now() + 60_000),
    stream: () => client.streams.write(conversation, chunks(assert.fail)),
    check: () => client.checkPlaintext(conversation),
  };
  for (const [name, write] of Object.entries(writes)) await assert.rejects(write, REFUSED, name);
  assert.deepEqual([client.outgoing(conversation), hasLeaked()], [[], false]);
  assert.equal(conversationView(client, DIRECT).getSnapshot().needsEncryption, true);
  assert.equal(await outcome(await client.send(client.direct(BRUNO), "another chat")), "sent");
});

test("an encrypted chat still sends ciphertext, reactions and settings, but no draft", async (t) => {
  const { show, commit, server } = await chat(t, ON);
  const own = commit(SEALED, ME);
  const { client, conversation } = await show();
  assert.equal(await outcome(await client.send(conversation, SEALED)), "sent");
  assert.equal(await outcome(await client.edit(conversation, own, SEALED)), "sent");
  assert.equal(await outcome(await client.react(conversation, own, "👍")), "sent");
  await client.schedule.set(conversation, SEALED, Date.now() + 60_000);
  await client.keep(conversation, { draft: "secret", pinned: true });
  await flushed(conversation);
  assert.deepEqual(server.heardOf("conversation:keep")[0].data.change, { draft: "", pinned: true });
});

test("an encrypted chat's draft stays on the device, across a restart, until it is emptied", async (t) => {
  const { show, open, stored, hasLeaked } = await chat(t, ON);
  const { client, conversation } = await show();
  await client.keep(conversation, { draft: "secret" });
  await flushed(conversation);
  await client.keep(conversation, { pinned: true });
  await flushed(conversation);
  await client.stop();
  assert.deepEqual([conversation.kept.draft, hasLeaked()], ["secret", false]);
  assert.equal((await open({ cache: null })).direct(ANA).kept.draft, "secret");

  const next = await show();
  await next.client.keep(next.conversation, { draft: "" });
  await flushed(next.conversation);
  assert.deepEqual([next.conversation.kept.draft, stored().includes("secret")], ["", false]);
});

test("deleting the conversation removes its draft, and wiping removes the rest", async (t) => {
  const { show, commit, stored } = await chat(t, ON);
  const { client, conversation } = await show();
  await client.keep(conversation, { draft: "secret" });
  await flushed(conversation);
  commit({ kind: "left", deleted: true });
  await until("the draft is gone", () => conversation.isDeleted && !stored().includes("secret"));
  await client.wipe();
  assert.equal(stored(), "[]");
});

for (const [where, later] of [
  ["is the newest", 0],
  ["is among many plain ones", 150],
]) {
  test(`what was written offline stays on the device if a missed setting ${where}`, async (t) => {
    const { show, commit, open, connect, answers, hasLeaked } = await chat(t, ...plain(1));
    const own = commit({ content: "mine" }, ME);
    const before = await show();
    await before.client.stop();
    await before.client.send(before.conversation, "secret message");
    await before.client.edit(before.conversation, own, "secret edit");
    await before.client.keep(before.conversation, { draft: "secret draft" });
    for (const fields of [...plain(later), ON, ...plain(later)]) commit(fields);
    // The list never arrives, so the client can detect encryption only by asking for the settings.
    answers.sync = () => null;

    const client = await connect(await open());
    const conversation = client.direct(ANA);
    const items = client.outgoing(conversation);
    assert.deepEqual(await Promise.all(items.map(outcome)), ["encrypted", "encrypted"]);
    assert.equal(await outcome(await client.retry(items[1])), "encrypted");
    await client.stop();
    // A draft waits for the list.
    delete answers.sync;
    const synced = await connect(await open());
    await flushed(synced.direct(ANA));
    await synced.stop();
    const again = await open();
    const texts = again.outgoing(conversation).map(({ data }) => data.content);
    assert.deepEqual([...texts, again.direct(ANA).kept.draft], ["secret message", "secret edit", "secret draft"]);
    assert.equal(hasLeaked(), false);
  });
}

test("ciphertext does not shut a conversation, also not one that an earlier release has marked", async (t) => {
  const { show, commit } = await chat(t, SEALED);
  commit(SEALED, ME);
  const marks = ["", ".always"].map((end) => [`tertulia.encrypted.${ME}.${DIRECT}${end}`, "1"]);
  const { client, conversation } = await show({ storage: memoryStorage(new Map(marks)) });
  for (const it of [SEALED, "open"]) assert.equal(await outcome(await client.send(conversation, it)), "sent");
  assert.equal(client.needsEncryption(conversation), false);
});

test("nothing is sent while neither the list nor the settings can be read", async (t) => {
  const { open, connect, answers, hasLeaked } = await chat(t, ...plain(1));
  answers.sync = () => null;
  answers["conversation:get"] = () => refusal("internal");
  const client = await connect(await open());
  assert.equal(await outcome(await client.send(client.direct(ANA), "secret")), "internal");
  assert.equal(hasLeaked(), false);
});

test("a message that the server deferred is not retried once encryption has begun", async (t) => {
  const { show, commit, answers, server } = await chat(t, ...plain(1));
  const { client, conversation } = await show();
  answers["dm:send"] = () => (commit(ON), { error: { code: "unavailable", retry_after_ms: 1 } });
  assert.equal(await outcome(await client.send(conversation, "hello")), "encrypted");
  assert.equal(server.heardOf("dm:send").length, 1);
});

test("a stream is cancelled when encryption begins", async (t) => {
  const { show, commit, server, hasLeaked } = await chat(t, ...plain(1));
  const { client, conversation } = await show();
  const begin = async () => {
    await until("a delta", () => server.heardOf("stream:append").length > 0);
    commit(ON);
    await client.request("ping");
  };
  const twoIntervals = () => new Promise((resolve) => setTimeout(resolve, 200));
  await assert.rejects(client.streams.write(conversation, chunks("open", begin, "secret", twoIntervals)), REFUSED);
  await client.request("ping");
  assert.deepEqual([server.heardOf("stream:cancel").length, hasLeaked()], [1, false]);
});

test("an encryption plug-in handles the messages, and a draft written offline stays on the device", async (t) => {
  const { show, commit, connect, server, hasLeaked } = await chat(t, ...plain(1));
  const hook = {
    mayStream: ({ settings }) => !settings.encryption_on,
    writing: (conversation, _, data) => (hook.mayStream(conversation) ? data : { ...data, encrypts: true }),
    sending: async ({ data: { to, temp_id } }) => ({ to, temp_id, ...SEALED }),
    touched() {},
  };
  const { client, conversation } = await show({ encryption: { attach: () => hook } });
  await client.stop();
  await client.keep(conversation, { draft: "secret" });
  commit(ON);
  await connect(client);
  await flushed(conversation);
  await until("the message", () => conversation.log.lastSeq === 2);
  assert.equal(await outcome(await client.send(conversation, "secret")), "sent");
  assert.equal(server.heardOf("dm:send")[0].data.ciphertext, "c");
  assert.deepEqual(
    [client.needsEncryption(conversation), conversation.kept.draft, hasLeaked()],
    [false, "secret", false],
  );
});

test("the setting `encrypted` blocks plain text before any ciphertext", async (t) => {
  const { show, hasLeaked } = await chat(t, { kind: "updated", settings: { seq: 1, encrypted: true } });
  const { client, conversation } = await show();
  await assert.rejects(client.send(conversation, "secret"), REFUSED);
  await client.keep(conversation, { draft: "secret" });
  await flushed(conversation);
  const group = await client.groups.create("Us", [ANA], { encrypted: true });
  await assert.rejects(client.send(group, "secret"), REFUSED);
  assert.equal(hasLeaked(), false);
});
