// Opens the browser in which Bianca and Bernat have their keys, and Bianca an outbox with a file. The outbox is sent, and both read
// everything. See browser.mjs for the arguments.

/* global client, conversation, encryption, messages, window -- in the page */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { browser, folder, openTab } from "./browser.mjs";

const TEXTS = ["Sealed 1", "Sealed at the café", "Sealed file", "Unsent sealed", "Unsent sealed file"];
const sample = JSON.parse(readFileSync(join(folder, "sample.json"), "utf8"));

async function readsEverything(tab, peer) {
  await tab.evaluate((peer) => {
    client.start();
    client.show((window.conversation = client.direct(peer)));
  }, peer);
  const isComplete = (texts) =>
    client.outgoing(conversation).length === 0 && String(messages(conversation).map((item) => item.text)) === texts;
  await tab.waitForFunction(isComplete, String(TEXTS), { polling: 20 });
  const contents = await tab.evaluate(() => {
    const read = async (item) => (await fetch(await client.files.uri(item.event, 0))).text();
    return Promise.all([2, 4].map((at) => read(messages(conversation)[at])));
  });
  assert.deepEqual(contents, ["Flour, eggs, milk", "Salt, pepper"]);
}

try {
  const [bianca, bernat] = [await openTab("bianca"), await openTab("bernat")];
  const deviceOf = (tab) => tab.evaluate(() => encryption.deviceId);
  assert.deepEqual({ bianca: await deviceOf(bianca), bernat: await deviceOf(bernat) }, sample.devices);
  assert.equal(await bianca.evaluate(() => client.outgoing(client.direct("bernat")).length), 2);
  assert.equal(await bianca.evaluate(() => encryption.unconfirmedRecoveryKey()), sample.recovery_key);
  await readsEverything(bianca, "bernat");
  await readsEverything(bernat, "bianca");
} finally {
  await browser.close();
}
