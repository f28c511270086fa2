// The phones' encryption in a real Hermes VM, on both engines, against a cluster: node encryption.mjs ROUTER_URL

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { Phone } from "./encrypting-phone.mjs";
import { account, device } from "./people.mjs";

const vectors = JSON.parse(readFileSync(new URL("../../../vectors/encryption.json", import.meta.url)));
const TEXTS = ["¿Qué tal la Straße? 🐈", "Precioso, 東京", "Written offline", "On the other engine"];
const [phone, bruno] = [new Phone(await account("ana")), await device(await account("bruno"))];

// The native module is missing, as in Expo Go.
const [engine, reports] = await phone.restart({ module: "missing" });
assert.deepEqual([engine, reports.length], ["javascript", 1]);
assert.deepEqual(...(await phone.step("vectors", vectors)));
await phone.step("connect");
const { id } = await bruno.client.groups.create("Hermes", [phone.account.userId]);
await bruno.send(id, TEXTS[0]);
assert.deepEqual(await phone.step("read", id, 1), TEXTS.slice(0, 1));
await phone.step("send", id, [TEXTS[1]]);
await bruno.reads(id, TEXTS[1]);
await phone.step("stop");

// Offline, in a build whose native module gives wrong results.
const [fallback, [reason]] = await phone.restart({ module: "faulty", hasNetwork: false });
assert.equal(fallback, "javascript");
assert.match(reason, /gave a wrong result/);
assert.deepEqual(await phone.step("read", id, 2), TEXTS.slice(0, 2));
assert.equal(await phone.step("search", "strass"), 1);
await phone.step("send", id, [TEXTS[2]]);

// The native engine continues with the keys that the JavaScript engine stored.
assert.deepEqual(await phone.restart({ module: "sound" }), ["native", []]);
assert.deepEqual(...(await phone.step("vectors", vectors)));
await phone.step("connect");
await bruno.reads(id, TEXTS[2]);
await bruno.send(id, TEXTS[3]);
assert.deepEqual(await phone.step("read", id, 4), TEXTS);

assert.deepEqual(phone.filesWith("Precioso"), ["chat.db"]);
assert.deepEqual(await phone.step("signOut"), { serverKnows: true });
assert.deepEqual(
  [phone.filesWith("Precioso"), phone.filesWith("pickle"), [...phone.secrets.values()]],
  [[], [], [null]],
);
phone.close();
await bruno.close();
