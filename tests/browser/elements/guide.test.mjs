// The page that the guide builds, under the guide's content security policy.

import assert from "node:assert/strict";
import { test } from "node:test";

import { blocksOf } from "../support/manual.mjs";
import { choose, openConversation, URL_OF_ROUTER, violations } from "../support/stage.mjs";
import { sendTo, SITE, twoUsers, visit } from "./site.mjs";

const [html, setup, loader, css, extension, policy] = blocksOf("docs/build/web.md", "guide.test.mjs");

async function asBackEnd(method, path, body) {
  const headers = { authorization: `Bearer ${process.env.TERTULIA_API_KEY}`, "content-type": "application/json" };
  const request = { method, headers, body: JSON.stringify({ temp_id: crypto.randomUUID(), ...body }) };
  const response = await fetch(`${URL_OF_ROUTER}/v1/app${path}`, request);
  assert.ok(response.ok, await response.text());
}

async function bucketOrigin() {
  const { headers } = await fetch(URL_OF_ROUTER, { method: "HEAD" });
  return /media-src [^;]*?(http[^ ;]+)/.exec(headers.get("content-security-policy"))[1];
}

test("the guide's page chats, sends a photo, and shows the app's own content", async () => {
  const { ana, bruno, id } = await twoUsers();
  const header = policy.replaceAll("https://files.example.org", await bucketOrigin()).replaceAll("\n", " ");
  const files = { "/chat.js": setup + extension, "/chat/token": ana.account.token };
  const page = await visit(html, { css, files, headers: { "content-security-policy": header } });
  await page.getByRole("heading", { name: /^Inbox 1/ }).waitFor();
  await openConversation(page, "Bruno");
  await page.getByRole("heading", { name: "Inbox", exact: true }).waitFor();

  const buffer = await page.screenshot({ caret: "initial" });
  await page.getByTestId("file-input").setInputFiles({ name: "shop.png", mimeType: "image/png", buffer });
  await page.getByTestId("upload").waitFor();
  const { attachments, placeholders } = await sendTo(bruno, id, page, "My shop");
  assert.deepEqual([attachments[0].size_bytes, attachments[0].width, placeholders.length], [buffer.length, 1100, 1]);

  const style = (part, name) =>
    page
      .locator(`[part~=${part}]`)
      .first()
      .evaluate((it, key) => getComputedStyle(it)[key], name);
  assert.equal(await style("bubble", "borderRadius"), "4px");
  await page.getByTestId("composer").fill("A draft");
  await page.mouse.move(0, 0);
  assert.equal(await style("send", "backgroundColor"), "rgb(11, 107, 88)");

  await asBackEnd("PATCH", `/conversations/${id}/settings`, {
    change: { settings: { app_data: { order: "Order 17" } } },
  });
  await page.getByText("Order 17").waitFor();
  await asBackEnd("POST", `/conversations/${id}/messages`, {
    content: "Parcel",
    app_data: { type: "parcel", day: "Monday" },
  });
  await page.getByText("📦 Your parcel arrives on Monday").waitFor();
  await choose(page, "Hello", "Get help");
  await page.waitForURL(`${SITE}/#help`);
  assert.deepEqual([...page.errors, ...page.warnings], []);
  assert.deepEqual(await violations(page), []);
});

test("the app's module runs while the router is down", async () => {
  const app = `${loader} document.title = "The app runs";`;
  const files = { "/app.js": app, "/chat.js": setup.replace(URL_OF_ROUTER, `${SITE}/down`) };
  const page = await visit(html.replace("/chat.js", "/app.js"), { files });
  await page.getByText("The chat is not available.").waitFor();
  assert.equal(await page.title(), "The app runs");
});
