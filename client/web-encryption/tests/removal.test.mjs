// A removed device may have the backup's key, so the backup is paused until the key is replaced.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";

import { backupAdvice, keysView, signOutAdvice } from "tertulia-client/views";

import { entryKeyOf, newBackup, recoveryDeviceId, secretOf } from "../src/crypto/recovery.js";
import { Stage, eventually } from "./support/stage.mjs";

const reads = (app, event, text) =>
  eventually(`${app.user} to read ${text}`, async () => (await app.read(event)) === text);
const usesBackup = (app) => eventually("the backup", async () => (await app.encryption.notInBackup()) === 0);
const remove = (app, id) => app.encryption.pauseBackup().finally(() => app.devices.forget(id));
const isPaused = (app) => eventually("the pause", () => app.encryption.isBackupPaused());

/** Bea has a phone and a stolen laptop. Both have her recovery key, and a message of Ana's is backed up. */
async function withStolenLaptop(t) {
  const stage = await Stage.open(t);
  const [ana, phone, laptop] = [await stage.app("ana"), await stage.app("bea"), await stage.app("bea")];
  const key = await phone.encryption.createBackup();
  await laptop.encryption.restoreBackup(key);
  await laptop.close();
  const before = await ana.say(phone, "before");
  await reads(phone, before, "before");
  return { stage, ana, phone, laptop, key, before, recovery: stage.recoveryOf("bea") };
}

/** Whether the server was given the event's session for the backup, or for this recovery device since `lettersBefore`. */
function leaks(stage, event, recovery, lettersBefore) {
  const isEntry = [...stage.backups.get("bea").entries.keys()].some((id) => id.startsWith(event.key_version));
  return isEntry || stage.letters.slice(lettersBefore).some((it) => it.device_id === recovery.id);
}

async function receives(app, event, text) {
  await reads(app, event, text);
  await app.encryption.finishBackup();
}

test("after a device is removed, the old recovery key opens no new message, and a new key opens all", async (t) => {
  const { stage, ana, phone, laptop, key, before, recovery } = await withStolenLaptop(t);
  await remove(phone, laptop.id);
  const lettersBefore = stage.letters.length;
  await phone.close();
  // Caro has never received anything from Bea's devices, so she does not know of the removal.
  const after = [await (await stage.app("caro")).say(phone, "after"), await ana.say(phone, "after")];
  const restarted = await stage.app("bea", { profile: phone.profile });
  after.push(await restarted.say(ana, "after"));
  for (const event of after) await receives(restarted, event, "after");
  assert.deepEqual(
    after.map((it) => leaks(stage, it, recovery, lettersBefore)),
    [false, false, false],
  );
  assert.deepEqual([await restarted.encryption.isBackupPaused(), await restarted.encryption.notInBackup()], [true, 3]);
  assert.equal(await restarted.encryption.backupReplacement(), null);

  const withOldKey = await stage.app("bea");
  await withOldKey.encryption.restoreBackup(key);
  assert.equal(await withOldKey.read(before), "before");
  for (const event of after) assert.equal(await withOldKey.read(event), "key_missing");
  assert.deepEqual([await withOldKey.encryption.isBackupPaused(), stage.recoveryOf("bea")], [true, undefined]);

  const newKey = await restarted.encryption.createBackup();
  await usesBackup(restarted);
  assert.equal(await restarted.encryption.isBackupPaused(), false);
  await eventually("the other device to notice", () => withOldKey.wasTold("backup", "replaced"));
  const next = await stage.app("bea");
  await next.encryption.restoreBackup(newKey);
  for (const event of after) assert.equal(await next.read(event), "after");
});

for (const server of ["withholds the statements", "keeps the old header"]) {
  test(`a device that was offline during a removal backs up nothing, even if the server ${server}`, async (t) => {
    const { stage, ana, phone, laptop, key, recovery } = await withStolenLaptop(t);
    const tablet = await stage.app("bea");
    await tablet.encryption.restoreBackup(key);
    await tablet.close();
    if (server === "keeps the old header") stage.refuse = (route) => route === "PUT keys/backup";
    else stage.isWithheld = (letter) => letter.sender_id === "bea";
    const lettersBefore = stage.letters.length;
    const removed = remove(phone, laptop.id);
    await (server === "keeps the old header" ? assert.rejects(removed) : removed);
    const wasTold = ({ id }) => stage.letters.slice(lettersBefore).some((it) => it.device_id === id);
    await eventually("the statements", () => wasTold(tablet) && wasTold(ana));
    await Promise.all([phone.close(), ana.close()]);

    const event = await (await stage.app("ana", { profile: ana.profile })).say(phone, "after");
    const back = await stage.app("bea", { profile: tablet.profile });
    await receives(back, event, "after");
    assert.equal(leaks(stage, event, recovery, lettersBefore), false);
    assert.equal(await back.encryption.isBackupPaused(), true);
  });
}

test("a session that the removed device had only from the backup is not used again", async (t) => {
  const stage = await Stage.open(t);
  const [ana, phone] = [await stage.app("ana"), await stage.app("bea")];
  const before = [await ana.say(phone, "before"), await phone.say(ana, "before")];
  await phone.encryption.createBackup();
  await remove(phone, (await stage.app("bea")).id);
  const own = await phone.say(ana, "after");
  assert.notEqual(own.key_version, before[1].key_version);
  await reads(ana, own, "after");
  assert.notEqual((await ana.say(phone, "after")).key_version, before[0].key_version);
});

/** Bea's only phone is stolen, and a key of Ana's waits for her recovery. She has signed in on a new phone. */
async function withWaitingKey(stage) {
  const [ana, stolen] = [await stage.app("ana"), await stage.app("bea")];
  const key = await stolen.encryption.createBackup();
  await stolen.close();
  const waiting = await ana.say(stolen, "waiting");
  return { stolen, key, waiting, phone: await stage.app("bea"), recovery: stage.recoveryOf("bea") };
}

test("a device without the recovery key closes recovery at once, and the keys that wait there outlast it", async (t) => {
  const stage = await Stage.open(t);
  const { stolen, key, waiting, phone, recovery } = await withWaitingKey(stage);
  await remove(phone, stolen.id);
  const lettersBefore = stage.letters.length;
  assert.deepEqual([await phone.encryption.isBackupPaused(), stage.recoveryOf("bea")], [true, undefined]);
  const after = await (await stage.app("caro")).say(phone, "after");
  assert.equal(leaks(stage, after, recovery, lettersBefore), false);
  await phone.encryption.restoreBackup(key);
  assert.equal(await phone.read(waiting), "waiting");
  await phone.close();

  const next = await stage.app("bea");
  await next.encryption.restoreBackup(key);
  const newKey = await next.encryption.createBackup();
  await usesBackup(next);
  const last = await stage.app("bea");
  await last.encryption.restoreBackup(newKey);
  assert.equal(await last.read(waiting), "waiting");
});

for (const isRemoved of [true, false]) {
  test(`the old key opens a waiting message after a new key was made without it, ${isRemoved ? "after" : "without"} a removal`, async (t) => {
    const stage = await Stage.open(t);
    const { stolen, key, waiting, phone } = await withWaitingKey(stage);
    if (isRemoved) await remove(phone, stolen.id);
    const newKey = await phone.encryption.createBackup();
    assert.equal(await phone.encryption.restoreBackup(key), 1);
    await usesBackup(phone);
    const next = await stage.app("bea");
    await next.encryption.restoreBackup(newKey);
    assert.equal(await next.read(waiting), "waiting");
  });
}

test("a new key opens the waiting messages even if the device that made it uploads nothing", async (t) => {
  const stage = await Stage.open(t);
  const { stolen, key, waiting, phone } = await withWaitingKey(stage);
  await remove(phone, stolen.id);
  await phone.encryption.restoreBackup(key);
  stage.refuse = (route) => route === "POST keys/backup/entries";
  const [newKey, next] = [await phone.encryption.createBackup(), await stage.app("bea")];
  await next.encryption.restoreBackup(newKey);
  assert.equal(await next.read(waiting), "waiting");
});

test("a device that uses no backup counts all its keys as not backed up", async (t) => {
  const stage = await Stage.open(t);
  const { phone } = await withWaitingKey(stage);
  await reads(phone, await (await stage.app("caro")).say(phone, "after"), "after");
  assert.equal(await phone.encryption.finishBackup(), 1);
});

test("a device learns at once that another has replaced the key, even if that one had not met it", async (t) => {
  const stage = await Stage.open(t);
  const phone = await stage.app("bea");
  const [key, tablet] = [await phone.encryption.createBackup(), await stage.app("bea")];
  stage.isWithheld = (letter) => letter.sender_device_id === tablet.id;
  await tablet.encryption.restoreBackup(key);
  await phone.encryption.createBackup();
  await eventually("the notice", () => tablet.wasTold("backup", "replaced"));
});

test("a session from before the backup ends although its sender never met the removed or the removing device", async (t) => {
  const stage = await Stage.open(t);
  const [ana, tablet] = [await stage.app("ana"), await stage.app("bea")];
  const before = await ana.say(tablet, "before");
  await reads(tablet, before, "before");
  await tablet.encryption.createBackup();
  await tablet.close();
  const [laptop, phone] = [await stage.app("bea"), await stage.app("bea")];
  stage.isWithheld = (letter) => letter.sender_id === "bea";
  await remove(phone, laptop.id);
  assert.notEqual((await ana.say(phone, "after")).key_version, before.key_version);
});

for (const size of ["small", "large"]) {
  test(`a ${size} conversation's session ends if recovery was set up and closed between two messages`, async (t) => {
    const stage = await Stage.open(t);
    const [ana, phone] = [await stage.app("ana"), await stage.app("bea")];
    const to = size === "small" ? phone : stage.largeGroup("ana", "bea");
    stage.isWithheld = (letter) => letter.user_id === "ana";
    const before = await ana.say(to, "before");
    await reads(phone, before, "before");
    const [key, laptop] = [await phone.encryption.createBackup(), await stage.app("bea")];
    await laptop.encryption.restoreBackup(key);
    await laptop.close();
    await remove(phone, laptop.id);
    const after = await ana.say(to, "after");
    assert.notEqual(after.key_version, before.key_version);
    assert.equal((await ana.say(to, "later")).key_version, after.key_version);
  });
}

test("a device without the recovery key pauses a backup for which the server lists no recovery device", async (t) => {
  const stage = await Stage.open(t);
  const { stolen, key, phone, recovery } = await withWaitingKey(stage);
  stage.devices.delete(recovery.id);
  stage.refuse = (route) => route === "PUT keys/backup";
  await assert.rejects(remove(phone, stolen.id));
  assert.equal(await phone.encryption.isBackupPaused(), true);
  const event = await (await stage.app("caro")).say(phone, "after");
  await phone.encryption.restoreBackup(key);
  await receives(phone, event, "after");
  assert.deepEqual([leaks(stage, event, recovery, stage.letters.length), stage.recoveryOf("bea")], [false, undefined]);
});

test("a new backup under the supplied secret of a paused one is not used", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  const [ana, phone] = [await stage.app("ana"), await stage.app("bea", { recoverySecret: () => secret })];
  await usesBackup(phone);
  await remove(phone, (await stage.app("bea")).id);
  await reads(phone, await ana.say(phone, "after"), "after");
  await phone.close();
  stage.backups.get("bea").body = JSON.stringify((await newBackup(secret, null, null)).header);
  const back = await stage.app("bea", { profile: phone.profile, recoverySecret: () => secret });
  await eventually("the refusal", () => back.encryption.hasWrongSecret);
  assert.deepEqual([stage.backups.get("bea").entries.size, await back.encryption.notInBackup()], [0, null]);
});

test("a device without the recovery key closes recovery later if the server first refuses that", async (t) => {
  const stage = await Stage.open(t);
  const { stolen, phone } = await withWaitingKey(stage);
  stage.refuse = (route) => route === "PUT keys/backup";
  await assert.rejects(remove(phone, stolen.id));
  assert.deepEqual([await phone.encryption.isBackupPaused(), Boolean(stage.recoveryOf("bea"))], [true, true]);
  await phone.close();
  stage.refuse = () => false;
  await stage.app("bea", { profile: phone.profile });
  await eventually("recovery to be closed", () => !stage.recoveryOf("bea"));
});

test("a recovery device that somebody publishes for a paused backup raises the question of a replaced key", async (t) => {
  const { stage, phone, laptop, recovery } = await withStolenLaptop(t);
  await remove(phone, laptop.id);
  await phone.close();
  const id = await recoveryDeviceId(stage.backups.get("bea").body);
  stage.devices.set(id, { ...recovery, queue: [], isListed: true, isClosed: false });
  const back = await stage.app("bea", { profile: phone.profile });
  assert.equal((await eventually("the question", () => back.encryption.backupReplacement())).id, id);
});

test("a large group's sender stops writing for a removed device at once, although nobody has notified it", async (t) => {
  const stage = await Stage.open(t);
  const [ana, phone, stolen] = [await stage.app("ana"), await stage.app("bea"), await stage.app("bea")];
  const group = stage.largeGroup("ana", "bea");
  const before = await ana.say(group, "before");
  stage.isWithheld = (letter) => letter.user_id === "ana";
  await remove(phone, stolen.id);
  stage.letters.length = 0;
  const after = await ana.say(group, "after");
  assert.notEqual(after.key_version, before.key_version);
  assert.ok(!stage.letters.some((it) => it.sender_id === "ana" && it.device_id === stolen.id));
  await reads(phone, after, "after");
});

test("a large group's sender fetches only the lists that have changed, such as one with a new recovery key", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea"), await stage.app("caro")];
  const [group, fetched] = [stage.largeGroup("ana", "bea", "caro"), new Set()];
  stage.isWithheld = (letter) => letter.user_id === "ana";
  await ana.say(group, "first");
  stage.lie = (route, answer, user) => {
    if (route === "POST keys/query" && user === "ana") for (const it of answer.devices) fetched.add(it.user_id);
  };
  const key = await bea.encryption.createBackup();
  await bea.close();
  const second = await ana.say(group, "second");
  assert.deepEqual([...fetched], ["bea"]);
  await ana.close();
  const next = await stage.app("bea");
  await next.encryption.restoreBackup(key);
  assert.equal(await next.read(second), "second");
});

test("after a removal, the backup is paused on all devices until the app replaces its secret", async (t) => {
  const [stage, secrets] = [await Stage.open(t), [randomBytes(32)]];
  const recoverySecret = ({ replace }) => (replace && secrets.unshift(randomBytes(32)), secrets);
  const [ana, phone] = [await stage.app("ana"), await stage.app("bea", { recoverySecret })];
  await usesBackup(phone);
  await remove(phone, (await stage.app("bea")).id);
  const tablet = await stage.app("bea", { recoverySecret });
  await usesBackup(tablet);
  await isPaused(tablet);
  const event = await ana.say(phone, "after");
  await receives(tablet, event, "after");
  assert.deepEqual([stage.backups.get("bea").entries.size, tablet.encryption.hasWrongSecret], [0, false]);
  assert.equal(await tablet.encryption.replaceSuppliedSecret(), true);
  await usesBackup(tablet);
  await reads(await stage.app("bea", { recoverySecret: () => secrets[0] }), event, "after");
});

test("older clients see a paused backup's key as the key of an earlier backup", async (t) => {
  const { stage, phone, laptop, key } = await withStolenLaptop(t);
  const { salt } = JSON.parse(stage.backups.get("bea").body);
  await remove(phone, laptop.id);
  const header = JSON.parse(stage.backups.get("bea").body);
  assert.equal(header.salt, "AAAAAAAAAAAAAAAAAAAAAA");
  assert.equal((await entryKeyOf(header, await secretOf(key))).backup, salt);
});

test("removing a sign-in without keys also pauses the backup, shown as paused until a new key", async (t) => {
  const { phone } = await withStolenLaptop(t);
  const keys = keysView(phone.client, phone.encryption);
  t.after(keys.subscribe(() => {}));
  assert.equal(await keys.removeDevice({ kind: "signIn", id: "a sign-in" }), true);
  assert.equal(keys.getSnapshot().isBackupPaused, true);
  await keys.run("replace");
  assert.equal(keys.getSnapshot().isBackupPaused, false);
});

test("a removal fails if the server has not paused the backup, but the device's keys are gone", async (t) => {
  const { stage, phone, laptop } = await withStolenLaptop(t);
  const [keys, removed] = [keysView(phone.client, phone.encryption), []];
  keys.onRemoved(({ deviceId }) => removed.push(deviceId));
  stage.refuse = (route) => route === "PUT keys/backup";
  await assert.rejects(keys.removeDevice(laptop.id));
  assert.deepEqual([removed, await keys.otherDevices()], [[laptop.id], []]);
  stage.refuse = () => false;
  await keys.removeDevice(laptop.id);
  assert.equal(stage.recoveryOf("bea"), undefined);
});

test("confirming an earlier recovery key does not erase a newer one", async (t) => {
  const { encryption } = await (await Stage.open(t)).app("bea");
  const [shown, newer] = [await encryption.createRecoveryKey(), await encryption.createRecoveryKey()];
  await encryption.confirmRecoveryKey(shown);
  assert.equal(await encryption.unconfirmedRecoveryKey(), newer);
});

test("a new recovery key outlasts a restart, and the screens ask for it until it is confirmed", async (t) => {
  const stage = await Stage.open(t);
  const killed = await stage.app("bea");
  const key = await keysView(killed.client, killed.encryption).run("create", "", { keepsKey: true });
  await killed.close();
  const phone = await stage.app("bea", { profile: killed.profile });
  const keys = keysView(phone.client, phone.encryption);
  t.after(keys.subscribe(() => {}));
  const hints = () => [backupAdvice, signOutAdvice].map((advice) => advice("used", keys.getSnapshot())?.hint);
  await eventually("the advice", () => hints().every((it) => it === "keyUnconfirmed"));
  assert.equal(await keys.unconfirmedKey(), key);
  await keys.confirmKey(key);
  await eventually("its end", () => hints().join() === ",signOutKey");
  assert.equal(await phone.encryption.unconfirmedRecoveryKey(), null);
  await keys.run("replace");
  assert.equal(await keys.unconfirmedKey(), null, "a program need not confirm");
});

for (const before of ["no backup", "a backup", "a paused backup"]) {
  for (const restarts of [false, true]) {
    const title = `a new key whose response is lost is used and shown, with ${before} and ${restarts ? "a" : "no"} restart`;
    test(title, async (t) => {
      const stage = await Stage.open(t);
      const [ana, first, stolen] = [await stage.app("ana"), await stage.app("bea"), await stage.app("bea")];
      if (before !== "no backup") await first.encryption.createBackup();
      if (before === "a paused backup") await remove(first, stolen.id);
      const event = await ana.say(first, "before");
      await reads(first, event, "before");
      stage.lie = (route) => {
        if (route !== "PUT keys/backup") return undefined;
        stage.refuse = () => restarts;
        return new Response("", { status: 502 });
      };
      await assert.rejects(first.encryption.createRecoveryKey());
      if (restarts) await first.close();
      stage.refuse = () => false;
      const phone = restarts ? await stage.app("bea", { profile: first.profile }) : first;
      const key = await eventually("the key", () => phone.encryption.unconfirmedRecoveryKey());
      assert.equal(await phone.encryption.backupReplacement(), null);
      await usesBackup(phone);
      await eventually("recovery", () => stage.recoveryOf("bea"));
      await Promise.all([ana.close(), phone.close(), stolen.close()]);
      const next = await stage.app("bea");
      await next.encryption.restoreBackup(key);
      assert.equal(await next.read(event), "before");
    });
  }
}

test("an unconfirmed key is not shown while its backup is paused, and is erased once that is replaced", async (t) => {
  const stage = await Stage.open(t);
  const [phone, stolen, tablet] = [await stage.app("bea"), await stage.app("bea"), await stage.app("bea")];
  await phone.encryption.createRecoveryKey();
  await remove(phone, stolen.id);
  assert.equal(await keysView(phone.client, phone.encryption).unconfirmedKey(), null);
  await tablet.encryption.createBackup();
  await phone.close();
  const back = await stage.app("bea", { profile: phone.profile });
  await eventually("the erasure", async () => (await back.encryption.unconfirmedRecoveryKey()) === null);
});

test("no key counts as backed up while the backup is paused and its recovery key is unconfirmed", async (t) => {
  const stage = await Stage.open(t);
  for (const [user, isConfirmed] of Object.entries({ bea: false, carl: true })) {
    const [ana, phone, stolen] = [await stage.app("ana"), await stage.app(user), await stage.app(user)];
    await reads(phone, await ana.say(phone, "before"), "before");
    const key = await phone.encryption.createRecoveryKey();
    await remove(phone, stolen.id);
    if (isConfirmed) await phone.encryption.confirmRecoveryKey(key);
    assert.equal(await phone.encryption.finishBackup(), isConfirmed ? 0 : 1);
    const { isBackupUnfinished = false } = await phone.client.signOutAndWipe({ timeoutMs: 60_000 });
    assert.equal(isBackupUnfinished, !isConfirmed);
  }
});

test("`devices.forget` alone leaves the backup running", async (t) => {
  const { stage, ana, phone, laptop, key } = await withStolenLaptop(t);
  await phone.devices.forget(laptop.id);
  const event = await ana.say(phone, "after");
  await receives(phone, event, "after");
  const next = await stage.app("bea");
  await next.encryption.restoreBackup(key);
  assert.equal(await next.read(event), "after");
});
