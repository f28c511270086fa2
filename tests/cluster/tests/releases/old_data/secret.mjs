// Opens the phones that a release left of two users, whose app supplies the recovery secret. The owner's outbox is sent. Then both
// phones read everything, and so does a new one that has only the secret. See phone.mjs for the arguments.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { openPhone } from "./encrypted-phone.mjs";
import { folder, tokens, until } from "./phone.mjs";

/** The sample of 0.5.0, and that of 0.6.0. */
const SAMPLES = [
  {
    group: "1RSP4QZ0M68ZVFHP660B1R4DDT",
    owner: { userId: "wanda", deviceId: "01MBC6PBT5BABTQ80J6WR6695E" },
    peer: { userId: "xavi", deviceId: "01MBC6PC6HAS9EYYP7XHPYSCEJ" },
  },
  {
    group: "01MBW2SR3W3NDF93QRDZXQJC2S",
    owner: { userId: "wilma", deviceId: "01MBW2SN24Y9AAHH6Z08CRG4G8" },
    peer: { userId: "ximo", deviceId: "01MBW2SN47SVS6W1VTAGKZ4QD1" },
  },
];
const HISTORY = ["Sealed 1", "Sealed at the café", "Sealed file"];
const UNSENT = ["Unsent sealed", "Unsent sealed file"];
const recoverySecret = () => Uint8Array.from({ length: 32 }, (_, at) => at);

const sample = SAMPLES.find((it) => it.owner.userId in tokens);
const open = (subfolder, userId) => openPhone(subfolder, { userId, token: tokens[userId], recoverySecret });
const textsOn = (phone) => phone.messages(phone.client.conversation(sample.group)).map((item) => item.text);

async function readsEverything(name, phone) {
  const { client } = phone;
  client.start();
  await until(`${name} lacks the group`, () => client.conversation(sample.group));
  const conversation = client.conversation(sample.group);
  client.show(conversation);
  await until(`${name} has not sent its outbox`, () => client.outgoing(conversation).length === 0);
  const all = [...HISTORY, "While you were away", ...UNSENT];
  await until(`${name} cannot read everything`, () => isDeepStrictEqual(textsOn(phone), all));
  const file = await client.files.uri(phone.messages(conversation).at(-1).event, 0);
  assert.equal(readFileSync(new URL(file), "utf8"), "Flour, eggs, milk");
}

const owner = await open("encrypted", sample.owner.userId);
assert.equal(owner.deviceId, sample.owner.deviceId);
const stored = owner.client.conversation(sample.group);
await owner.client.loadOlder(stored);
await until("the history cannot be read offline", () => isDeepStrictEqual(textsOn(owner), [...HISTORY, ...UNSENT]));
assert.equal(stored.kept.draft, "A sealed draft");
assert.equal((await owner.client.search.local("cafe")).hits.length, 1);
await readsEverything("the owner's phone", owner);

const peer = await open("peer", sample.peer.userId);
assert.equal(peer.deviceId, sample.peer.deviceId);
await readsEverything("the peer's phone", peer);

mkdirSync(join(folder, "new"));
const replacement = await open("new", sample.owner.userId);
await readsEverything("the owner's new phone", replacement);
for (const phone of [owner, peer, replacement]) await phone.close();
