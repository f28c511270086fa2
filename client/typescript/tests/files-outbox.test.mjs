// Files in the outbox.

import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { test } from "node:test";

import { memoryStorage } from "../src/index.js";
import { refusal } from "./support/app.mjs";
import { ANA, ME } from "./support/events.mjs";
import { never, photo, problem, read, restStage } from "./support/rest.mjs";
import { until } from "./support/server.mjs";

const send = (client, ...files) => client.send(client.direct(ANA), { files });
const newest = (client) => client.timeline(client.direct(ANA)).at(-1);
const drained = (client) => until("an empty outbox", () => client.outgoing(client.direct(ANA)).length === 0);
const failure = (item) => until("the failure", () => item.state === "failed").then(() => item.reason.code);

test("photos and a text that were written offline arrive in order after a restart", async (t) => {
  const { open, connect, sent, stored, entries } = await restStage(t);
  const before = await open();
  await Promise.all([send(before, photo("one"), photo("two")), before.send(before.direct(ANA), "after")]);
  assert.doesNotMatch(stored(), /file:/);
  const [, record] = [...entries].find(([key]) => key.includes("outbox"));
  assert.deepEqual(Object.keys(JSON.parse(record).data), ["temp_id"], "an older client has nothing to send");

  const client = await open();
  const item = () => client.timeline(client.direct(ANA))[1];
  const uris = item().uploads.map((it) => it.uri);
  assert.deepEqual(uris.map(read), ["one", "two"]);
  const progress = new Set();
  client.on("change", () =>
    progress.add(
      item()
        .uploads?.map((it) => it.progress)
        .join(),
    ),
  );
  await drained(await connect(client));
  assert.deepEqual(sent(), [["one", "two"], "after"]);
  assert.deepEqual([...progress], ["0,0", "1,0", "1,1", undefined]);
  assert.equal(client.files.peek(item().event, 1), uris[1]);
});

for (const step of ["announce", "put", "complete", "dm:send"]) {
  for (const isDone of [false, true]) {
    test(`killed ${isDone ? "after" : "before"} the server's ${step}, the client sends the file once`, async (t) => {
      const { online, failOnce, answers, server, chat, entries, sent, bucket, steps } = await restStage(t);
      let disk;
      const kill = (answer) => {
        disk = new Map(entries);
        killed.stop();
        if (isDone) answer();
        return never();
      };
      failOnce(step, kill);
      answers[step] = (data) => (disk ? undefined : (kill(() => server.commit(chat, ME, data)), null));
      const killed = await online();
      await send(killed, photo("one"));
      await until("the kill", () => disk);

      const client = await online({ storage: memoryStorage(disk) });
      await drained(client);
      assert.deepEqual([sent(), bucket.size], [[["one"]], 1]);
      assert.equal(read(await client.files.uri(chat.events[0], 0)), "one");
      assert.ok(!steps().includes("get"));
    });
  }
}

for (const [what, step, fault, expected] of [
  ["an expired URL", "put", () => [403], "announce put complete announce put complete"],
  [
    "an expired ticket",
    "complete",
    (_, { body }) => (body.ticket === "ticket A1" ? problem(422, "bad_request") : undefined),
    "announce put complete complete announce put complete",
  ],
  ["a proxy's error", "complete", () => [502, "<html>"], "announce put complete complete"],
  [
    "a rate limit",
    "announce",
    () => problem(429, "rate_limited", { retry_after_ms: 1 }),
    "announce announce put complete",
  ],
]) {
  test(`an upload recovers from ${what}`, async (t) => {
    const { online, failOnce, faults, sent, steps } = await restStage(t);
    if (what === "an expired ticket") faults[step] = fault;
    else failOnce(step, fault);
    const client = await online();
    await send(client, photo("one"));
    await drained(client);
    assert.deepEqual([sent(), steps().join(" ")], [[["one"]], expected]);
  });
}

for (const [code, step, answer] of [
  ["upload_failed", "put", [500]],
  ["bad_request", "announce", problem(422, "bad_request")],
  ["rate_limited", "announce", problem(429, "rate_limited", { retry_after_ms: 3_600_000 })],
]) {
  test(`after ${code} the next message is sent, and a retry works after a restart`, async (t) => {
    const { online, faults, sent } = await restStage(t);
    faults[step] = () => answer;
    const before = await online();
    const item = await send(before, photo("one"));
    await before.send(before.direct(ANA), "next");
    assert.equal(await failure(item), code);
    await until("the text", () => sent().length === 1);
    await before.stop();
    delete faults[step];
    const client = await online();
    await client.retry(client.outgoing(client.direct(ANA))[0]);
    await drained(client);
    assert.deepEqual(sent(), ["next", ["one"]]);
  });
}

test("a stalled upload is aborted, and repeated with the same URL", async (t) => {
  const { online, failOnce, sent, calls, bucket } = await restStage(t);
  failOnce("put", never);
  const client = await online({ stallMs: 500 });
  await send(client, photo("one"));
  await drained(client);
  assert.deepEqual([sent(), [...bucket.keys()], calls[1].isClosed], [[["one"]], ["A1"], true]);
});

test("an upload that loses its network waits, and does not fail", async (t) => {
  const { online, faults, answers, server, sent } = await restStage(t);
  const client = await online();
  let losses = 0;
  faults.put = () => (losses++ < 10 ? [500] : undefined);
  answers.ping = () => (server.close(ME, 1001), null);
  await send(client, photo("one"));
  await drained(client);
  assert.deepEqual(sent(), [["one"]]);
});

test("the retry of a refused message renews its receipt without another upload", async (t) => {
  const { online, answers, steps } = await restStage(t);
  const client = await online();
  answers["dm:send"] = () => (delete answers["dm:send"], refusal("blocked"));
  const item = await send(client, photo("one"));
  assert.equal(await failure(item), "blocked");
  await client.retry(item);
  await drained(client);
  assert.deepEqual(steps(), ["announce", "put", "complete", "complete"]);
});

test("cancelling an upload aborts the request, removes the copy and unblocks the next message", async (t) => {
  const { online, faults, reached, calls, sent, names, stored } = await restStage(t);
  faults.put = never;
  const client = await online();
  await send(client, photo("one"));
  const { outgoing } = newest(client);
  await client.send(client.direct(ANA), "next");
  await reached("put");
  client.discard(outgoing);
  await drained(client);
  await until("the clean-up", () => calls[1].isClosed && names().length === 0);
  assert.deepEqual(sent(), ["next"]);
  assert.doesNotMatch(stored(), /photo/);
});

test("a message that another window has cancelled is not stored again or sent", async (t) => {
  const { online, open, faults, stored, sent } = await restStage(t);
  faults.complete = async (answer) => {
    const other = await open();
    other.discard(newest(other).outgoing);
    await other.stop();
    return answer();
  };
  const client = await online();
  await send(client, photo("one"));
  await drained(client);
  assert.deepEqual(sent(), []);
  assert.doesNotMatch(stored(), /photo/);
});

test("going to the background waits for a file that is still being copied", async (t) => {
  const { online, sent } = await restStage(t);
  const client = await online();
  send(client, photo("one"));
  assert.deepEqual(await client.background({ timeoutMs: 20_000 }), []);
  assert.deepEqual(sent(), [["one"]]);
});

test("files that cannot be sent are refused with a specific error, and leave no copy", async (t) => {
  const { open, names, folder } = await restStage(t);
  const client = await open();
  await assert.rejects(send(client, photo("one"), photo("")), { code: "empty_file", message: "photo.jpg is empty" });
  for (const source of [`${folder}/missing`, folder, undefined]) {
    await assert.rejects(send(client, photo("", { source })), { code: "file_unreadable" });
  }
  await assert.rejects(send(client, ...Array(11).fill(photo("x"))), { message: /10 files, not 11/ });
  await assert.rejects(send(await open({ files: undefined }), photo("x")), TypeError);
  assert.deepEqual([names(), client.outgoing(client.direct(ANA))], [[], []]);
});

test("a message is never sent without its files", async (t) => {
  const { open, connect, sent } = await restStage(t);
  const { uploads } = await send(await open(), photo("one"));
  rmSync(new URL(uploads[0].uri));
  for (const [client, code] of [
    [await open({ files: undefined }), "failed"],
    [await open(), "file_missing"],
  ]) {
    assert.equal(await failure(newest(await connect(client)).outgoing), code);
  }
  assert.deepEqual(sent(), []);
});

test("no unencrypted file is uploaded for an encrypted conversation", async (t) => {
  const { open, online, connect, commit, steps, faults, server } = await restStage(t);
  let isOn = true;
  const hook = { mayStream: () => !isOn, writing: (_, __, data) => data, touched() {}, reveal() {} };
  const encrypting = await online({ encryption: { attach: () => hook }, storage: memoryStorage() });
  await assert.rejects(send(encrypting, photo("one")), { code: "encrypted" });
  isOn = false;
  faults.announce = () => void (isOn = true);
  assert.equal(await failure(await send(encrypting, photo("one"))), "encrypted");

  // Without the option, where encryption begins while the device is offline.
  const client = await open();
  await assert.rejects(client.send(client.direct(ANA), { ciphertext: "c", files: [photo("x")] }), {
    code: "encrypted",
  });
  commit({ content: "plain" });
  await connect(client);
  await until("the text", () => newest(client));
  await client.stop();
  const item = await send(client, photo("one"));
  commit({ kind: "updated", settings: { seq: 2, encryption_on: true } });
  commit({ content: "plain again" });
  await connect(client);
  assert.equal(await failure(item), "encrypted");
  await assert.rejects(send(client, photo("two")), { code: "encrypted" });
  assert.deepEqual([steps(), server.heardOf("dm:send")], [["announce"], []]);
});

test("sends, edits and forwards have valid file names, sizes and placeholders", async (t) => {
  const placeholders = [null, "1QcSHQRnh493V4dIh4eXh1h4kJUI"];
  const { online, chat } = await restStage(t);
  const client = await online();
  const odd = photo("one", { name: `C:\\a\\b\n${"😀".repeat(90)}.JPG`, width: NaN, height: null, placeholder: "?" });
  await send(client, odd, photo("two", { width: 639.6, height: 480, placeholder: "1QcSHQRnh493V4dIh4eXh1h4kJUI" }));
  await drained(client);
  const { event, attachments } = newest(client);
  assert.equal(attachments[1].placeholder, placeholders[1]);
  await client.edit(client.direct(ANA), event, "caption");
  await client.forward(client.direct(ANA), event);
  await drained(client);
  const common = { content_type: "image/jpeg", size_bytes: 3 };
  const expected = [
    { ...common, key: "A1", name: `b ${"😀".repeat(62)}.JPG` },
    { ...common, key: "A2", name: "photo.jpg", width: 640, height: 480 },
  ];
  assert.deepEqual(
    chat.events.map((it) => [it.attachments, it.placeholders]),
    Array(3).fill([expected, placeholders]),
  );
});

test("stopping waits until a photo that is being copied, and the text behind it, are stored", async (t) => {
  const { open, stored } = await restStage(t);
  const client = await open();
  void send(client, photo("one"));
  void client.send(client.direct(ANA), "behind");
  await client.stop();
  assert.match(stored(), /photo\.jpg.*behind/);
});

const GONE = { error: { code: "bad_request", message: "`data.attachments.receipt`: deleted", retryable: false } };

test("a file that is gone when its message is sent is uploaded again, and the message keeps its place", async (t) => {
  const { online, answers, bucket, chat, sent, steps } = await restStage(t);
  answers["dm:send"] = ({ attachments }) => (attachments?.[0].key === "A1" ? (bucket.delete("A1"), GONE) : undefined);
  const client = await online();
  const item = await send(client, photo("one"), photo("two"));
  await client.send(client.direct(ANA), "after");
  await drained(client);
  assert.deepEqual([sent(), chat.events[0].temp_id], [[["one", "two"], "after"], item.data.temp_id]);
  assert.equal(steps().filter((it) => it === "put").length, 3);
});

test("a message fails if its receipts are refused twice", async (t) => {
  const { online, answers } = await restStage(t);
  answers["dm:send"] = () => GONE;
  assert.equal(await failure(await send(await online(), photo("one"))), "bad_request");
});

test("a forward and an edit name the message in a receipt that was stored without it", async (t) => {
  const { open, commit } = await restStage(t);
  const old = "0a".repeat(32);
  const attachments = [old, "new.C.7"].map((receipt) => ({ key: receipt, name: "a.jpg", receipt }));
  const [client, message] = [await open(), commit({ attachments })];
  const chat = client.direct(ANA);
  for (const { data } of [await client.forward(chat, message), await client.edit(chat, message, "a caption")]) {
    const receipts = data.attachments.map((it) => it.receipt);
    assert.deepEqual(receipts, [`${old}.${message.conversation_id}.${message.seq}`, "new.C.7"]);
  }
});
