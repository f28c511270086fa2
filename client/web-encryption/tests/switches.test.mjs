// A policy can turn a device's encryption on, and never off.

import assert from "node:assert/strict";
import { test } from "node:test";

import { Switches } from "../src/client/switches.js";

const switches = () => new Switches({ listen() {}, tell() {}, write: async () => {} }, assert.ifError);

const chat = (refusesPlaintext, settings = {}) => ({ id: "chat", settings, refusesPlaintext });

test("`encryption_on` turns encryption on, and only the user turns it off, where plain text is allowed", async () => {
  const it = switches();
  assert.equal(it.isOn(chat(false, { encryption_on: true })), false);
  assert.equal(it.isOn(chat(true, { encryption_on: true })), true);
  assert.equal(it.isOn(chat(false)), true);
  await it.set("chat", { isOn: false });
  assert.equal(it.isOn(chat(false, { encryption_on: true })), false);
  assert.equal(it.isOn(chat(true, { encryption_on: true })), true);
});

test("encryption required by the cluster's policy stays on once this device has encrypted", async () => {
  const it = switches();
  assert.deepEqual([it.isOn(chat(true)), it.isOn(chat(false))], [true, false]);
  await it.keepOn("chat");
  assert.equal(it.isOn(chat(false)), true);
});
