// Files and devices on the cluster at TERTULIA_URL, with its bucket. Runs the code of docs/build/typescript.md.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";

import { memoryStorage } from "../../src/index.js";
import { photo, temporaryFolder } from "../support/rest.mjs";
import { until } from "../support/server.mjs";

const url = process.env.TERTULIA_URL;
const soon = (what, isSo) => until(what, isSo, 60_000);

async function signIn() {
  const body = JSON.stringify({ name: `u${randomBytes(6).toString("hex")}` });
  const headers = { "content-type": "application/json" };
  const { user, token } = await (await fetch(`${url}/v1/dev/login`, { method: "POST", headers, body })).json();
  const app = { url, platform: "android", version: "1.0.0", storage: memoryStorage() };
  // The first token is refused, so that it has to be renewed.
  return { ...app, userId: user.user_id, token: (refused) => (refused ? token : "outdated") };
}

/** Runs one of the guide's blocks with these variables, and returns the one called `result`. */
function run(index, scope, result) {
  const text = readFileSync(new URL("../../../../docs/build/typescript.md", import.meta.url), "utf8");
  const block = [...text.matchAll(/files.mjs -->\n```js\n(.*?)```/gs)][index][1];
  const code = block.replace(/import (.*) from (.*);/g, "const $1 = await load($2);");
  const program = new signIn.constructor("load", ...Object.keys(scope), `${code}; return ${result};`);
  return program((name) => import(name), ...Object.values(scope));
}

test("a queued photo is sent after a restart, is cached offline, and is deleted with its message", async (t) => {
  process.chdir(temporaryFolder());
  const bytes = randomBytes(3_000_000);
  writeFileSync("beach.jpg", bytes);
  const open = async (options) => {
    const client = await run(0, { options }, "client");
    t.after(() => client.stop());
    return client;
  };
  const options = await signIn();
  const [before, bruno] = [await open(options), await open(await signIn())];
  const chatOf = (client) => client.direct(client === bruno ? options.userId : bruno.userId);
  const itemsOf = (client) => client.timeline(chatOf(client)).filter((it) => it.type === "message" && it.event);
  await run(1, { client: before, conversation: chatOf(before) });
  await before.send(chatOf(before), {
    files: [photo("MZ", { name: "a.exe", content_type: "application/x-msdownload" })],
  });
  await before.send(chatOf(before), { files: [photo("x", { name: `${"ñ ".repeat(99)}.HEIC`, content_type: "" })] });
  await before.send(chatOf(before), "after");
  rmSync("beach.jpg");

  const ana = await open(options);
  assert.deepEqual(await ana.rest("GET", "/v1/devices"), { devices: [] });
  for (const client of [ana, bruno]) {
    client.start();
    client.show(chatOf(client));
  }
  await soon("three messages", () => itemsOf(bruno).length === 3);
  const [item, odd, text] = itemsOf(bruno);
  assert.deepEqual([item.text, odd.attachments[0].content_type, text.text], ["We are here", "image/heic", "after"]);
  const { code, detail } = ana.outgoing(chatOf(ana))[0].reason;
  assert.deepEqual([code, detail], ["bad_request", "file_type"]);
  const uri = await run(2, { client: bruno, item }, "uri");
  assert.ok(bytes.equals(readFileSync(new URL(uri))));

  await ana.edit(chatOf(ana), itemsOf(ana)[0].event, "edited");
  await bruno.forward(chatOf(bruno), item.event);
  await soon("the edit and the forward", () => chatOf(ana).log.lastSeq === 5);
  for (const index of [0, 3]) {
    const { width, height, placeholder } = itemsOf(ana)[index].attachments[0];
    assert.deepEqual([width, height, placeholder], [1600, 1200, "1QcSHQRnh493V4dIh4eXh1h4kJUI"]);
  }
  await ana.stop();

  const later = await open({ ...options, fetch: () => Promise.reject(new Error("offline")) });
  const own = await later.files.uri(item.event, 0);
  assert.ok(bytes.equals(readFileSync(new URL(own))));
  later.start();
  await later.erase(chatOf(later), item.event);
  await soon("both copies to go", () => ![uri, own].some((it) => existsSync(new URL(it))));
});

test("a push device can be registered and removed, and notification preferences are stored", async (t) => {
  process.env.TZ = "Europe/Madrid";
  const token = `ExponentPushToken[${randomBytes(11).toString("hex")}]`;
  const client = await run(3, { options: await signIn(), token }, "client");
  t.after(() => client.stop());
  const devices = async () => {
    await soon("the server's answer", () => client.push.state !== "pending");
    return (await client.rest("GET", "/v1/devices")).devices.map((it) => [it.device_id, it.provider, it.language]);
  };
  assert.deepEqual(await devices(), [[client.push.deviceId, "expo", "es"]]);

  await client.push.setPreviews(false);
  await client.push.setQuietHours({ from_minute: 1320, to_minute: 420 });
  const { previews, quiet_hours } = await client.push.preferences();
  assert.deepEqual([previews, quiet_hours.from_minute, quiet_hours.time_zone], [false, 1320, "Europe/Madrid"]);
  await client.push.setQuietHours(null);
  assert.equal((await client.push.preferences()).quiet_hours, null);

  await client.push.register({ token, provider: "expo", app: "unknown" });
  await devices();
  assert.deepEqual([client.push.state, client.push.error.code], ["refused", "bad_request"]);
  await client.push.unregister();
  assert.deepEqual(await devices(), []);
});
