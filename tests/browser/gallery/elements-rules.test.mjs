// Runs the table of data derived from a message against the elements, and tests that they keep unfinished input. See
// README.md.

/* global chat, elements, notifications */

import assert from "node:assert/strict";
import { test } from "node:test";

import { pollMessage } from "../../../client/typescript/src/views/index.js";
import {
  GROUP,
  OTHER_HIT,
  RULES,
  SEARCHED,
  SECRET,
  check,
  prepare,
} from "../../../client/typescript/tests/support/derived.mjs";
import { ANA, MEI, OMAR } from "../../../client/typescript/tests/support/world.mjs";
import { choose, messageWith, openConversation, rowOf } from "../support/stage.mjs";
import { newWorld, openElement } from "./elements.mjs";

/** Runs in the page. Headless Chromium shows no notifications, so this keeps what the system would show, by tag. */
function noteNotifications() {
  globalThis.notifications = new Map();
  globalThis.Notification = class {
    static permission = "granted";
    static requestPermission = async () => "granted";
    constructor(_title, options) {
      notifications.set(options.tag, Object.assign(this, options));
    }
    close() {
      if (notifications.get(this.tag) === this) notifications.delete(this.tag);
    }
  };
}

async function openMessenger(t, world, options) {
  const page = await openElement(t, world, "tertulia-messenger", options);
  await page.waitForFunction(() => elements.getClient()?.isCaughtUp);
  return page;
}

for (const rule of RULES) {
  test(`the elements apply the visibility rule "${rule}" wherever a message can appear`, async (t) => {
    const world = await newWorld(t);
    const group = prepare(world);
    const page = await openMessenger(t, world, { script: noteNotifications });
    await page.getByTestId("settings").click();
    await page.getByLabel("Notifications").check();
    await page.keyboard.press("Escape");
    await page.evaluate(() =>
      chat.addEventListener("tertulia-unread", ({ detail }) => (chat.dataset.badge = detail.count)),
    );
    const row = rowOf(page, GROUP);
    const shows = async (locator) => SECRET.test((await locator.allTextContents()).join());
    await check(world, group, rule, {
      alerted: () => page.waitForFunction(() => [...notifications.values()].some((it) => it.renotify)),
      async typing(isOn) {
        await row.getByText(/Mei.* typing/).waitFor({ state: isOn ? "visible" : "detached" });
        return row.textContent();
      },
      async list() {
        const alerts = await page.evaluate(() => [...notifications.values()].map((it) => it.body));
        return {
          row: await shows(row),
          mention: await row.getByTestId("mentioned").isVisible(),
          count: await row.getByTestId("unread").isVisible(),
          badge: await page.evaluate(() => Number(chat.dataset.badge) > 0),
          ...{ alert: alerts.length > 0, alertText: SECRET.test(alerts.join()) },
        };
      },
      async search() {
        await page.getByTestId("search").click();
        await page.getByTestId("search-text").fill(SEARCHED);
        await page.getByTestId("palette").getByText(OTHER_HIT).waitFor();
        const isFound = await shows(page.getByTestId("palette"));
        await page.keyboard.press("Escape");
        return isFound;
      },
      async chat() {
        await openConversation(page, GROUP);
        world.say(group, MEI, "Hello");
        await messageWith(page, "Hello").waitFor();
        return {
          bubble: await shows(page.getByTestId("message-text")),
          quote: await shows(page.getByTestId("quote")),
          pin: await shows(page.getByTestId("pinned-bar")),
          spoken: SECRET.test(await page.locator(".conversation").ariaSnapshot()),
        };
      },
    });
    assert.deepEqual(page.errors, []);
  });
}

test("a form keeps its text until it is sent, also over a reload, and a poll's links open without a vote", async (t) => {
  const world = await newWorld(t);
  const group = prepare(world);
  const page = await openMessenger(t, world);
  await openConversation(page, GROUP);
  const open = async (name) => {
    await page.getByRole("button", { name: "Attach" }).click();
    await page.getByRole("menuitem", { name }).click();
  };
  const reload = async () => {
    await page.reload();
    await page.signIn();
    await openConversation(page, GROUP);
  };
  const values = () => page.locator("dialog input[type=text]").evaluateAll((all) => all.map((it) => it.value));
  await open("Place");
  await page.keyboard.type("North gate");
  await page.mouse.click(5, 5);
  assert.deepEqual(await values(), ["North gate"]);
  await page.keyboard.press("Escape");
  await open("Poll");
  await page.keyboard.type("@Omar, see example.org/q\nhttps://example.org/a\nb");
  await reload();
  await open("Place");
  assert.deepEqual(await values(), ["North gate"]);
  await page.keyboard.press("Escape");
  await open("Poll");
  assert.deepEqual(await values(), ["@Omar, see example.org/q", "https://example.org/a", "b", ""]);
  await page.getByTestId("poll-dialog").getByRole("button", { name: "Send" }).click();

  const poll = page.locator("[data-seq]").getByTestId("poll");
  await poll.locator(".mention").getByText("@Omar").waitFor();
  assert.deepEqual(group.events.at(-1).mentions, [OMAR]);
  await page.evaluate(() => (chat.openLink = (url) => (chat.dataset.opened = `${chat.dataset.opened ?? ""} ${url}`)));
  for (const link of await poll.getByRole("link").all()) await link.click();
  assert.equal(await page.evaluate(() => chat.dataset.opened), " http://example.org/q https://example.org/a");
  assert.equal(await poll.getByRole("button", { pressed: true }).count(), 0);
  await open("Poll");
  assert.deepEqual(await values(), ["", "", ""]);
  await reload();
  await open("Poll");
  assert.deepEqual(await values(), ["", "", ""]);
});

test("a member can be blocked and unblocked in a group's details", async (t) => {
  const world = await newWorld(t);
  const group = prepare(world);
  const page = await openMessenger(t, world);
  await page.evaluate((id) => (chat.place = { id, view: "details" }), group.id);
  const menu = page.getByRole("button", { name: "Options: Omar" });
  await menu.click();
  await page.getByTestId("menu-block").click();
  await page.getByRole("dialog").getByRole("button", { name: "Block" }).click();
  await page.waitForFunction((id) => elements.getClient().blocks.has(id), OMAR);
  await menu.click();
  await page.getByRole("menuitem", { name: "Unblock" }).click();
  await page.waitForFunction((id) => !elements.getClient().blocks.has(id), OMAR);
});

test("a poll shows percentages and voters' avatars, and voting does not shift the layout", async (t) => {
  const world = await newWorld(t);
  const group = prepare(world);
  const { content, payload: custom } = pollMessage({
    question: "Lunch?",
    options: ["Pizza", "A salad of whatever is left today"],
  });
  const poll = world.say(group, ANA, { content, custom });
  const page = await openMessenger(t, world, { viewport: { width: 390, height: 700 } });
  await openConversation(page, GROUP);
  const before = await page.getByTestId("poll").boundingBox();
  for (const id of [OMAR, MEI]) world.about(group, id, poll, { kind: "reaction", emoji: "1. Pizza", change: "add" });
  await page.getByRole("button", { name: /salad/ }).click();
  await page.getByText("3 people voted").waitFor();
  // The voters' names are fetched after their votes.
  await page.getByTestId("faces").filter({ hasText: "OM" }).waitFor();
  assert.deepEqual(await page.getByTestId("percent").allTextContents(), ["67%", "33%"]);
  assert.deepEqual(await page.getByTestId("faces").allTextContents(), ["OM", "A"]);
  assert.deepEqual(await page.getByTestId("poll").boundingBox(), before);
});

test("an unsaved edit survives a reload", async (t) => {
  const world = await newWorld(t);
  prepare(world);
  const page = await openMessenger(t, world);
  await openConversation(page, GROUP);
  await choose(page, "Good morning", "Edit");
  await page.getByTestId("composer").fill("Good evening");
  await page.reload();
  await page.signIn();
  await openConversation(page, GROUP);
  await page.getByTestId("about").getByText("Editing").waitFor();
  assert.equal(await page.getByTestId("composer").inputValue(), "Good evening");
});

test("a chat opens where it was left, unless it has unread messages", async (t) => {
  const world = await newWorld(t);
  const group = prepare(world);
  for (let n = 0; n < 400; n++) world.say(group, ANA, `Number ${n}`);
  const page = await openMessenger(t, world);
  await openConversation(page, GROUP);
  const scroller = page.getByTestId("scroller");
  const target = messageWith(page, "Number 77");
  while ((await target.count()) === 0)
    await scroller.evaluate((it) => new Promise(requestAnimationFrame).then(() => (it.scrollTop = 0)));
  await target.evaluate((it) => it.scrollIntoView({ block: "center" }));
  await page.waitForFunction(() => !elements.getClient().shown.loadingOlder);
  await page.evaluate(() => new Promise(requestAnimationFrame));
  const { y } = await target.boundingBox();
  await openConversation(page, "Lucía");
  await messageWith(page, OTHER_HIT).waitFor();
  await openConversation(page, GROUP);
  await page.getByTestId("jump-latest").waitFor();
  assert.ok(Math.abs((await target.boundingBox()).y - y) < 2);

  await openConversation(page, "Lucía");
  world.say(group, OMAR, "News");
  await rowOf(page, GROUP).getByText("News").waitFor();
  await openConversation(page, GROUP);
  await page.waitForFunction(() => elements.getClient().shown.unread === 0);
});

test("in a list of 2,000, a message draws only the rows in view, and its row keeps the focus", async (t) => {
  const world = await newWorld(t);
  const groups = Array.from({ length: 2_000 }, (_, n) => world.group(`Job ${n}`));
  for (const [n, group] of groups.entries()) world.say(group, OMAR, "Done").created_at_ms -= 3_600_000 - n;
  const page = await openMessenger(t, world);
  await rowOf(page, "Job 1999").getByText("Omar: Done").waitFor();
  await rowOf(page, "Job 1999").locator(".row").focus();
  await page.keyboard.press("End");
  await rowOf(page, "Job 0").getByText("Omar: Done").waitFor();

  // Each row that is drawn asks for its sender's name.
  await page.evaluate(() => {
    const client = elements.getClient();
    const nameOf = client.nameOf.bind(client);
    chat.draws = 0;
    client.nameOf = (id) => (chat.draws++, nameOf(id));
  });
  world.say(groups[0], OMAR, "Again");
  await page.getByTestId("conversation").first().getByText("Again").waitFor();
  const draws = await page.evaluate(() => chat.draws);
  assert.ok(draws > 0 && draws < 500, `${draws} rows were drawn`);
  const focused = () => page.evaluate(() => chat.shadowRoot.activeElement?.parentElement.dataset.name);
  assert.equal(await focused(), "Job 0");
  await page.keyboard.press("ArrowDown");
  assert.equal(await focused(), "Job 1999");
});

test("a newcomer sees that only mentions notify, and why all messages cannot", async (t) => {
  const world = await newWorld(t);
  prepare(world).kept = { version: 1, notify: "mentions" };
  const usual = world.server.intercept;
  world.server.intercept = (type, data) =>
    data?.change?.notify === "all" ? { error: { code: "limit_reached", retryable: false } } : usual(type, data);
  const page = await openMessenger(t, world);
  await openConversation(page, GROUP);
  const pick = async (name) => {
    await page.getByTestId("conversation-menu").click();
    await page.getByRole("menuitem", { name: /^Notify me of\s*Mentions only/ }).click();
    await page.getByRole("menuitemradio", { name: "Mentions only", checked: true }).waitFor();
    await page.getByRole("menuitemradio", { name, checked: false }).click();
  };
  await pick("All messages");
  await page.getByText(/^Too many members/).waitFor();
  await rowOf(page, GROUP).getByRole("img", { name: "Only mentions notify" }).waitFor();
  await pick("Nothing");
  await rowOf(page, GROUP).getByRole("img", { name: "Notifications are off" }).waitFor();
});
