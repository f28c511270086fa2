// The chat page with encryption, on a real cluster with a bucket. tests/cluster/tests/web/page.rs runs this.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { after, test } from "node:test";

import { newUlid } from "../../client/typescript/src/index.js";
import { launch } from "./support/chromium.mjs";
import { encryptingPage, keepKey, press, see } from "./support/encrypting-page.mjs";
import { User, choose, messageWith, openConversation, openPage, rowOf, write } from "./support/stage.mjs";

const browser = await launch();
after(() => browser.close());

const DRAWING = '<svg xmlns="http://www.w3.org/2000/svg"><script>document.title = "secret"</script></svg>';

test("a group requires encryption, and another browser reads it with the recovery key", async () => {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  await bruno.write(ana, "Hello");
  const [page, other] = [await encryptingPage(browser, ana), await encryptingPage(browser, bruno)];
  const sent = [];
  page.on("request", (request) => sent.push(request.postDataBuffer()));
  page.on("websocket", (socket) => socket.on("framesent", ({ payload }) => sent.push(payload)));
  await page.reload();

  await press(page, "New group");
  await page.getByTestId("group-name").fill("Trip");
  await page.getByTestId("group-member").fill("Bruno");
  await page.getByRole("option", { name: /Bruno/ }).first().click();
  await page.getByRole("switch", { name: "Require encryption" }).check();
  await see(page, "encrypted-group");
  await press(page, "Create");
  const drawing = { name: "secret.svg", mimeType: "image/svg+xml", buffer: Buffer.from(DRAWING) };
  await page.getByRole("button", { name: "End-to-end encrypted" }).waitFor();
  await page.getByTestId("file-input").setInputFiles(drawing);
  await write(page, "A secret tpyo");
  await messageWith(page, "A secret tpyo").and(page.locator("[data-seq]")).waitFor();
  await choose(page, "A secret tpyo", "Edit");
  await write(page, "A secret");
  await page.getByTestId("composer").fill("A secret draft");

  await openConversation(other, "Trip");
  await messageWith(other, /^A secret$/).waitFor();
  const [saved] = await Promise.all([other.waitForEvent("download"), other.getByTestId("file").click()]);
  assert.deepEqual([saved.suggestedFilename(), await readFile(await saved.path(), "utf8")], ["secret.svg", DRAWING]);
  await choose(other, "A secret", "Reply");
  await write(other, "Understood");
  await page.getByTestId("quote").getByText("A secret").waitFor();
  await page.getByText("Bruno: Understood").nth(1).waitFor({ state: "attached" });
  await see(page, "encrypted-chat");
  await page.reload();
  await messageWith(page, "Understood").waitFor();
  assert.equal(await page.getByTestId("composer").inputValue(), "A secret draft");
  await press(page, "Search this chat");
  await page.getByTestId("search-text").fill("secret");
  await page.getByText("This conversation is encrypted").waitFor();
  await page.keyboard.press("Escape");
  assert.deepEqual(
    [sent.some((it) => it?.includes("ciphertext")), sent.filter((it) => it?.includes("secret"))],
    [true, []],
  );

  await page.getByTestId("keys-notice").getByText("create a recovery key").waitFor();
  for (const name of ["Settings", "Sign out", "Create a recovery key"]) await press(page, name);
  await page.getByTestId("recovery-dialog").getByText("With a recovery key").waitFor();
  const isBackedUp = (it) => it.request().method() !== "GET" && it.url().includes("/v1/keys/backup/entries");
  await Promise.all([page.waitForResponse(isBackedUp), press(page, "Create a recovery key")]);
  const recoveryKey = await page.getByTestId("recovery-key").innerText();
  await see(page, "recovery-key");
  const [keyFile] = await Promise.all([page.waitForEvent("download"), press(page, "Save as a file")]);
  assert.equal((await (await keyFile.createReadStream()).toArray()).join(""), `${recoveryKey}\n`);
  await keepKey(page);
  await page.getByTestId("keys-notice").waitFor({ state: "hidden" });
  for (const name of ["Settings", "Sign out", "Sign out"]) await press(page, name);
  await page.getByTestId("login-name").waitFor();
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /secret|encrypts/);

  const again = await User.named("Ana", ana.account.login);
  assert.deepEqual((await again.call("GET", "/v1/keys/devices")).devices, []);
  await write(other, "While you were away");
  await messageWith(other, "While you were away").and(other.locator("[data-seq]")).waitFor();
  const without = await openPage(browser, again);
  await openConversation(without, "Trip");
  const unread = async () => (await again.call("GET", "/v1/conversations")).conversations[0].unread;
  await without.getByTestId("keys-notice").getByRole("button", { name: "Restore" }).click();
  await press(without, "I lost my key");
  await without.getByText("Do you still have a device").waitFor();
  await see(without, "lost-key");
  await press(without, "Restore");
  await without.getByRole("textbox", { name: "Recovery key" }).fill(recoveryKey);
  await see(without, "enter-key");
  assert.equal(await unread(), 1, "a message that this browser cannot read yet");
  await press(without, "Restore");
  await messageWith(without, /^A secret$/).waitFor();
  await messageWith(without, "While you were away").waitFor();
  await rowOf(without, "Trip").getByTestId("unread").waitFor({ state: "hidden" });
});

test("a browser without keys encrypts a chat at the first request", async () => {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const { message } = await bruno.write(ana, "Hello");
  const [page] = [await openPage(browser, ana), await encryptingPage(browser, bruno)];
  await openConversation(page, "Bruno");
  await page.getByTestId("conversation-menu").click();
  await page.getByRole("menuitem", { name: "Encrypt this chat" }).click();
  await page.getByTestId("confirm").getByText("This browser becomes one of your devices").waitFor();
  await page.getByTestId("confirm-yes").click();
  await page.getByRole("button", { name: "End-to-end encrypted" }).waitFor();
  await write(page, "My PIN is 4711");
  await messageWith(page, "My PIN is 4711").and(page.locator("[data-seq]")).waitFor();
  const { events } = await bruno.call("GET", `/v1/conversations/${message.conversation_id}/messages`);
  const sent = events.findLast((it) => it.kind === "message");
  assert.deepEqual([sent.sender_id, Boolean(sent.content), Boolean(sent.ciphertext)], [ana.id, false, true]);
});

test("a file that was attached before encryption began is sent encrypted", async () => {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const { message } = await bruno.write(ana, "Hello");
  const [page] = [await encryptingPage(browser, ana), await encryptingPage(browser, bruno)];
  await openConversation(page, "Bruno");
  await page
    .getByTestId("file-input")
    .setInputFiles({ name: "a.txt", mimeType: "text/plain", buffer: Buffer.from("a") });
  await page.getByTestId("upload").waitFor();
  await bruno.call("PATCH", `/v1/conversations/${message.conversation_id}/settings`, {
    temp_id: "on",
    change: { settings: { encryption_on: true } },
  });
  await messageWith(page, "Hello").getByText("not encrypted").waitFor();
  await write(page, "With a file");
  await messageWith(page, "With a file").and(page.locator("[data-seq]")).getByText("a.txt").waitFor();
  const { events } = await bruno.call("GET", `/v1/conversations/${message.conversation_id}/messages`);
  assert.deepEqual(
    events.at(-1).attachments.map((it) => it.name),
    ["encrypted"],
  );
});

test("a message to somebody without a device waits, and can be edited and deleted meanwhile", async () => {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const { message } = await bruno.write(ana, "Hello");
  await bruno.call("PATCH", `/v1/conversations/${message.conversation_id}/settings`, {
    temp_id: "on",
    change: { settings: { encryption_on: true } },
  });
  const page = await encryptingPage(browser, ana);
  await openConversation(page, "Bruno");
  await page.getByRole("button", { name: "End-to-end encrypted" }).waitFor();
  for (const text of ["A tpyo", "Never mind"]) await write(page, text);
  await choose(page, "Never mind", "Delete");
  await page.getByTestId("confirm-yes").click();
  await messageWith(page, "Never mind").waitFor({ state: "detached" });
  await choose(page, "A tpyo", "Edit");
  await write(page, "A typo");
  await messageWith(page, "A typo").waitFor();

  const other = await encryptingPage(browser, bruno);
  await openConversation(other, "Ana");
  await messageWith(other, "A typo").waitFor();
  const { events } = await bruno.call("GET", `/v1/conversations/${message.conversation_id}/messages`);
  assert.equal(events.filter((it) => it.sender_id === ana.id).length, 1);
});

test("at the limit of devices the page names the cause, and can send once a device is removed", async () => {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const random = (length) => randomBytes(length).toString("base64").replaceAll("=", "");
  for (let number = 1; number <= 20; number++) {
    const keys = {
      name: `Browser ${number}`,
      identity_key: random(32),
      signing_key: random(32),
      signature: random(64),
    };
    await ana.call("PUT", `/v1/keys/devices/${newUlid()}`, keys);
  }
  const group = { temp_id: "trip", name: "Trip", user_ids: [bruno.id], settings: { encrypted: true } };
  await ana.call("POST", "/v1/conversations", group);
  const page = await encryptingPage(browser, ana);
  await openConversation(page, "Trip");
  await page.getByTestId("keys-notice").getByText("You have too many devices").waitFor();
  await press(page, "Review");
  await page.getByTestId("device").nth(19).waitFor();
  await see(page, "devices");
  await press(page, "Remove device: Browser 1");
  await page.getByTestId("confirm-yes").click();
  await page.getByTestId("device").nth(19).waitFor({ state: "detached" });
  await press(page, "Close");
  await page.getByTestId("keys-notice").getByText("create a recovery key").waitFor();
  await write(page, "There is room");
  await messageWith(page, "There is room").and(page.locator("[data-seq]")).waitFor();

  await press(page, "Dismiss");
  await page.reload();
  await messageWith(page, "There is room").waitFor();
  assert.equal(await page.locator("tertulia-messenger").evaluate((it) => it.recoveryState()), "none");
  await page.locator("tertulia-messenger").evaluate((it) => it.openRecovery());
  await page.getByRole("button", { name: "Create a recovery key" }).waitFor();
  assert.equal(await page.getByTestId("keys-notice").isVisible(), false);
});

test("a member who had no device sees one line for unreadable messages, and the sender can resend them", async () => {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const page = await encryptingPage(browser, ana);
  const group = { temp_id: "trip", name: "Trip", user_ids: [bruno.id], settings: { encrypted: true } };
  await ana.call("POST", "/v1/conversations", group);
  await openConversation(page, "Trip");
  await page.getByRole("button", { name: "End-to-end encrypted" }).waitFor();
  for (const text of ["First", "Second"]) {
    await write(page, text);
    await messageWith(page, text).getByText("Bruno cannot read this message.").waitFor();
  }
  await see(page, "unreadable-by");

  const other = await encryptingPage(browser, bruno);
  await openConversation(other, "Trip");
  await other.getByText("2 messages cannot be read on this device. You can ask for them to be sent again.").waitFor();
  await see(other, "unreadable");
  await messageWith(page, "Second").getByRole("button", { name: "Send again" }).click();
  await page
    .getByTestId("confirm")
    .getByText(/a new device of .?Bruno/)
    .waitFor();
  await see(page, "send-again");
  await page.getByTestId("confirm-yes").click();
  await messageWith(other, "Second").waitFor();
  await page.getByTestId("unreadable-by").nth(1).waitFor({ state: "detached" });
  assert.equal(await messageWith(other, "First").count(), 0);

  const later = await encryptingPage(browser, await User.named("Ana", ana.account.login));
  await openConversation(later, "Trip");
  await later.getByText("Bruno cannot read this message.").waitFor();
  await see(later, "unreadable-by-later");
  await messageWith(page, "First").getByRole("button", { name: "Send again" }).click();
  await page.getByTestId("confirm-yes").click();
  await later.getByTestId("unreadable-by").waitFor({ state: "detached" });
  await other.getByText("You can ask for").waitFor({ state: "detached" });
});
