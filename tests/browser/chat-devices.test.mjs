// A stolen laptop and a stolen password, on the chat page. TERTULIA_SIGNING_KEY is the file of the development sign-in's key.

import assert from "node:assert/strict";
import { randomUUID, sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";

import { launch } from "./support/chromium.mjs";
import { encryptingPage, keepKey, press, see } from "./support/encrypting-page.mjs";
import { User, messageWith, openConversation, write } from "./support/stage.mjs";

const browser = await launch();
after(() => browser.close());

/** The same user with another token. Without a `sid`, it looks like a new sign-in. */
function withToken(user, sid) {
  const [header, claims] = user.account.token.split(".");
  const changed = { ...JSON.parse(Buffer.from(claims, "base64url")), iat: Date.now() / 1_000, jti: randomUUID(), sid };
  const signed = `${header}.${Buffer.from(JSON.stringify(changed)).toString("base64url")}`;
  const key = { key: readFileSync(process.env.TERTULIA_SIGNING_KEY), dsaEncoding: "ieee-p1363" };
  const token = `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
  return Object.assign(new User(), user, { account: { ...user.account, token } });
}

async function isRefused(user) {
  // Poll, because a router caches a sign-in for a second.
  for (const endMs = Date.now() + 30_000; Date.now() < endMs; await new Promise((it) => setTimeout(it, 100))) {
    const error = await user.call("GET", "/v1/keys/devices").then(() => null, String);
    if (error) return error.includes("unauthorized");
  }
  return false;
}

/** Carl, with his phone open in an encrypted group. */
async function onPhone(sid) {
  const [carl, tara] = [withToken(await User.named("Carl"), sid), await User.named("Tara")];
  const group = { temp_id: "a", name: "Therapy", user_ids: [tara.id], settings: { encrypted: true } };
  await carl.call("POST", "/v1/conversations", group);
  const phone = await encryptingPage(browser, carl);
  await openConversation(phone, "Therapy");
  await press(phone, "Set up");
  await press(phone, "Create a recovery key");
  await keepKey(phone);
  await sent(phone, "Before");
  return { carl, phone, notice: phone.getByTestId("keys-notice") };
}

async function sent(page, text) {
  await write(page, text);
  await messageWith(page, text).and(page.locator("[data-seq]")).waitFor();
}

for (const hasSid of [true, false]) {
  test(`a removed laptop is signed out, with tokens that have ${hasSid ? "a" : "no"} sid`, async () => {
    const sidOf = (name) => (hasSid ? name : undefined);
    const { carl, phone, notice } = await onPhone(sidOf("phone"));
    const thief = withToken(carl, sidOf("laptop"));
    await (await encryptingPage(browser, thief)).context().close();
    const refreshedEarlier = withToken(carl, sidOf("laptop"));

    await phone.reload();
    await notice.getByText("Your account has a new device.").waitFor();
    const removed = phone.evaluate(
      () => new Promise((resolve) => addEventListener("tertulia-device-removed", ({ detail }) => resolve(detail))),
    );
    await press(phone, "Review");
    await phone.getByTestId("recovery-device").waitFor();
    await see(phone, "own-devices");
    await phone.getByTestId("device").getByRole("button").click();
    await phone
      .getByTestId("confirm")
      .getByText(hasSid ? "It is signed out" : "can sign it in again")
      .waitFor();
    await see(phone, `remove-device-${hasSid}`);
    await phone.getByTestId("confirm-yes").click();
    const { refreshPasses, signedOutOthers } = await removed;
    assert.deepEqual([refreshPasses, signedOutOthers], [!hasSid, !hasSid]);
    assert.ok((await isRefused(thief)) && (await isRefused(refreshedEarlier)));
    if (hasSid) assert.ok(await isRefused(withToken(carl, "laptop")), "a token that is refreshed afterwards");
    assert.equal((await carl.call("GET", "/v1/keys/devices")).devices.length, 1);

    // He postpones the new recovery key.
    const entries = async () => (await carl.call("GET", "/v1/keys/backup/entries")).entries;
    await press(phone, "Not now");
    const before = await entries();
    await phone.reload();
    await sent(phone, "After");
    await notice.getByText("New messages are not backed up until").waitFor();
    await see(phone, "backup-paused");
    assert.deepEqual(await entries(), before);
    for (const name of ["Review", "Create a new recovery key"]) await press(phone, name);

    // The page closes before he has saved it.
    const key = await phone.getByTestId("recovery-key").innerText();
    await phone.reload();
    await notice.getByText("Save your new recovery key.").waitFor();
    await see(phone, "key-unconfirmed");
    await press(phone, "Review");
    assert.equal(await keepKey(phone), key);
    await notice.waitFor({ state: "hidden" });
  });
}

test("an attacker who replaces the recovery key gets no message key, and is signed out", async () => {
  const { carl, phone, notice } = await onPhone("phone");
  const intruder = withToken(carl, "intruder");
  const page = await encryptingPage(browser, intruder);
  await openConversation(page, "Therapy");
  for (const name of ["Restore", "I lost my key", "Create a new recovery key"]) await press(page, name);
  await page.getByText("The new key replaces the old one").waitFor();
  await press(page, "Create a new recovery key");
  await keepKey(page);
  await page.context().close();
  const recoveryId = async () =>
    (await carl.call("POST", "/v1/keys/query", { user_ids: [carl.id], recovery: true })).devices
      .map((it) => it.device_id)
      .find((id) => id.startsWith("0REC0VERY0"));
  const hidden = await recoveryId();

  await sent(phone, "Meanwhile");
  await notice.getByText(/Your recovery key was replaced on .*\d.* Was that you\?/).waitFor();
  assert.deepEqual((await intruder.call("GET", `/v1/keys/messages/${hidden}`)).messages, []);
  await press(phone, "Review");
  await phone.getByRole("button", { name: "Yes, that was me" }).waitFor();
  await see(phone, "key-replaced");
  await press(phone, "No, that was not me");
  await keepKey(phone);
  assert.notEqual(await recoveryId(), hidden);
  assert.ok(await isRefused(withToken(carl, "intruder")), "also with a refreshed token, although it was offline");
  assert.equal((await carl.call("GET", "/v1/keys/devices")).devices.length, 1);
  await notice.getByText("Your account has a new device.").waitFor({ state: "hidden" });
  await notice.waitFor({ state: "hidden" });
});
