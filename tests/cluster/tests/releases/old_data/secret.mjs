// Opens the phones that 0.5.0 left of Wanda and Xavi, whose app supplies the recovery secret. Wanda's outbox is sent. Then both phones
// read everything, and so does a new one that has only the secret. See phone.mjs for the arguments.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { openPhone } from "./encrypted-phone.mjs";
import { folder, tokens, until } from "./phone.mjs";

const GROUP = "1RSP4QZ0M68ZVFHP660B1R4DDT";
const HISTORY = ["Sealed 1", "Sealed at the café", "Sealed file"];
const UNSENT = ["Unsent sealed", "Unsent sealed file"];
const recoverySecret = () => Uint8Array.from({ length: 32 }, (_, at) => at);

const open = (subfolder, userId) => openPhone(subfolder, { userId, token: tokens[userId], recoverySecret });
const textsOn = (phone) => phone.messages(phone.client.conversation(GROUP)).map((item) => item.text);

async function readsEverything(name, phone) {
  const { client } = phone;
  client.start();
  await until(`${name} lacks the group`, () => client.conversation(GROUP));
  const conversation = client.conversation(GROUP);
  client.show(conversation);
  await until(`${name} has not sent its outbox`, () => client.outgoing(conversation).length === 0);
  const all = [...HISTORY, "While you were away", ...UNSENT];
  await until(`${name} cannot read everything`, () => isDeepStrictEqual(textsOn(phone), all));
  const file = await client.files.uri(phone.messages(conversation).at(-1).event, 0);
  assert.equal(readFileSync(new URL(file), "utf8"), "Flour, eggs, milk");
}

const wanda = await open("encrypted", "wanda");
assert.equal(wanda.deviceId, "01MBC6PBT5BABTQ80J6WR6695E");
const stored = wanda.client.conversation(GROUP);
await wanda.client.loadOlder(stored);
assert.deepEqual(textsOn(wanda), [...HISTORY, ...UNSENT]);
assert.equal(stored.kept.draft, "A sealed draft");
assert.equal((await wanda.client.search.local("cafe")).hits.length, 1);
await readsEverything("Wanda's phone", wanda);

const xavi = await open("peer", "xavi");
assert.equal(xavi.deviceId, "01MBC6PC6HAS9EYYP7XHPYSCEJ");
await readsEverything("Xavi's phone", xavi);

mkdirSync(join(folder, "new"));
const replacement = await open("new", "wanda");
await readsEverything("Wanda's new phone", replacement);
for (const phone of [wanda, xavi, replacement]) await phone.close();
