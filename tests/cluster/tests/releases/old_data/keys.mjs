// Opens the encrypted database and the key store that 0.4.0 left on Sara's phone, checks them offline, sends the outbox, and reads
// what Tomas has sent since. See phone.mjs for the arguments.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

import { openPhone } from "./encrypted-phone.mjs";
import { tokens, until } from "./phone.mjs";

const sara = await openPhone("encrypted", { userId: "3G5YFYF8ZP1YCD8YRQJHBDN7CP", token: tokens.sara });
const { client } = sara;
assert.equal(sara.deviceId, "01MB5YR1PNTG9BVXZAM5K5D632");

const conversation = client.conversation("6F334AVH013T21JPQBK4W9T5YQ");
await client.loadOlder(conversation);
assert.deepEqual(
  sara.messages(conversation).map((item) => item.text),
  ["Sealed 1", "Sealed at the café", "Sealed file", "Unsent sealed", "Unsent sealed file"],
);
assert.equal(conversation.kept.draft, "A sealed draft");
assert.equal((await client.search.local("cafe")).hits.length, 1);

client.start();
client.show(conversation);
await until("the outbox is not sent", () => client.outgoing(conversation).length === 0);
const fromTomas = () => sara.messages(conversation).find((item) => item.text === "Never sent, sealed");
await until("Tomas's message cannot be read", fromTomas);
const file = await client.files.uri(fromTomas().event, 0);
assert.equal(readFileSync(new URL(file), "utf8"), "Flour, eggs, milk");
await sara.close();
