// What the screens offer about the recovery key and the user's devices.

import assert from "node:assert/strict";
import { test } from "node:test";

import { newUlid } from "../src/index.js";
import english from "../src/texts/en.json" with { type: "json" };
import { backupAdvice, encryptionErrorOf, keysView, recoveryPage, signOutAdvice } from "../src/views/index.js";
import { refusal, stage } from "./support/app.mjs";
import { FakeEncryption, RECOVERY_KEY, refused } from "./support/encryption.mjs";
import { until } from "./support/server.mjs";

const STATES = ["unknown", "supplied", "awaited", "none", "locked", "used"];
const STEPS = ["start", "lost", "replace", "earlier", "removed"];
const actionsOf = (...where) => recoveryPage(...where)?.choices.flatMap((it) => it.action ?? []);

async function device(t, fields, it = undefined) {
  it ??= await stage(t);
  const encryption = new FakeEncryption(fields);
  const client = await it.connect(await it.open({ encryption }));
  const keys = keysView(client, encryption);
  t.after(keys.subscribe(() => {}));
  await until("the state", () => keys.getSnapshot().recovery !== "unknown");
  return { it, client, encryption, keys };
}

test("every recovery page and every sign-out advice has its texts", () => {
  const flags = [{}, { isBackupPaused: true }, { isKeyUnconfirmed: true }];
  const cases = STATES.flatMap((state) => flags.map((keys) => [state, keys]));
  const pages = cases.flatMap(([state, keys]) => STEPS.flatMap((step) => recoveryPage(state, step, keys) ?? []));
  const advices = cases.flatMap((it) => [signOutAdvice(...it), backupAdvice(...it)]);
  const names = [
    ...pages.flatMap(({ hints, choices }) => [...hints, ...choices.flatMap((it) => [it.text, it.toast])]),
    ...advices.flatMap((it) => [it?.hint, it?.button?.text]),
  ];
  assert.deepEqual(
    names.filter((it) => it && !english.encryption[it]),
    [],
  );
});

test("removing a device replaces an app-supplied secret, and asks the user only if that fails", async (t) => {
  const { keys, encryption } = await device(t, { hasSuppliedSecret: true });
  assert.deepEqual([keys.getSnapshot().offer, signOutAdvice("supplied")], [null, null]);
  assert.deepEqual(
    STEPS.map((step) => actionsOf("supplied", step)),
    [undefined, undefined, undefined, undefined, ["replaceSecret"]],
  );
  assert.equal(await keys.removeDevice("lost"), false);
  assert.deepEqual(encryption.calls, ["replaceSuppliedSecret"]);
  encryption.replaceSuppliedSecret = async () => false;
  assert.equal(await keys.removeDevice("stolen"), true);
  await assert.rejects(keys.run("replaceSecret"), /the same secret/);
});

test("after a removal the screens ask for a new key until there is one, and a sign-out warns", async (t) => {
  const { keys } = await device(t, { backup: RECOVERY_KEY, key: RECOVERY_KEY });
  const hints = () => [backupAdvice, signOutAdvice].map((advice) => advice("used", keys.getSnapshot())?.hint);
  await keys.removeDevice("stolen");
  keys.dismiss();
  assert.deepEqual(hints(), ["backupPaused", "signOutPaused"]);
  assert.deepEqual(actionsOf("used", "start", keys.getSnapshot()), ["replace"]);
  assert.deepEqual(actionsOf("supplied", "start", keys.getSnapshot()), ["replaceSecret"]);
  await keys.run("replace");
  assert.deepEqual(hints(), [undefined, "signOutKey"]);
});

test("a sign-out warns until the app-supplied secret has been used successfully", async (t) => {
  const { keys, encryption } = await device(t, { hasSuppliedSecret: true });
  assert.deepEqual(signOutAdvice(await keys.reload()), { hint: "signOutAwaited" });
  encryption.key = encryption.backup = "supplied";
  encryption.emit("backupInUse");
  await until("the backup", () => keys.getSnapshot().recovery === "supplied");
});

test("a first device offers a recovery key, mentions no other devices, and remembers a dismissal", async (t) => {
  const { it, client, keys } = await device(t);
  assert.deepEqual(keys.getSnapshot().offer, { hint: "offerKey", button: "setUp" });
  const hints = STEPS.flatMap((step) => recoveryPage("none", step)?.hints ?? []);
  assert.doesNotMatch(hints.map((name) => english.encryption[name]).join(), /other devices/);
  assert.equal(await keys.removeDevice("other"), false);
  keys.dismiss();
  assert.equal(keys.getSnapshot().offer, null);
  await client.stop();

  const { keys: later } = await device(t, {}, it);
  assert.deepEqual([later.getSnapshot().offer, signOutAdvice("none").button.text], [null, "createKey"]);
  assert.equal(await later.run("create"), "CCCC-DDDD");
  assert.equal(later.getSnapshot().recovery, "used");
});

test("a first recovery key does not replace one that another device has created meanwhile", async (t) => {
  const { keys, encryption } = await device(t);
  encryption.backup = RECOVERY_KEY;
  assert.equal(await keys.run("create").catch(encryptionErrorOf), "backupExists");
  assert.deepEqual([encryption.calls, keys.getSnapshot().offer.hint], [[], "offerRestore"]);
});

test("a new device restores, and offers that again when another device replaces the key", async (t) => {
  const { keys, encryption } = await device(t, { backup: RECOVERY_KEY });
  assert.equal(await keys.run("restore", "wrong").catch(encryptionErrorOf), "wrong_recovery_key");
  await keys.run("restore", RECOVERY_KEY);
  assert.deepEqual(keys.getSnapshot(), { recovery: "used", refusal: null, offer: null });
  encryption.backup = "another";
  encryption.emit("backup");
  await until("the offer", () => keys.getSnapshot().offer?.hint === "offerRestore");
});

test("a device without the key replaces it only after the user has said that it is lost, and confirmed", () => {
  assert.deepEqual(
    STEPS.map((step) => actionsOf("locked", step)),
    [["restore"], [], ["replace"], ["restore"], ["restore"]],
  );
  assert.deepEqual(actionsOf("used", "removed"), ["replace"]);
});

test("a sign-out warns if the app-supplied secret no longer opens the backup", async (t) => {
  const { keys } = await device(t, { hasSuppliedSecret: true, hasWrongSecret: true, key: RECOVERY_KEY });
  assert.ok(signOutAdvice(await keys.reload()));
});

test("with tokens that lack iat, rejecting a replaced backup ends known sign-ins and replaces the key", async (t) => {
  const { it, keys } = await device(t, { rejectReplacement: async () => "a new key" });

  it.answers["session:sign_out"] = ({ scope }) => scope && refusal("forbidden");
  assert.equal(await keys.answerReplacement("no"), "a new key");
  assert.deepEqual(it.server.heardOf("session:sign_out").at(-1).data, { sign_in_id: "S1" });
});

test("the limit of devices is shown as the cause of a refusal until a device is removed", async (t) => {
  const listed = (name, atMs, state = "known") => ({ id: newUlid(atMs), name, state, seenAtMs: Date.now() });
  const otherDevices = [listed("new", Date.now()), listed("gone", 2, "gone"), listed("o\u202eld", 1_000)];
  const { keys } = await device(t, { refusal: refused("limit_reached"), otherDevices });
  await until("the refusal", () => encryptionErrorOf(keys.getSnapshot().refusal) === "limit_reached");
  assert.equal(keys.getSnapshot().offer, null);
  const devices = await keys.otherDevices();
  assert.deepEqual(
    devices.map((it) => [it.name, it.setUpAtMs]),
    [
      ["old", 1_000],
      ["new", undefined],
    ],
  );
  await keys.removeDevice(devices[0].id);
  assert.equal(keys.getSnapshot().refusal, null);
});
