// Recovery devices, and a secret that the app supplies.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { Stage, clock, eventually, verify } from "./support/stage.mjs";

const reads = (app, event, text) =>
  eventually(`${app.user} to read ${text}`, async () => (await app.read(event)) === text);
const usesBackup = (app) => eventually("the backup", async () => (await app.encryption.notInBackup()) === 0);
const lettersTo = (stage, { id }) => stage.letters.filter((it) => it.device_id === id).length;
const failure = (app) => eventually("an error", () => app.told.find(([name]) => name === "error")?.[1]);

test("a key sent to the recovery device is erased only once its session is in the backup", async (t) => {
  const stage = await Stage.open(t);
  const [ana, broken] = [await stage.app("ana"), await stage.app("bea")];
  const key = await broken.encryption.createBackup();
  await broken.close();
  const message = await ana.say(broken, "to a broken phone");
  await ana.close();

  stage.refuse = (route) => route === "POST keys/backup/entries";
  const second = await stage.app("bea");
  assert.equal(await second.encryption.restoreBackup(key), 1);
  await failure(second);
  await second.close();
  assert.equal(stage.recoveryOf("bea").queue.length, 1);

  stage.refuse = () => false;
  await (await stage.app("bea")).encryption.restoreBackup(key);
  await eventually("the acknowledgement", () => stage.recoveryOf("bea").queue.length === 0);
  const last = await stage.app("bea");
  await last.encryption.restoreBackup(key);
  assert.equal(await last.read(message), "to a broken phone");
});

test("a verified contact's recovery device needs approval, and keys restored from it are unverified", async (t) => {
  const stage = await Stage.open(t);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  await verify(ana, bea);
  await verify(bea, ana);
  const number = await ana.devices.safetyNumber("bea");
  const isWithheld = (stage.isWithheld = (letter) => letter.device_id === ana.id || letter.device_id === bea.id);
  await bea.encryption.createBackup();
  await eventually("the approval", () => stage.letters.filter(isWithheld).length > 0);
  await ana.say(bea, "not yet");
  assert.equal(lettersTo(stage, stage.recoveryOf("bea")), 0);

  for (const letter of stage.letters.filter((it) => it.device_id === ana.id)) stage.deliver(letter);
  const approved = await eventually("a key for it", async () => {
    const event = await ana.say(bea, "approved");
    return lettersTo(stage, stage.recoveryOf("bea")) > 0 && event;
  });
  assert.deepEqual(
    [await ana.devices.safetyNumber("bea"), await ana.devices.verification("bea")],
    [number, "verified"],
  );
  assert.deepEqual(await ana.devices.withNewDevices(["bea"]), []);
  await reads(bea, approved, "approved");
  assert.equal((await bea.encryption.authorship(approved)).isVerified, false);
  for (const letter of stage.letters.filter((it) => it.device_id === bea.id)) stage.deliver(letter);
  await eventually("the key from its owner", async () => (await bea.encryption.authorship(approved)).isVerified);
});

test("an unverified contact's unapproved recovery device is reported as a new device", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const [ana, bea, planted] = [await stage.app("ana"), await stage.app("bea"), await stage.app("bea")];
  stage.devices.get(planted.id).isListed = false;
  await ana.say(bea, "first");
  pass(1_000);
  await planted.encryption.createBackup();
  await ana.say(bea, "second");
  assert.deepEqual(await ana.devices.withNewDevices(["bea"]), ["bea"]);
});

test("a session that a sender of 0.4.0 gave only to another device is found in the backup", async (t) => {
  const stage = await Stage.open(t);
  const [ana, laptop] = [await stage.app("ana"), await stage.app("bea")];
  const key = await laptop.encryption.createBackup();
  await laptop.close();
  const message = await ana.say(laptop, "while it was closed");
  await ana.close();
  const phone = await stage.app("bea");
  await phone.encryption.restoreBackup(key);
  // Restart the laptop. It must back the session up without opening the conversation.
  await stage.app("bea", { profile: laptop.profile });
  await eventually("the entry", () => stage.backups.get("bea").entries.size === 1);
  await reads(phone, message, "while it was closed");
});

test("only the user's own restored session turns encryption on in a group", async (t) => {
  const stage = await Stage.open(t);
  const groups = [stage.group("ana", "bea"), stage.group("ana", "bea")];
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea")];
  const key = await bea.encryption.createBackup();
  const { intercept } = stage.server;
  stage.server.intercept = (type, ...rest) =>
    type === "conversation:update" ? { error: { code: "forbidden", retryable: false } } : intercept(type, ...rest);
  await Promise.all([ana.say(groups[0], "hidden"), bea.say(groups[1], "hidden")]);
  await eventually("the entries", () => stage.backups.get("bea").entries.size === 2);
  for (const id of groups) delete stage.server.conversations.get(id).events.at(-1).ciphertext;
  const { client, encryption } = await stage.app("bea", { alwaysEncrypt: false });
  await encryption.restoreBackup(key);
  await eventually("the groups", () => groups.every((id) => client.conversation(id)));
  assert.deepEqual(
    groups.map((id) => encryption.isEncrypted(client.conversation(id))),
    [false, true],
  );
});

test("with a supplied secret two first devices make one backup, and a new phone reads everything", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  const { promise: isKnown, resolve } = withResolvers();
  const recoverySecret = () => isKnown.then(() => secret);
  const first = [await stage.app("bea", { recoverySecret }), await stage.app("bea", { recoverySecret })];
  resolve();
  await Promise.all(first.map(usesBackup));
  assert.deepEqual(JSON.parse(stage.backups.get("bea").body).replaced, []);
  assert.ok(first.every((app) => !app.wasTold("backup", "replaced")));
  await eventually("the recovery device", () => stage.recoveryOf("bea"));
  await Promise.all(first.map((app) => app.close()));

  const ana = await stage.app("ana");
  const message = await ana.say(first[0], "to a lost phone");
  await ana.close();
  await reads(await stage.app("bea", { recoverySecret }), message, "to a lost phone");
});

test("a `recoverySecret` that fails or returns a wrong value leaves the backup unchanged", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  await usesBackup(await stage.app("bea", { recoverySecret: () => secret }));
  const { body } = stage.backups.get("bea");
  const wrong = [
    [() => Promise.reject(new Error("the back end is down")), /back end is down/],
    [() => randomBytes(32), /another backup/],
    [() => "a password of 32 characters.....", /32 random bytes/],
    [() => [], /32 random bytes/],
  ];
  for (const [recoverySecret, reason] of wrong) {
    const app = await stage.app("bea", { recoverySecret });
    assert.match((await failure(app)).message, reason);
    await assert.rejects(app.encryption.replaceSuppliedSecret(), reason);
    assert.deepEqual([stage.backups.get("bea").body, await app.encryption.notInBackup()], [body, null]);
  }
});

test("a `recoverySecret` that never returns is reported, and called again", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  const { setTimeout: later } = globalThis;
  t.mock.method(globalThis, "setTimeout", (run, ms, ...rest) =>
    later(run, [60_000, 5_000].includes(ms) ? 200 : ms, ...rest),
  );
  const answers = [new Promise(() => {})];
  const app = await stage.app("bea", { recoverySecret: () => answers.pop() ?? secret });
  assert.match((await failure(app)).message, /has not answered/);
  await usesBackup(app);
});

test("a backup counts as complete only once its recovery device is published", async (t) => {
  const stage = await Stage.open(t);
  const app = await stage.app("bea");
  const seen = [];
  stage.refuse = (route) => {
    // After the header is stored, and before the recovery device is.
    if (route === "GET keys/backup" && stage.backups.has("bea"))
      seen.push(app.encryption.notInBackup().then(() => Boolean(stage.recoveryOf("bea"))));
    return false;
  };
  await app.encryption.createBackup();
  assert.equal(await seen[0], true);
});

test("after the app has lost its secret, a new backup can switch to the app's new secret", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  await usesBackup(await stage.app("bea", { recoverySecret: () => randomBytes(32) }));
  const app = await stage.app("bea", { recoverySecret: () => secret });
  await failure(app);
  await app.encryption.createBackup();
  await app.encryption.replaceSuppliedSecret();
  await usesBackup(await stage.app("bea", { recoverySecret: () => secret }));
});

test("a new device fetches the old device's last session keys before removing that device", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  const [ana, old] = [await stage.app("ana"), await stage.app("bea", { recoverySecret: () => secret })];
  await usesBackup(old);
  stage.refuse = (route) => route === "POST keys/backup/entries";
  const message = await old.say(ana, "last words");
  await old.close();
  stage.refuse = () => false;
  const { promise: isKnown, resolve } = withResolvers();
  const phone = await stage.app("bea", { recoverySecret: () => isKnown.then(() => secret) });
  setTimeout(resolve, 300);
  await phone.devices.forget(old.id);
  await reads(phone, message, "last words");
});

for (const timer of [undefined, { after_s: 600, from: "reading" }]) {
  test(`a message stays unread until the backup is restored, ${timer ? "with" : "without"} a timer`, async (t) => {
    const stage = await Stage.open(t);
    const [ana, broken] = [await stage.app("ana"), await stage.app("bea")];
    const key = await broken.encryption.createBackup();
    await broken.close();
    const locked = await ana.say(broken, "to a broken phone");
    Object.assign(stage.direct(ana, broken).events.at(-1), timer && { timer });
    const phone = await stage.app("bea");
    const chat = phone.with(ana);
    phone.client.show(chat);
    /** Marks the chat as read repeatedly, as a screen does after each change, and returns the unread count. */
    async function unreadAfter(event) {
      await eventually("the message", () => chat.log.find(event.id));
      for (let turn = 0; turn < 5; turn++) {
        phone.client.markRead();
        // These calls finish after the storage and server requests that `markRead` has started.
        await Promise.all([phone.read(locked), phone.read(event), phone.encryption.notInBackup()]);
        await phone.encryption.hasBackup();
      }
      return chat.unread;
    }
    assert.equal(await unreadAfter(locked), 1);
    const later = await ana.say(phone, "to the new one");
    assert.equal(await unreadAfter(later), 2);
    await phone.encryption.restoreBackup(key);
    assert.equal(await unreadAfter(later), 0);
  });
}

test("without a backup, a message that cannot be read stays unread until a later one is read", async (t) => {
  const stage = await Stage.open(t);
  const [ana, broken] = [await stage.app("ana"), await stage.app("bea")];
  await broken.close();
  const lost = await ana.say(broken, "to a broken phone");
  const phone = await stage.app("bea");
  const chat = phone.with(ana);
  phone.client.show(chat);
  await eventually("the message", () => chat.log.find(lost.id) && chat.unread === 1);
  phone.client.markRead();
  await Promise.all([phone.read(lost), phone.encryption.hasBackup()]);
  phone.client.markRead();
  assert.equal(chat.unread, 1);
  const later = await ana.say(phone, "to the new one");
  await reads(phone, later, "to the new one");
  await eventually("the later one", () => chat.log.find(later.id));
  phone.client.markRead();
  await eventually("the mark", () => chat.unread === 0);
});

test("a sign-out finishes the backup, or reports that it could not", async (t) => {
  const stage = await Stage.open(t);
  const ana = await stage.app("ana");
  for (const isDown of [false, true]) {
    const phone = await stage.app(`bea-${isDown}`);
    const message = await ana.say(phone, "before the key");
    await reads(phone, message, "before the key");
    stage.refuse = (route) => route === "POST keys/backup/entries";
    const key = await phone.encryption.createBackup();
    assert.equal(await phone.encryption.finishBackup(), 1);
    const signingOut = phone.client.signOutAndWipe();
    if (!isDown) stage.refuse = () => false;
    assert.deepEqual(await signingOut, { serverKnows: true, ...(isDown && { isBackupUnfinished: true }) });
    assert.equal(await (await stage.app(phone.user)).encryption.restoreBackup(key), isDown ? 0 : 1);
  }
});

test("a lost secret is reported within a week, and the backup is replaced only when the app asks", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  let secret = randomBytes(32);
  const recoverySecret = () => secret;
  const [ana, phone] = [await stage.app("ana"), await stage.app("bea", { recoverySecret })];
  const message = await ana.say(phone, "history");
  await reads(phone, message, "history");
  await usesBackup(phone);
  await Promise.all([ana.close(), phone.close()]);
  const { body } = stage.backups.get("bea");

  secret = randomBytes(32);
  pass(7 * 86_400_000);
  const later = await stage.app("bea", { recoverySecret, profile: phone.profile });
  assert.equal((await failure(later)).code, "wrong_recovery_key");
  assert.deepEqual([later.encryption.hasWrongSecret, stage.backups.get("bea").body], [true, body]);
  await later.encryption.replaceSuppliedSecret();
  assert.equal(later.encryption.hasWrongSecret, false);
  await reads(await stage.app("bea", { recoverySecret }), message, "history");
});

test("a supplied secret still opens the entries from before a recovery key replaced it", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  const [ana, phone] = [await stage.app("ana"), await stage.app("bea", { recoverySecret: () => secret })];
  const message = await ana.say(phone, "history");
  await reads(phone, message, "history");
  await usesBackup(phone);
  await Promise.all([ana.close(), phone.close()]);
  await (await stage.app("bea")).encryption.createBackup();
  await reads(await stage.app("bea", { recoverySecret: () => secret }), message, "history");
});

test("after a server restore, the current session is resent to the recovery device and the backup", async (t) => {
  const stage = await Stage.open(t);
  const [ana, broken] = [await stage.app("ana"), await stage.app("bea")];
  const [key] = [await broken.encryption.createBackup(), await ana.encryption.createBackup()];
  await broken.close();
  await ana.say(broken, "lost in the restore");
  await usesBackup(ana);
  await ana.client.stop();
  ana.client.start();
  await eventually("the sync", () => ana.client.isCaughtUp);

  stage.recoveryOf("bea").queue = [];
  stage.backups.get("ana").entries.clear();
  stage.direct(ana, broken).events.length = 0;
  stage.server.mailboxes.clear();
  stage.server.close("ana", 1012);
  await eventually("the backup", () => stage.backups.get("ana").entries.size === 1);
  assert.equal(stage.recoveryOf("bea").queue.length, 1);
  const after = await ana.say(broken, "after it");
  await ana.close();
  const phone = await stage.app("bea");
  await phone.encryption.restoreBackup(key);
  await reads(phone, after, "after it");
});

test("replacing the secret keeps messages readable, and the old recovery device gets no more keys", async (t) => {
  const [stage, secrets] = [await Stage.open(t), [randomBytes(32)]];
  const recoverySecret = ofTheGuide(async (_, { method }) => {
    if (method === "POST") secrets.unshift(randomBytes(32));
    return Response.json(secrets.map((it) => it.toString("base64")));
  });
  const [ana, phone] = [await stage.app("ana"), await stage.app("bea", { recoverySecret })];
  const old = await eventually("the recovery device", () => stage.recoveryOf("bea"));
  const before = await ana.say(phone, "before");
  assert.equal(await phone.encryption.replaceSuppliedSecret(), true);
  // The server lies: it lists the old recovery device in place of the new one.
  Object.assign(stage.recoveryOf("bea"), { isListed: false });
  old.isListed = true;
  await reads(ana, await phone.say(ana, "with the removal"), "with the removal");
  const given = lettersTo(stage, old);
  await ana.say(phone, "after");
  assert.equal(lettersTo(stage, old), given);
  await reads(await stage.app("bea", { recoverySecret: () => secrets[0] }), before, "before");
});

test("a new device finishes an interrupted secret replacement, and never writes with the old secret", async (t) => {
  const [stage, previous] = [await Stage.open(t), randomBytes(32)];
  const [ana, lost] = [await stage.app("ana"), await stage.app("bea", { recoverySecret: () => previous })];
  await eventually("the recovery device", () => stage.recoveryOf("bea"));
  await lost.close();
  const message = await ana.say(lost, "in the old queue");
  const secrets = [randomBytes(32), previous];

  stage.refuse = (route) => route === "PUT keys/backup";
  const refused = await stage.app("bea", { recoverySecret: () => secrets });
  await failure(refused);
  assert.deepEqual([await refused.encryption.notInBackup(), stage.backups.get("bea").entries.size], [null, 0]);
  await refused.close();

  stage.refuse = () => false;
  await usesBackup(await stage.app("bea", { recoverySecret: () => secrets }));
  await reads(await stage.app("bea", { recoverySecret: () => secrets[0] }), message, "in the old queue");
});

test("a backup is abandoned if its recovery device is forged, or replaced with a supplied secret", async (t) => {
  const [stage, secret] = [await Stage.open(t), randomBytes(32)];
  const first = await stage.app("bea", { recoverySecret: () => secret });
  const taken = await eventually("the recovery device", () => stage.recoveryOf("bea"));
  await first.close();
  taken.keys.identity_key = "of a thief";
  const typed = await stage.app("bea", { profile: first.profile.copy() });
  await eventually("the notice", () => typed.wasTold("backup", "replaced"));
  await typed.close();
  await stage.app("bea", { profile: first.profile, recoverySecret: () => secret });
  await eventually("a new one", () => ![undefined, taken].includes(stage.recoveryOf("bea")));
});

/** The `recoverySecret` function from docs/build/encryption.md, with `fetch` as its back end. */
function ofTheGuide(fetch) {
  const guide = readFileSync(new URL("../../../docs/build/encryption.md", import.meta.url), "utf8");
  const [, code] = /```js\n(const recoverySecret[^`]+)```/.exec(guide);
  return new Function("fetch", `${code}; return recoverySecret;`)(fetch);
}

function withResolvers() {
  let resolve;
  return { promise: new Promise((it) => (resolve = it)), resolve };
}

test("the user is prompted if the backup was erased or corrupted, also with a supplied secret", async (t) => {
  const [stage, pass, secrets] = [await Stage.open(t), clock(t), [randomBytes(32)]];
  const recoverySecret = ({ replace }) => (replace && secrets.unshift(randomBytes(32)), secrets);
  const [ana, bea] = [await stage.app("ana"), await stage.app("bea", { recoverySecret })];
  await ana.encryption.createBackup();
  await usesBackup(bea);
  await Promise.all([ana.close(), bea.close()]);
  stage.backups.delete("ana");
  stage.backups.get("bea").body = "x";
  pass(60_000);
  for (const [{ user, profile }, options] of [[ana], [bea, { recoverySecret }]]) {
    const { encryption } = await stage.app(user, { profile, ...options });
    await eventually("the question", () => encryption.backupReplacement());
    await encryption.rejectReplacement();
    assert.equal(await encryption.backupReplacement(), null);
  }
});

test("a forged backup header cannot mark a recovery key as app-supplied, or backdate its replacement", async (t) => {
  const [stage, pass] = [await Stage.open(t), clock(t)];
  const key = await (await stage.app("bea")).encryption.createBackup();
  const change = (fields) => {
    const backup = stage.backups.get("bea");
    backup.body = JSON.stringify({ ...JSON.parse(backup.body), ...fields });
  };
  const madeAtMs = Date.now();
  change({ supplied: true });
  pass(28 * 86_400_000);
  const phone = await stage.app("bea");
  await phone.encryption.restoreBackup(key);
  assert.equal(await phone.encryption.hasRecoveryKey(), true);
  await phone.close();

  await (await stage.app("bea")).encryption.createBackup();
  change({ at_ms: madeAtMs });
  const { encryption } = await stage.app("bea", { profile: phone.profile });
  const { atMs } = await eventually("the question", () => encryption.backupReplacement());
  assert.ok(atMs >= madeAtMs + 28 * 86_400_000);
});
