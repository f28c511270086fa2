// Files and link cards that go through the client's outbox and its cache.

import assert from "node:assert/strict";
import { test } from "node:test";

import { memoryStorage } from "tertulia-client";

import { Stage, eventually } from "./support/stage.mjs";

const HASH = "3OcRJYB4d3h/iIeHeEh3eIhw+j2w";
const file = (name, content_type, more) => ({
  name,
  content_type,
  source: Buffer.from(`secret bytes of ${name}`),
  ...more,
});
const photo = file("secret.jpg", "image/jpeg", { width: 4321, height: 3, placeholder: HASH });

const newest = (app, other) =>
  eventually("a decrypted message", () => {
    const item = app.client.preview(app.with(other));
    return item?.decryptState === "decrypted" && item.event && item;
  });
const contentOf = async (app, folder, event, index) =>
  Buffer.from(folder.get(await app.client.files.uri(event, index))).toString();

test("files and a link card sent offline arrive after a restart, and stay hidden from the server", async (t) => {
  const stage = await Stage.open(t);
  const [folder, storage, beasFolder] = [new Map(), memoryStorage(), new Map()];
  const bea = await stage.app("bea", { folder: beasFolder });
  const offline = await stage.app("ana", { folder, storage, isStarted: false });
  const video = file("secret.mp4", "video/mp4", { duration_ms: 98765, thumbnail: photo });
  const voice = file("secret.m4a", "audio/mp4", { waveform: "AAECAwQF" });
  const link = { url: "https://secret.example/", title: "A secret page", picture: photo };
  await offline.client.send(offline.with(bea), { files: [video, voice], link });
  await offline.close();

  const ana = await stage.app("ana", { profile: offline.profile, folder, storage });
  const { event, files, link: card } = await newest(bea, ana);
  assert.deepEqual(
    files.map((it) => [it.name, it.duration_ms ?? it.waveform ?? it.placeholder, it.thumbnail_of]),
    [
      ["secret.mp4", 98765, undefined],
      ["secret.m4a", "AAECAwQF", undefined],
      ["secret.jpg", HASH, 0],
      ["secret.jpg", HASH, undefined],
    ],
  );
  assert.deepEqual([card.title, card.picture], [link.title, 3]);
  assert.equal(await contentOf(bea, beasFolder, event, 1), "secret bytes of secret.m4a");
  await assert.rejects(bea.client.files.link(event, 1), { code: "encrypted" });
  await eventually("only the plain copies to stay", () => folder.size === 4);

  const seen = [JSON.stringify([stage.server.heard, stage.requests]), ...[...stage.bucket.values()].map(Buffer.from)];
  assert.doesNotMatch(seen.join(), /secret|"width"|"duration_ms"|AAECAwQF|3OcRJYB4|image\/jpeg/);

  stage.delete(event);
  await eventually("the plain copies to go", () => folder.size + beasFolder.size === 0);
});

test("an edit and a forward keep the files, their placeholders and the card", async (t) => {
  const stage = await Stage.open(t);
  const folder = new Map();
  const [ana, bea, cai] = [
    await stage.app("ana", { folder: new Map() }),
    await stage.app("bea"),
    await stage.app("cai", { folder }),
  ];
  const link = { url: "https://example.org/", title: "Example" };
  const sent = await ana.say(bea, { content: "first", files: [photo], link });
  await ana.read(sent);
  await ana.outcome(await ana.client.edit(ana.with(bea), sent, "second"));
  await eventually("the edit", () => bea.client.preview(bea.with(ana))?.text === "second");
  await bea.client.forward(bea.with(cai), (await newest(bea, ana)).event);

  const { event, text, files, link: card } = await newest(cai, bea);
  assert.deepEqual([text, files[0].placeholder, card.title], ["second", HASH, "Example"]);
  assert.equal(await contentOf(cai, folder, event, 0), "secret bytes of secret.jpg");
  assert.doesNotMatch(JSON.stringify(stage.server.heard), /Example|3OcRJYB4|secret/);
});

test("a tampered file is not cached, and content that the server adds is flagged or dropped", async (t) => {
  const stage = await Stage.open(t);
  const folder = new Map();
  const [ana, bea] = [await stage.app("ana", { folder: new Map() }), await stage.app("bea")];
  const sent = await ana.say(bea, { files: [photo] });
  assert.equal(ana.client.preview(ana.with(bea)).lacksEncryption, undefined);
  await ana.close();

  const stored = stage.direct(ana, bea).events[0];
  stage.bucket.get(sent.attachments[0].key)[0] ^= 1;
  stored.link = { url: "https://server.example/", title: "Log in" };
  stored.attachments.push({ key: "k", name: "added.pdf", content_type: "application/pdf", size_bytes: 1 });
  const again = await stage.app("ana", { profile: ana.profile, folder });
  again.client.show(again.with(bea));
  const { event, link, lacksEncryption } = await newest(again, bea);
  assert.deepEqual([link, lacksEncryption], [undefined, true]);
  await assert.rejects(again.client.files.uri(event, 0), { code: "tampered" });
  await eventually("the download to be removed", () => folder.size === 0);
});

test("a file that is uploaded again gets a new ciphertext, which names it", async (t) => {
  const stage = await Stage.open(t);
  const folder = new Map();
  const [ana, bea] = [await stage.app("ana", { folder: new Map() }), await stage.app("bea", { folder })];
  const { intercept } = stage.server;
  stage.server.intercept = (type, data, session) => {
    if (type !== "dm:send") return intercept(type, data, session);
    stage.server.intercept = intercept;
    stage.bucket.delete(data.attachments[0].key);
    return { error: { code: "bad_request", message: "`data.attachments.receipt`: deleted", retryable: false } };
  };
  await ana.client.send(ana.with(bea), { files: [photo] });
  assert.equal(await contentOf(bea, folder, (await newest(bea, ana)).event, 0), "secret bytes of secret.jpg");
});
