// The chat page with encryption, on a real cluster with a bucket. tests/cluster/tests/web/page.rs runs this.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { after, test } from "node:test";

import { launch } from "./support/chromium.mjs";
import { encryptingPage, press } from "./support/encrypting-page.mjs";
import { User, choose, messageWith, openConversation, openPage, violations, write } from "./support/stage.mjs";

const browser = await launch();
after(() => browser.close());

const DRAWING = '<svg xmlns="http://www.w3.org/2000/svg"><script>document.title = "secret"</script></svg>';

async function see(page, state) {
  await page.screenshot({ path: join(import.meta.dirname, `../../target/screenshots/page-${state}.png`) });
  assert.deepEqual(await violations(page), []);
}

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

  await press(page, "End-to-end encrypted");
  const isBackedUp = (it) => it.request().method() !== "GET" && it.url().includes("/v1/keys/backup/entries");
  await Promise.all([page.waitForResponse(isBackedUp), press(page, "Create a recovery key")]);
  const recoveryKey = await page.getByTestId("recovery-key").innerText();
  await see(page, "recovery-key");
  for (const name of ["Close", "Settings", "Sign out", "Sign out"]) await press(page, name);
  await page.getByTestId("login-name").waitFor();
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /secret|encrypts/);

  const again = await User.named("Ana", ana.account.login);
  assert.deepEqual((await again.call("GET", "/v1/keys/devices")).devices, []);
  const without = await openPage(browser, again);
  await openConversation(without, "Trip");
  await press(without, "Set up");
  await see(without, "encryption-offer");
  await press(without, "Turn on in this browser");
  await press(without, "End-to-end encrypted");
  await without.getByLabel("Recovery key").fill(recoveryKey);
  await press(without, "Restore");
  await messageWith(without, /^A secret$/).waitFor();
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
  await bruno.write(ana, { ciphertext: "c", nonce: "n", tag: "t", key_version: "1", algorithm: "x" });
  await messageWith(page, "Hello").getByText("not encrypted").waitFor();
  await write(page, "With a file");
  await messageWith(page, "With a file").and(page.locator("[data-seq]")).getByText("a.txt").waitFor();
  const { events } = await bruno.call("GET", `/v1/conversations/${message.conversation_id}/messages`);
  assert.deepEqual(
    events.at(-1).attachments.map((it) => it.name),
    ["encrypted"],
  );
});
