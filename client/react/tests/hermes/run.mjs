// The client in a real Hermes VM, against a cluster with a bucket: node run.mjs ROUTER_URL

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { bundle, launch } from "./host.mjs";

const HASH = "1QcSHQRnh493V4dIh4eXh1h4kJUI";
const OTHER_HASH = "3OcRJYB4d3h/iIeHeEh3eIhw+j2w";
const TEXTS = ["Mira 🐈", "¿Qué tal la Straße?", "Precioso, 東京", "Hasta luego", "¿Sigues ahí?"];
const url = process.argv[2];
const unique = () => randomBytes(6).toString("hex");

async function rest(login, path, body) {
  const headers = { "content-type": "application/json", ...(login && { authorization: `Bearer ${login.token}` }) };
  const response = await fetch(`${url}/v1${path}`, {
    method: body ? "POST" : "GET",
    headers,
    body: JSON.stringify(body),
  });
  assert.ok(response.ok, `${path}: ${response.status}`);
  return response.json();
}

const code = bundle();
const [ana, bruno] = await Promise.all(
  ["ana", "bruno"].map((name) => rest(null, "/dev/login", { name: name + unique() })),
);
const [userId, peerId] = [ana.user.user_id, bruno.user.user_id];
const brunoSends = async (message) =>
  (await rest(bruno, `/users/${userId}/messages`, { temp_id: unique(), ...message })).message;
const folder = mkdtempSync(join(tmpdir(), "hermes-"));
mkdirSync(join(folder, "files"));
let app;
process.on("exit", () => {
  app?.kill();
  rmSync(folder, { recursive: true });
});

async function restart(network) {
  app?.kill();
  app = await launch(code, folder, network);
  await app.step("open", { url, userId, token: ana.token, peerId });
}

async function shows(count) {
  const rows = await app.step("rows", count);
  assert.deepEqual(
    rows.map((row) => row.text),
    TEXTS.slice(0, count),
  );
  return rows;
}

// Offline: a photo, a text and a push registration. Then the app is killed, and the original photo deleted.
const [photo, reply, source] = [randomBytes(200_000), randomBytes(1_000), join(folder, "original.jpg")];
writeFileSync(source, photo);
await restart({ hasNetwork: false });
const described = { name: "gató.jpg", content_type: "image/jpeg", width: 4, height: 3, placeholder: HASH };
await app.step("send", { content: TEXTS[0], files: [{ source, ...described }] });
await app.step("send", TEXTS[1]);
await app.step("register", { token: unique(), language: "es", events: true });
rmSync(source);
assert.deepEqual(await app.step("read", "🇪🇸 **2*3** 请看www.example.org，谢谢"), [
  "🇪🇸 2*3 请看www.example.org，谢谢",
  ["http://www.example.org"],
  "🇪🇸",
]);

// Online: all of it arrives, in order.
await restart({ hasNetwork: true });
assert.deepEqual(readFileSync(new URL((await shows(2))[0].uploads[0].uri)), photo);
assert.equal(await app.step("connect"), "registered");
assert.equal((await rest(ana, "/devices")).devices[0].language, "es");
await app.step("quietHours", { from_minute: 1320, to_minute: 420 });
assert.equal((await rest(ana, "/notifications")).quiet_hours.from_minute, 1320);

const upload = await rest(bruno, "/attachments", {
  filename: "b.png",
  content_type: "image/png",
  size_bytes: reply.length,
});
await fetch(upload.upload_url, { method: "PUT", headers: upload.headers, body: reply });
const file = await rest(bruno, `/attachments/${upload.attachment_id}/complete`, {
  filename: "b.png",
  ticket: upload.ticket,
});
const { conversation_id } = await brunoSends({ content: TEXTS[2], attachments: [file], placeholders: [OTHER_HASH] });
const history = `/conversations/${conversation_id}/messages`;
assert.equal((await shows(3))[2].attachments[0].placeholder, OTHER_HASH);
assert.deepEqual(readFileSync(new URL(await app.step("file", 2))), reply);
assert.deepEqual(await app.step("react", 2, "👍"), [true, true, false]);

// Sent just before the phone is locked.
await app.step("send", TEXTS[3]);
assert.equal(await app.step("background"), 0);
const stored = (await rest(bruno, history)).events.filter((event) => event.kind === "message");
assert.deepEqual(
  stored.map((event) => event.content),
  TEXTS.slice(0, 4),
);
assert.deepEqual(stored[0].placeholders, [HASH]);
const link = await rest(bruno, `${history}/1/attachments/0`);
assert.deepEqual(Buffer.from(await (await fetch(link.url)).arrayBuffer()), photo);

// Offline again: messages, files and search come from the device, and a notification brings its message.
await restart({ hasNetwork: false });
await shows(4);
assert.deepEqual(await app.step("previews"), [TEXTS[3]]);
assert.deepEqual(readFileSync(new URL(await app.step("file", 0))), photo);
assert.deepEqual(readFileSync(new URL(await app.step("file", 2))), reply);
assert.deepEqual(await app.step("search", "QUE strass"), [TEXTS[1]]);
assert.deepEqual(await app.step("search", "東京"), [`${TEXTS[2]} b.png`]);
const event = await brunoSends({ content: TEXTS[4] });
const data = { type: "message", user_id: userId, conversation_id, event_id: event.id, seq: String(event.seq) };
assert.equal(await app.step("notified", { ...data, event: JSON.stringify(event) }), event.seq);
await shows(5);

await restart({ hasNetwork: true });
assert.deepEqual(await app.step("signOut"), { serverKnows: true });
assert.deepEqual(readdirSync(join(folder, "files")), []);
for (const name of readdirSync(folder).filter((name) => name.startsWith("chat.db"))) {
  assert.ok(!readFileSync(join(folder, name)).includes("Precioso"), `${name} still has a message`);
}
app.kill();
