// The chat page under an app's rules, on a cluster whose users start nothing. tests/cluster/tests/web/app_rules.rs runs this.
// With TERTULIA_SCREENSHOTS, each state is saved in that folder, light and dark.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { after, describe, test } from "node:test";

import "./examples.mjs";
import { launch } from "./support/chromium.mjs";
import {
  PHONE,
  URL_OF_ROUTER,
  User,
  choose,
  messageWith,
  openConversation,
  openPage,
  rowOf,
  violations,
  write,
} from "./support/stage.mjs";

const browser = await launch();
after(() => browser.close());

async function backEnd(method, path, body) {
  const headers = { "content-type": "application/json", authorization: `Bearer ${process.env.TERTULIA_API_KEY}` };
  const response = await fetch(`${URL_OF_ROUTER}/v1/app${path}`, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${method} ${path}: ${await response.text()}`);
  return response.status === 204 ? null : response.json();
}

const post = async (path, body, user) =>
  (await backEnd("POST", user ? `${path}?as_user=${user.id}` : path, { temp_id: randomUUID(), ...body }))?.message;
const set = (path, settings) => backEnd("PATCH", `${path}/settings`, { temp_id: randomUUID(), change: { settings } });
const pathOf = ({ conversation_id }) => `/conversations/${conversation_id}`;
const match = async (one, other, body = {}) => pathOf(await backEnd("PUT", `/direct/${one.id}/${other.id}`, body));

const shows = (parent, testid, hasText) => parent.getByTestId(testid).filter({ hasText }).waitFor();
const isSent = (page, text) => messageWith(page, text).and(page.locator("[data-state=sent]")).waitFor();
const isNotStored = (page, text) =>
  page.waitForFunction((it) => !JSON.stringify([localStorage, sessionStorage]).includes(it), text);

async function switchTo(page, name) {
  if (await page.getByTestId("back").isVisible()) await page.getByTestId("back").click();
  await openConversation(page, name);
}

async function begin(context, screen, options) {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const page = await openPage(browser, ana, options);
  context.after(async () => {
    await page.context().close();
    assert.deepEqual(page.errors, []);
  });
  const see = async (state) => {
    assert.deepEqual(await violations(page), [], state);
    const folder = process.env.TERTULIA_SCREENSHOTS;
    for (const colorScheme of folder ? ["dark", "light"] : []) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: `${folder}/${state}-${screen}-${colorScheme}.png`, animations: "disabled" });
    }
  };
  return { ana, bruno, page, see };
}

for (const [screen, options] of Object.entries({ laptop: {}, phone: { ...PHONE, colorScheme: "dark" } })) {
  describe(`on a ${screen}`, { timeout: 240_000 }, () => {
    test("the page follows the back end as it opens, closes, deletes and reopens a match", async (context) => {
      const { ana, bruno, page, see } = await begin(context, screen, options);
      const loaded = await page.evaluate(() => performance.getEntries().map((it) => it.toJSON()));
      assert.ok(loaded.reduce((sum, it) => sum + (it.encodedBodySize ?? 0), 0) < 200_000, "the first load");
      const files = loaded.map((it) => it.name).filter((url) => url.startsWith("http") && !/\/v1\/|favicon/.test(url));
      assert.ok(files.length <= 5, files.join(" "));
      assert.deepEqual(await page.getByRole("button", { name: /group|sample|somebody|start/ }).allTextContents(), []);
      await see("nothing-yet");

      const [chat, order] = [await match(ana, bruno), await match(ana, bruno, { key: "order-17" })];
      await rowOf(page, "Bruno · order-17").waitFor();
      await post(`${chat}/messages`, { content: "You matched! Say hello." });
      await post(`${order}/messages`, { content: "The order has shipped.", silent: true });
      await shows(page, "preview", "shipped");
      await shows(page, "preview", "You matched");
      assert.equal(await page.title(), "(1) Tertulia");

      const stream = (offset, text) => post(`${chat}/streams`, { temp_id: "answer", offset, text }, bruno);
      await stream(0, "Hello Ana, ");
      await openConversation(page, "Bruno");
      await shows(page, "stream", "Hello Ana,");
      await stream(11, "shall we");
      await shows(page, "stream", "Hello Ana, shall we");
      assert.deepEqual(await page.locator(".from-app .text").allTextContents(), ["You matched! Say hello."]);
      await see("streaming");
      await post(`${chat}/messages`, { temp_id: "answer", content: "Hello Ana, shall we meet?" }, bruno);
      await isSent(page, "meet?");
      assert.equal(await page.getByTestId("stream").count(), 0);

      await switchTo(page, "Bruno · order-17");
      await write(page, "Thank you");
      await isSent(page, "Thank you");
      await page.getByTestId("conversation-menu").click();
      await page.getByTestId("menu-clear").click();
      await page.getByTestId("confirm-yes").click();
      await page.getByText("You have cleared").waitFor();
      await isNotStored(page, "shipped");
      assert.equal((await bruno.call("GET", `/v1${order}/messages`)).events.at(-1).content, "Thank you");
      await see("cleared");

      await switchTo(page, "Bruno");
      await page.getByTestId("composer").fill("A draft");
      await set(chat, { closed: true, closed_reason: "This match has ended. You can still read it." });
      await shows(page, "notice", "This match has ended.");
      await see("closed");
      await messageWith(page, "meet?").press("Enter");
      assert.deepEqual(await page.getByRole("menuitem").allTextContents(), ["Copy text", "Forward", "Report"]);
      await page.keyboard.press("Escape");

      await backEnd("DELETE", chat);
      await shows(page, "toast", "was deleted");
      await rowOf(page, "Bruno").waitFor({ state: "detached" });
      await isNotStored(page, chat.split("/").at(-1));
      await see("deleted");

      await match(ana, bruno);
      await openConversation(page, "Bruno");
      assert.equal(await page.getByTestId("composer").inputValue(), "");
      await write(page, "Again");
      await isSent(page, "Again");
      assert.deepEqual(await page.getByTestId("message-text").allTextContents(), ["Again"]);
      await page.getByText("This is where the conversation begins.").waitFor();
    });

    test("a locked chat about an item appears with its first message, with its title and picture", async (context) => {
      const { ana, bruno, page, see } = await begin(context, screen, options);
      const item = await match(ana, bruno, { key: "item-7", settings: { hidden_until_message: true } });
      await set(item, { title: "Red bicycle", picture_url: `${URL_OF_ROUTER}/favicon.svg`, locked: true });
      await match(ana, bruno);
      await rowOf(page, "Bruno").waitFor();
      assert.equal(await page.getByTestId("conversation").count(), 1);

      const link = { url: "https://shop.example/7", title: "The offer" };
      await post(`${item}/messages`, { content: "Is it still there?", link }, bruno);
      await rowOf(page, "Red bicycle · Bruno").locator(".avatar img").waitFor();
      await openConversation(page, "Red bicycle · Bruno");
      await shows(page, "card", "shop.example");
      await see("item");
      await page.getByTestId("conversation-menu").click();
      await page.getByTestId("menu-clear").waitFor();
      assert.equal(await page.getByTestId("menu-timer").count(), 0);
    });

    test("a new member of a slow-mode group sees its history, reactions and online members", async (context) => {
      const { ana, bruno, page, see } = await begin(context, screen, options);
      // His first request counts as being online for some seconds.
      await bruno.call("PATCH", "/v1/profile", { shares_presence: false });
      const settings = { history: "all", slow_mode_s: 3_600, app_owned: false };
      const group = pathOf(await post("/conversations", { name: "Book club", user_ids: [bruno.id], settings }));
      const early = await post(`${group}/messages`, { content: "We begin with chapter one." }, bruno);
      await post(`${group}/messages/${early.id}/reactions`, { emoji: "👍", change: "add" }, bruno);
      await post(`${group}/members`, { user_ids: [ana.id] });
      await post(`${group}/messages`, { content: "Welcome, @Ana!", mentions: [ana.id] }, bruno);
      await match(ana, bruno);
      await match(ana, bruno, { key: "order-16", settings: { closed: true } });
      await rowOf(page, "Bruno · order-16").waitFor();

      // A new window has no cache.
      const fresh = await page.context().newPage();
      const commands = [];
      fresh.on("websocket", (socket) =>
        socket.on("framesent", ({ payload }) => commands.push(...[JSON.parse(payload)].flat().map((it) => it.type))),
      );
      await fresh.goto(URL_OF_ROUTER);
      for (const it of [fresh, page]) {
        await shows(it, "preview", "Bruno: Welcome");
        await rowOf(it, "Book club").getByTestId("mentioned").waitFor();
        await rowOf(it, "Bruno · order-16").getByLabel("Closed").waitFor();
        assert.equal(await it.title(), "(1) Tertulia");
      }
      assert.deepEqual(
        ["sync", "history", "conversation:get"].filter((type) => commands.includes(type)),
        ["sync"],
      );
      await fresh.close();
      await see("list");

      await openConversation(page, "Book club");
      await choose(page, "chapter one", "Who reacted");
      await shows(page, "reactor", "Bruno👍");
      await see("who-reacted");
      await page.getByTestId("dialog-close").click();

      await shows(page, "slow-mode", "1 hour");
      for (const text of ["Thanks!", "Which edition?"]) await write(page, text);
      await messageWith(page, "edition").getByTestId("delayed").waitFor();
      await see("slow-mode");
      await switchTo(page, "Bruno");
      await write(page, "Meanwhile");
      await isSent(page, "Meanwhile");

      await switchTo(page, "Book club");
      await set(group, { slow_mode_s: 0 });
      await isSent(page, "edition");
      await backEnd("PATCH", `${group}/members/${ana.id}`, { temp_id: randomUUID(), role: "admin" });
      await page.getByTestId("conversation-menu").click();
      await page.getByTestId("menu-members").click();
      await shows(page, "member", "online · Admin");
      assert.deepEqual(await page.getByTestId("member").locator("small").allTextContents(), [
        "Owner",
        "online · Admin",
      ]);
      await page.getByLabel("Slow mode").selectOption("30 seconds");
      await page.waitForFunction(() => Object.values(sessionStorage).some((it) => it.includes('"slow_mode_s":30')));
      await see("members");
    });
  });
}
