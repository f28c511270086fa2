// Which files are refused, which details are sent with a file, and uploads in the background.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { KNOWN_TYPES, VAGUE_TYPES } from "../src/files/media-types.js";
import { messagesView } from "../src/views/index.js";
import { DIRECT } from "./support/app.mjs";
import { ANA } from "./support/events.mjs";
import { never, photo, problem, restStage } from "./support/rest.mjs";
import { until } from "./support/server.mjs";

const send = (client, content) => client.send(client.direct(ANA), content);
const drained = (client) => until("the outbox", () => client.unsent.every((it) => it.state === "failed"));
const file = (name, content_type, more) => photo(name, { name, content_type, ...more });
const video = (name) => file(name, "video/mp4", { thumbnail: photo(`still of ${name}`) });
const LINK = { url: "https://example.com/", title: "Example" };

test("the client knows the same file types as the server", () => {
  const source = readFileSync(new URL("../../../router/src/attachments/media.rs", import.meta.url), "utf8");
  const rows = [...source.matchAll(/^ {4}\("(.+?)", &(\[.*\])\),$/gm)];
  assert.deepEqual(KNOWN_TYPES, Object.fromEntries(rows.map(([, type, names]) => [type, JSON.parse(names)])));
  assert.deepEqual(VAGUE_TYPES.slice(1), JSON.parse(`[${/VAGUE: .* = \[UNKNOWN,(.*?)\];/s.exec(source)[1]}]`));
});

test("a file that the server would refuse is not copied, also offline", async (t) => {
  const { server, online, open, names } = await restStage(t, 14);
  server.welcome.uploads = { max_bytes: 20, content_types: ["image/*", "Text/CSV"] };
  await (await online()).stop();
  const client = await open({ store: { keep: () => assert.fail("copied") } });
  const refusal = (it) => send(client, { files: [photo("fine"), it] }).catch((error) => error.detail);
  assert.equal(await refusal(file("a.exe", "")), "file_type");
  assert.equal(await refusal(file("a.xls", "application/vnd.ms-excel")), "file_type");
  assert.equal(await refusal(photo("x".repeat(21))), "too_large");
  assert.equal(await refusal(photo("", { source: "file:///large.jpg", size: 21 })), "too_large");
  client.files.check({ name: "a.csv", content_type: "application/vnd.ms-excel", size: 20 });
  client.files.check({ name: "IMG.HEIC" });

  const unmeasured = await open({ store: { keep: async () => 21 } });
  await assert.rejects(send(unmeasured, { files: [photo("", { source: "large.jpg" })] }), {
    code: "bad_request",
    detail: "too_large",
  });
  assert.deepEqual([names(), unmeasured.unsent], [[], []]);
});

test("a file that is refused later fails alone, and the rest is sent with the right indexes", async (t) => {
  const { online, faults, sent, chat } = await restStage(t, 14);
  const refusals = { "a.mp4": "`size_bytes`: expected 1 to 9", "b.csv": "`content_type`: not allowed" };
  faults.announce = (_, { body: { filename } }) =>
    refusals[filename] && problem(422, "bad_request", { detail: refusals[filename] });
  const client = await online();
  const files = [video("a.mp4"), file("b.csv", "text/csv"), video("c.mp4")];
  await send(client, { content: "all", files, link: { ...LINK, picture: photo("card") } });
  await drained(client);
  const [{ content, media, link }] = chat.events;
  assert.deepEqual(sent(), [["c.mp4", "still of c.mp4", "card"]]);
  assert.deepEqual([content, media, link.picture], ["all", [null, { thumbnail_of: 0 }, null], 2]);
  assert.deepEqual(
    client.unsent.map(({ uploads, reason }) => [uploads.map((it) => it.name).join(), reason.code, reason.detail]),
    [
      ["a.mp4", "bad_request", "too_large"],
      ["b.csv", "bad_request", "file_type"],
    ],
  );
});

test("sends, edits and forwards keep the media fields and the link card", async (t) => {
  const { open, connect, chat } = await restStage(t);
  const client = await open();
  const files = [file("v.m4a", "audio/x-m4a", { waveform: "AAEC" }), video("v.mp4")];
  await send(client, { files, link: { ...LINK, picture: photo("card") } });
  const newest = () => client.preview(client.direct(ANA));
  const detailsOf = (all) => all.map((it) => it.waveform ?? it.thumbnail_of ?? null);
  assert.deepEqual([detailsOf(newest().uploads), newest().link.picture], [["AAEC", null, 1, null], 3]);
  await drained(await connect(client));
  assert.deepEqual(detailsOf(newest().attachments), ["AAEC", null, 1, null]);

  const { event } = newest();
  await client.edit(client.direct(ANA), event, "edited");
  await client.forward(client.direct(ANA), event);
  await drained(client);
  const media = [{ waveform: "AAEC" }, null, { thumbnail_of: 1 }, null];
  assert.deepEqual(
    chat.events.map((it) => [it.attachments.length, it.media, it.link]),
    Array(3).fill([4, media, { ...LINK, picture: 3 }]),
  );
  assert.doesNotMatch(JSON.stringify(chat.events.map((it) => it.attachments)), /waveform|thumbnail/);
});

test("invalid waveforms and thumbnails beyond the file limit are dropped, and the files are queued", async (t) => {
  const client = await (await restStage(t, 14)).open();
  const many = await send(client, { files: Array(9).fill(video("v.mp4")), link: { ...LINK, picture: photo("card") } });
  assert.deepEqual([many.uploads.length, many.uploads[9].thumbnail_of, many.data.link.picture], [10, 0, undefined]);
  const waveforms = [1, 62, 63, 64, 65, 66].map((length) => Buffer.alloc(length).toString("base64"));
  const odd = await send(client, {
    files: [...waveforms, "", "AAE"].map((waveform) => photo("x", { waveform, thumbnail: photo("") })),
  });
  assert.deepEqual(
    odd.uploads.map((it) => it.waveform),
    [...waveforms.slice(0, 4), ...Array(4).fill(undefined)],
  );
});

test("a picture gets the standard name of its type, whatever name the sender used", async (t) => {
  const { online, commit, calls } = await restStage(t);
  const client = await online();
  await send(client, { files: [file("a.jpg", "image/JPG")] });
  await drained(client);
  assert.equal(calls[0].body.content_type, "image/jpeg");
  const types = { a: "image/jpg", "b.PNG": "application/octet-stream", c: "application/octet-stream" };
  commit({ attachments: Object.entries(types).map(([name, content_type]) => ({ key: name, name, content_type })) });
  await client.request("ping");
  const { attachments } = messagesView(client, DIRECT).getSnapshot().items.at(-1);
  assert.deepEqual(
    attachments.map((it) => it.content_type),
    ["image/jpeg", "image/png", "application/octet-stream"],
  );
});

test("an upload goes on in the background, and its message and the next are sent when it ends", async (t) => {
  const { online, faults, reached, sent, steps } = await restStage(t);
  let finish;
  faults.put = (answer) => new Promise((resolve) => (finish = () => resolve(answer())));
  const client = await online();
  await send(client, { files: [photo("one")] });
  await send(client, "behind");
  await reached("put");
  assert.equal((await client.background({ timeoutMs: 1, keepsUploads: true })).length, 2);
  assert.equal(client.state, "offline");
  finish();
  await until("it is sent, and disconnected again", () => client.unsent.length === 0 && client.state === "offline");
  assert.deepEqual([sent(), steps().join()], [[["one"], "behind"], "announce,put,complete"]);
});

test("stopping aborts an upload that went on in the background", async (t) => {
  const { online, faults, reached, calls } = await restStage(t);
  faults.put = never;
  const client = await online();
  await send(client, { files: [photo("one")] });
  await reached("put");
  await client.background({ timeoutMs: 1, keepsUploads: true });
  await client.stop();
  await until("the abort", () => calls[1].isClosed);
});
