// Replacing a secret, when the server lies or the app still returns the old secret.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";

import { encryptionErrorOf, keysView } from "tertulia-client/views";

import { Stage, eventually, verify } from "./support/stage.mjs";

const usesBackup = (app) => eventually("the backup", async () => (await app.encryption.notInBackup()) === 0);
const errors = (app) => app.told.filter(([name]) => name === "error").map(([, error]) => error.code);

/** Sends a message, whose key also carries the signed approvals and removals of `from`. */
async function deliver(from, to, reader = to) {
  const event = await from.say(to, "hello");
  await eventually("the key", async () => (await reader.read(event)) === "hello");
}

test("the old recovery device loses its approval even if the server hides the old backup", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await verify(ana, bea);
  await bea.encryption.createBackup();
  const old = stage.recoveryOf("bea");
  stage.backups.delete("bea");
  old.isListed = false;
  await bea.encryption.createBackup();
  stage.recoveryOf("bea").isListed = false;
  old.isListed = true;
  await deliver(bea, ana);
  await ana.say(bea, "not for the old secret");
  assert.equal(old.queue.length, 0);
});

for (const shown of ["the old backup", "no backup"]) {
  test(`a replaced secret is not used again if the server shows ${shown}`, async (t) => {
    const [stage, old, next] = [await Stage.open(t), randomBytes(32), randomBytes(32)];
    const phone = await stage.app("bea", { recoverySecret: ({ replace }) => (replace ? next : old) });
    await usesBackup(phone);
    const [ana, laptop] = [await stage.app("ana"), await stage.app("bea", { recoverySecret: () => old })];
    await usesBackup(laptop);
    const backup = shown === "no backup" ? undefined : stage.backups.get("bea");
    await phone.encryption.replaceSuppliedSecret();
    await deliver(phone, ana, laptop);
    await eventually("the notice", () => laptop.wasTold("backup", "replaced"));
    assert.ok(!errors(laptop).includes("not_found"));
    await Promise.all([phone.close(), laptop.close()]);

    stage.backups = new Map(backup && [["bea", backup]]);
    const again = await stage.app("bea", { profile: laptop.profile, recoverySecret: () => old });
    await eventually("the refusal", () => errors(again).includes("secret_replaced"));
    assert.deepEqual([stage.backups.get("bea"), await again.encryption.notInBackup()], [backup, null]);
  });
}

test("a failed secret replacement leaves the backup unchanged, even if the app's secret has changed", async (t) => {
  const stage = await Stage.open(t);
  const recoverySecret = ({ replace }) => (replace ? Promise.reject(new Error("down")) : randomBytes(32));
  const app = await stage.app("bea", { recoverySecret });
  await usesBackup(app);
  const { body } = stage.backups.get("bea");
  await assert.rejects(app.encryption.replaceSuppliedSecret(), /down/);
  assert.equal(stage.backups.get("bea").body, body);
});

test("a user keeps their recovery key until the app replaces it by its own secret", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  const stateOf = (app) => keysView(app.client, app.encryption).reload();
  const key = await (await stage.app("bea")).encryption.createBackup();
  const phone = await stage.app("bea", { recoverySecret: () => secret });
  assert.equal(await stateOf(phone), "locked");
  await phone.encryption.restoreBackup(key);
  assert.equal(await stateOf(phone), "used");
  await phone.encryption.replaceSuppliedSecret();
  const next = await stage.app("bea", { recoverySecret: () => secret });
  await usesBackup(next);
  const wrong = await stage.app("bea", { recoverySecret: () => randomBytes(32) });
  assert.deepEqual(await Promise.all([phone, next, wrong].map(stateOf)), ["supplied", "supplied", "awaited"]);
});

test("the screens do not report a restore with a replaced key as a success", async (t) => {
  const stage = await Stage.open(t);
  const [first, next] = [await stage.app("bea"), await stage.app("bea")];
  const [old, key] = [await first.encryption.createBackup(), await first.encryption.createBackup()];
  const restore = (typed) => keysView(next.client, next.encryption).run("restore", typed).catch(encryptionErrorOf);
  assert.deepEqual([await restore(old), await restore(key), await restore(old)], ["keyReplaced", undefined, undefined]);
});
