// The chat page as people use it, in Chromium, on a real cluster with a bucket. tests/cluster/tests/web/page.rs runs this.

import assert from "node:assert/strict";
import { openAsBlob, readFileSync } from "node:fs";
import { after, describe, test } from "node:test";

import { withoutLocation } from "../../client/typescript/src/location/index.js";
import { launch } from "./support/chromium.mjs";
import {
  PHONE,
  User,
  choose,
  messageWith,
  openConversation,
  openPage,
  rowOf,
  unique,
  violations,
  write,
} from "./support/stage.mjs";
import { tour } from "./support/tour.mjs";

const browser = await launch();
after(() => browser.close());

/** A picture of one pixel. */
const PNG = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==";

const LOCATED_PHOTO = `${import.meta.dirname}/../../client/vectors/located/photo.jpg`;

/** Ana has her conversation with Bruno open. The test fails on any complaint of her console that it does not remove. */
async function ofAnaAndBruno(context, options, prepare = (ana, bruno) => bruno.write(ana, "Hello")) {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const prepared = await prepare(ana, bruno);
  const page = await pageOf(context, ana, options);
  await openConversation(page, "Bruno");
  return { ana, bruno, page, prepared };
}

async function pageOf(context, user, options) {
  const page = await openPage(browser, user, options);
  context.after(async () => {
    await page.context().close();
    assert.deepEqual(page.errors, []);
  });
  return page;
}

const focused = (page, selector) => page.waitForFunction((it) => messenger().activeElement?.matches(it), selector);
const hasValue = (page, value) =>
  page.waitForFunction((it) => messenger().querySelector("[data-testid=composer]")?.value === it, value);

const sticksOut = () =>
  [document.body, ...messenger().querySelectorAll(".scroller")].some((it) => it.scrollWidth > it.clientWidth);

function isInView(locator) {
  return locator.evaluate((element) => {
    const [inner, outer] = [element, element.closest(".scroller")].map((it) => it.getBoundingClientRect());
    return inner.top >= outer.top && inner.bottom <= outer.bottom;
  });
}

/** Pastes or drops a picture. */
function handOver(locator, kind, name) {
  const dispatch = (element, [kind, name, base64]) => {
    const data = new DataTransfer();
    data.items.add(new File([Uint8Array.from(atob(base64), (it) => it.charCodeAt(0))], name, { type: "image/png" }));
    const options = { bubbles: true, cancelable: true, clipboardData: data, dataTransfer: data };
    element.dispatchEvent(kind === "paste" ? new ClipboardEvent(kind, options) : new DragEvent(kind, options));
  };
  return locator.evaluate(dispatch, [kind, name, PNG]);
}

describe("the chat page", { concurrency: 2, timeout: 540_000 }, () => {
  for (const [name, options] of [
    ["a laptop", {}],
    ["a phone at night", { ...PHONE, colorScheme: "dark" }],
  ]) {
    test(`axe finds nothing in any state on ${name}, nothing sticks out, and the focus is somewhere`, async () => {
      const found = [];
      const errors = await tour(browser, options, async (state, page) => {
        found.push(...(await violations(page)).map((violation) => `${state}: ${violation}`));
        if (await page.evaluate(sticksOut)) found.push(`${state}: wider than the window`);
        if (await page.evaluate(() => document.activeElement === document.body))
          found.push(`${state}: the focus is lost`);
      });
      assert.deepEqual([...found, ...errors], []);
    });
  }

  test("the sample people have faces, end with their welcome, and vote in the user's poll", async (context) => {
    const page = await pageOf(context, await User.named("Ana"));
    await page.getByTestId("meet-samples").click();
    await rowOf(page, "Omar").waitFor();
    await page.getByTestId("message").last().getByText("Welcome,").waitFor();
    assert.equal(await page.getByTestId("jump-latest").isVisible(), false);
    await page.getByText("3 people voted").waitFor();
    await page.waitForFunction(() => messenger().querySelector(".faces img")?.naturalWidth > 0);
    await page.getByRole("button", { name: "Attach" }).click();
    await page.getByRole("menuitem", { name: "Poll" }).click();
    await page.keyboard.type("When?\nSaturday\nSunday");
    await page.getByTestId("poll-dialog").getByRole("button", { name: "Send" }).click();
    for (const name of [/Saturday.*2 votes/, /Sunday.*1 vote/]) await page.getByRole("button", { name }).waitFor();
    await messageWith(page, "We have voted").waitFor();
  });

  test("a sample person's answer appears as it is written", async (context) => {
    const page = await pageOf(context, await User.named("Ana"));
    await page.getByTestId("meet-samples").click();
    await rowOf(page, "Omar").waitFor();
    await write(page, "Hello @Mei!");
    await page.getByTestId("stream").filter({ hasText: "Hello!" }).waitFor();
    await messageWith(page, "the same way as yours.").waitFor();
    assert.equal(await page.getByTestId("stream").count(), 0);
  });

  test("people are suggested by the name that is displayed, and a typing error is nobody", async (context) => {
    const surname = `Pé${unique()}`;
    const maria = await pageOf(context, null);
    await maria.getByTestId("login-name").fill(`Ana María ${surname}`);
    await maria.keyboard.press("Enter");
    await maria.getByTestId("me").getByText(`Ana María ${surname}`).waitFor();

    const page = await pageOf(context, await User.named("Bruno"));
    await page.keyboard.press("Control+k");
    await page.keyboard.type(`${surname}x`);
    await page.keyboard.press("Enter");
    await page.getByTestId("search-status").getByText("Nothing found").waitFor();
    assert.equal(await page.getByTestId("conversation").count(), 0);
    await page.getByTestId("search-text").fill(`maria ${surname.replace("Pé", "pe")}`);
    await page.keyboard.press("Enter");
    await focused(page, "[data-testid=composer]");
    await page.keyboard.type("Found you\n");
    await rowOf(maria, "Bruno").getByText("Found you").waitFor();

    await page.getByTestId("settings").click();
    await page.getByTestId("sign-out").click();
    await page.getByTestId("login-name").waitFor();
  });

  test("signing out everywhere takes both of a user's windows to the sign-in", async (context) => {
    const ana = await User.named("Ana");
    const pages = [await pageOf(context, ana), await pageOf(context, ana)];
    await pages[0].getByTestId("settings").click();
    await pages[0].getByTestId("sign-out-all").click();
    for (const page of pages) await page.getByTestId("login-name").waitFor();
  });

  test("a message is reported with a reason", async (context) => {
    const { page } = await ofAnaAndBruno(context);
    await choose(page, "Hello", "Report");
    const dialog = page.getByTestId("report-dialog");
    await dialog.getByLabel("Reason").selectOption("Spam");
    await dialog.getByLabel("Details").fill("Not the first time");
    assert.deepEqual(await violations(page), []);
    await dialog.getByRole("button", { name: "Send report" }).click();
    await page.getByText("The moderators have your report").waitFor();
  });

  test("messages are formatted, and what is not Markdown stays text", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context);
    const hostile = '<img src=x onerror="alert(1)"> [press](javascript:alert(1)) &amp;';
    await bruno.write(ana, `${hostile}\n\n- see https://example.org/a_b\n\n> **so**\n\n\`\`\`\n// <b>\n\`\`\``);
    await bruno.write(ana, "It is 2*3*1.5 m\n- 50 €\n+ [**postage**](https://example.org/p)");
    await bruno.write(ana, "🎉");
    const text = messageWith(page, "onerror").getByTestId("message-text");
    assert.equal(await text.locator("> p").textContent(), hostile);
    assert.equal(await text.locator("a").getAttribute("href"), "https://example.org/a_b");
    assert.deepEqual(await text.locator("blockquote strong, pre").allTextContents(), ["so", "// <b>"]);
    const sum = messageWith(page, "postage").getByTestId("message-text");
    await sum.locator("a strong").getByText("postage").waitFor();
    assert.deepEqual(await sum.locator("> *").allTextContents(), [
      "It is 2*3*1.5 m",
      "- 50 €",
      "+ postage (example.org)",
    ]);
    await page.locator(".lone-emoji").getByText("🎉").waitFor();
    // Screen readers hear who wrote it, in a direct conversation too.
    await page.getByRole("article", { name: /^Bruno: Hello/ }).waitFor();
    await page.getByTestId("news").getByText("Bruno: 🎉").waitFor({ state: "attached" });
  });

  test("a timer is set from the menu, and a message that has it leaves the page", async (context) => {
    const { page } = await ofAnaAndBruno(context);
    await page.clock.install();
    await page.getByTestId("conversation-menu").click();
    await page.getByTestId("menu-timer").click();
    await page.getByLabel("Disappear after").selectOption("5 minutes");
    assert.deepEqual(await violations(page), []);
    await page.getByTestId("timer-save").click();
    await page.getByTestId("event").getByText("You set messages to disappear 5 minutes after sending").waitFor();
    await write(page, "Soon gone");
    await messageWith(page, "Soon gone").getByTestId("timer").waitFor();
    await page.clock.fastForward(600_000);
    await messageWith(page, "Soon gone").waitFor({ state: "detached" });
    await messageWith(page, "Hello").waitFor();
  });

  test("a conversation with 300 unread messages opens where reading stopped, and only what is seen is read", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context, {}, async (ana, bruno) => {
      await ana.write(bruno, "Read before");
      await bruno.writeMany(
        ana,
        300,
        (number) => `News ${number}. It is long enough to take two lines in a narrow column.`,
      );
    });
    await page
      .getByTestId("jump-latest")
      .getByText(/^2[78]\d unread$/)
      .waitFor();
    assert.ok(await isInView(page.getByTestId("unread-line")));
    assert.ok(await isInView(messageWith(page, "News 1.")));
    const otherDevice = await pageOf(context, ana);
    await rowOf(otherDevice, "Bruno")
      .getByTestId("unread")
      .getByText(/^2[78]\d$/)
      .waitFor();

    // The column gets narrower, and what was in view stays there.
    await page.getByTestId("scroller").evaluate((it) => (it.scrollTop = it.scrollHeight / 2));
    await page
      .getByTestId("jump-latest")
      .getByText(/^1\d\d unread$/)
      .waitFor();
    const top = await page
      .getByTestId("scroller")
      .evaluate((it) => [...it.querySelectorAll("article")].find((row) => row.offsetTop >= it.scrollTop).dataset.seq);
    await page.setViewportSize({ width: 720, height: 800 });
    await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
    assert.ok(await isInView(page.locator(`[data-seq="${top}"]`)));

    await page.getByTestId("jump-latest").click();
    await rowOf(otherDevice, "Bruno").getByTestId("unread").waitFor({ state: "hidden" });
    await bruno.write(ana, "The newest");
    assert.ok(await isInView(messageWith(page, "The newest")));

    // A search leads back to an early message, which the other device has not loaded.
    await otherDevice.keyboard.press("Control+k");
    await otherDevice.keyboard.type("befor");
    await otherDevice.getByRole("option", { name: /Read before/ }).click();
    await focused(otherDevice, "[data-testid=message][data-seq='1']");
    assert.ok(await isInView(messageWith(otherDevice, "Read before")));
  });

  test("an answer keeps the place among unread messages, and those with a timer wait until they are shown", async (context) => {
    const { ana, page } = await ofAnaAndBruno(context, {}, async (ana, bruno) => {
      const id = (await ana.write(bruno, "Read before")).message.conversation_id;
      const change = { settings: { disappear_after_s: 300, disappear_from: "reading" } };
      await ana.call("PATCH", `/v1/conversations/${id}/settings`, { temp_id: "timer", change });
      await bruno.writeMany(ana, 60, (number) => `News ${number}.`);
    });
    const unread = async () => (await ana.call("GET", "/v1/conversations")).conversations[0].unread;
    const badge = rowOf(page, "Bruno").getByTestId("unread");
    await badge.getByText(/^[34]\d$/).waitFor();
    await write(page, "To the first one");
    await page.getByText("Your message is below the unread ones").waitFor();
    await messageWith(page, "To the first one").and(page.locator("[data-seq]")).waitFor();
    assert.ok(await isInView(messageWith(page, "News 1.")));

    await page.getByTestId("scroller").evaluate((it) => (it.scrollTop = it.scrollHeight));
    await page.getByTestId("jump-latest").waitFor({ state: "hidden" });
    await write(page, "At the end");
    await messageWith(page, "At the end").and(page.locator("[data-seq]")).waitFor();
    assert.ok(await isInView(messageWith(page, "At the end")));
    assert.ok((await unread()) >= 30, "the messages that were skipped");

    await page.getByTestId("conversation-menu").click();
    await page.getByRole("menuitem", { name: "Mark as read" }).click();
    await badge.waitFor({ state: "hidden" });
  });

  test("the list marks a failed message, also once a newer one has come", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context, {});
    await bruno.call("PUT", `/v1/blocks/${ana.id}`);
    await write(page, "Refused");
    const mark = rowOf(page, "Bruno").locator('[data-state="failed"]');
    await mark.waitFor();
    await bruno.call("DELETE", `/v1/blocks/${ana.id}`);
    await bruno.write(ana, "Newer");
    await rowOf(page, "Bruno").getByText("Newer").waitFor();
    assert.ok(await mark.isVisible());
  });

  test("a redraw between scrolling up and the scroll event does not return to the end", async (context) => {
    const { page } = await ofAnaAndBruno(context, {}, (ana, bruno) =>
      ana.writeMany(bruno, 40, (number) => `Note ${number}.`),
    );
    await messageWith(page, "Note 1.").waitFor();
    assert.ok(await isInView(messageWith(page, "Note 40.")));
    await page.getByTestId("scroller").evaluate((it) => {
      it.scrollTop = 0;
      // A changed option redraws before the next frame.
      messenger().host.scheme = "dark";
    });
    await page.getByTestId("jump-latest").waitFor();
    assert.ok(await isInView(messageWith(page, "Note 1.")));
  });

  test("new messages are followed while a long draft is typed", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context, {}, (ana, bruno) =>
      ana.writeMany(bruno, 40, (number) => `Note ${number}.`),
    );
    await messageWith(page, "Note 1.").waitFor();
    await page.getByTestId("composer").fill("A line\n".repeat(7));
    await page.getByTestId("composer").pressSequentially("The last", { delay: 50 });
    await bruno.write(ana, "Meanwhile");
    assert.ok(await isInView(messageWith(page, "Meanwhile")));
  });

  test("a burst that is taller than the window is followed", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context);
    await messageWith(page, "Hello").waitFor();
    await bruno.write(ana, "Line\n".repeat(60));
    await bruno.writeMany(ana, 20, (number) => `Burst ${number}.`);
    await bruno.write(ana, "The last");
    assert.ok(await isInView(messageWith(page, "The last")));
  });

  test("a photo arrives without its coordinates, and before a text that was sent while it was prepared", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context);
    await page.evaluate(() => {
      const [decode, released] = [createImageBitmap, new Promise((resolve) => (globalThis.release = resolve))];
      globalThis.createImageBitmap = (file) => released.then(() => decode(file));
    });
    await page.getByTestId("file-input").setInputFiles(LOCATED_PHOTO);
    await write(page, "The bike");
    await write(page, "Do you like it?");
    await page.evaluate(() => globalThis.release());

    const other = await pageOf(context, bruno);
    const download = other.waitForRequest(/X-Amz-Signature/);
    await openConversation(other, ana.name);
    await other.getByTestId("message").nth(2).waitFor();
    assert.deepEqual(await other.getByTestId("message-text").allTextContents(), [
      "Hello",
      "The bike",
      "Do you like it?",
    ]);
    await other.waitForFunction(() => messenger().querySelector("[data-testid=picture]").naturalWidth > 0);
    const expected = await withoutLocation(await openAsBlob(LOCATED_PHOTO, { type: "image/jpeg" }));
    assert.deepEqual(await (await fetch((await download).url())).arrayBuffer(), await expected.arrayBuffer());
  });

  test("a photo without a type loses its coordinates, and a video that cannot lose them is not sent", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context);
    const attach = (name, bytes) =>
      page.getByTestId("file-input").evaluate(
        (input, [name, bytes]) => {
          const data = new DataTransfer();
          data.items.add(new File([Uint8Array.from(bytes)], name));
          Object.assign(input, { files: data.files }).dispatchEvent(new Event("change"));
        },
        [name, [...bytes]],
      );
    await attach("IMG_0001.MOV", Buffer.from("\0\0\0\x10ftypqt  \0\0\0\0\0\0\0\x02 +40.41-003.70/"));
    await page.getByTestId("send").click();
    await page.getByText(/IMG_0001.MOV.?: .*its location could not be removed/).waitFor();
    await page.getByTestId("upload").getByRole("button").click();
    await page.getByTestId("upload").waitFor({ state: "detached" });

    await attach("IMG_0002.JPG", readFileSync(LOCATED_PHOTO));
    await write(page, "The bike");
    const other = await pageOf(context, bruno);
    const download = other.waitForRequest(/X-Amz-Signature/);
    await openConversation(other, ana.name);
    await messageWith(other, "The bike").waitFor();
    assert.deepEqual(await other.getByTestId("message-text").allTextContents(), ["Hello", "The bike"]);
    const received = Buffer.from(await (await fetch((await download).url())).arrayBuffer());
    assert.deepEqual([received.includes("Pinhole"), received.includes("40,25.")], [true, false]);
  });

  test("a click on a result counts although the results are shown anew while the button is down", async (context) => {
    const { page } = await ofAnaAndBruno(context);
    await page.keyboard.press("Control+k");
    const palette = page.getByRole("dialog");
    await palette.getByRole("option", { name: /Bruno/ }).hover();
    await page.mouse.down();
    await page.keyboard.type(" ");
    await page.mouse.up();
    await palette.waitFor({ state: "hidden" });
  });

  test("a chat with exactly the typed name comes before newer ones that contain it", async (context) => {
    const { page } = await ofAnaAndBruno(context, {}, async (ana, bruno) => {
      await bruno.write(ana, "Hello");
      for (let number = 1; number <= 6; number++) await (await User.named(`Bruno ${number}`)).write(ana, "Hello");
    });
    await page.keyboard.press("Control+k");
    await page.keyboard.type("bruno");
    await page.getByRole("dialog").getByRole("option").first().getByText("Bruno", { exact: true }).waitFor();
  });

  test("an old search hit is shown with its context, and an old thread whole", async (context) => {
    const { page } = await ofAnaAndBruno(context, {}, async (ana, bruno) => {
      const { message } = await bruno.write(ana, "The needle");
      const inLanes = (count, content) =>
        Promise.all(Array.from({ length: 20 }, () => bruno.writeMany(ana, count / 20, () => content)));
      await inLanes(60, { content: "A reply", thread: message.id });
      await inLanes(2_000, "Hay");
      await ana.write(bruno, "Read");
    });
    await page.getByLabel("Search this chat").click();
    await page.keyboard.type("needle");
    await page.getByRole("option", { name: /The needle/ }).click();
    await focused(page, ".panel [data-seq='1']");
    await page.getByTestId("replies").getByText("60 replies").click();

    await page.waitForFunction(() => messenger().querySelectorAll(".panel article").length === 61);
    assert.ok(await isInView(messageWith(page, "The needle")));
  });

  test("files are pasted, dropped, cancelled, refused, kept through a reload, and shown to the other side", async (context) => {
    const { bruno, page } = await ofAnaAndBruno(context);
    const uploads = page.getByTestId("upload");
    const held = [];
    const isUpload = (url) => url.searchParams.has("X-Amz-Signature");
    let holding = null;
    await page.route(isUpload, (route) => (holding ? held.push(route) && holding.resolve() : route.continue()));
    const nextUpload = async (start) => {
      const arrived = new Promise((resolve) => (holding = { resolve }));
      await start();
      await arrived;
      holding = null;
      return held.at(-1);
    };

    await handOver(page.getByTestId("composer"), "paste", "removed.png");
    await page.getByLabel("Remove removed.png").click();
    await handOver(page.getByTestId("composer"), "paste", "cancelled.png");
    await nextUpload(() => page.getByTestId("send").click());
    await page.getByTestId("message").getByRole("progressbar").waitFor();
    await Promise.all([page.waitForEvent("requestfailed"), page.getByText("Cancel sending").click()]);
    await focused(page, "[data-testid=composer]");

    await page
      .getByTestId("file-input")
      .setInputFiles({ name: "run.exe", mimeType: "application/x-msdownload", buffer: Buffer.from("MZ") });
    await page.getByTestId("composer-error").getByText("run.exe: This type of file is not allowed").waitFor();
    assert.equal(await uploads.count(), 0);

    await handOver(page.getByTestId("scroller"), "drop", "el gato ñ.png");
    await nextUpload(() => write(page, "Look"));
    await page.reload();

    const other = await pageOf(context, bruno);
    await openConversation(other, "Ana");
    await messageWith(other, "Look").getByLabel("Photo: el gato ñ.png").waitFor();
    await other.waitForFunction(() => messenger().querySelector("[data-testid=picture]").naturalWidth === 1);
    assert.equal(await other.getByTestId("picture").count(), 1);
    // After the reload, the client first asks whether the interrupted upload has arrived.
    page.errors = page.errors.filter((error) => !/status of 404/.test(error));
  });

  test("whoever makes a group is told who was left out", async (context) => {
    const { bruno, page } = await ofAnaAndBruno(context);
    await bruno.call("PATCH", "/v1/profile", { who_adds_me: "nobody" });
    await page.getByRole("button", { name: "New group" }).click();
    await page.getByTestId("group-name").fill("Trip");
    await page.getByTestId("group-member").fill("Bruno");
    await page.getByRole("option", { name: /Bruno/ }).first().click();
    await page.getByTestId("group-create").click();
    await page
      .getByTestId("toast")
      .getByText(/Bruno.* could not be added\. Send an invitation/)
      .waitFor();
  });

  test("an encrypted conversation is read-only, and what was typed for it stays in the browser", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context);
    await page
      .getByTestId("file-input")
      .setInputFiles({ name: "a.txt", mimeType: "text/plain", buffer: Buffer.from("a") });
    await page.getByTestId("composer").fill("Half a thought");
    const { message } = await bruno.write(ana, "The last one in the open");
    await bruno.call("PATCH", `/v1/conversations/${message.conversation_id}/settings`, {
      temp_id: "on",
      change: { settings: { encryption_on: true } },
    });
    await page.getByTestId("notice").getByText("end-to-end encrypted").waitFor();
    assert.deepEqual(
      [await page.getByTestId("composer").isVisible(), await page.getByTestId("upload").count()],
      [false, 0],
    );
    await page.reload();
    await page.getByTestId("withheld").getByText("Half a thought").waitFor();
    assert.deepEqual(await violations(page), []);
    await page.getByRole("button", { name: "Discard" }).click();
    await page.getByTestId("withheld").waitFor({ state: "hidden" });
    // Each load of the page has asked whether the user has a recovery key.
    assert.ok(page.errors.splice(0).every((it) => it.includes("404")));
  });

  test("a draft survives a reload and an edit, and it, a pin and the archive reach the other device", async (context) => {
    const { ana, page } = await ofAnaAndBruno(context);
    const otherDevice = await pageOf(context, ana);
    await write(page, "A tpyo");
    await messageWith(page, "A tpyo").and(page.locator("[data-seq]")).waitFor();
    await page.getByTestId("composer").fill("Half a thought");
    await choose(page, "A tpyo", "Edit");
    await write(page, "A typo");
    await hasValue(page, "Half a thought");
    await page.getByTestId("composer").fill("Half a thought, and more");
    await page.reload();
    await hasValue(page, "Half a thought, and more");
    await rowOf(otherDevice, "Bruno").getByText("Half a thought, and more").waitFor();
    await openConversation(otherDevice, "Bruno");
    await otherDevice.getByTestId("send").click();
    await hasValue(page, "");

    for (const item of ["menu-pin", "menu-archive"]) {
      await page.getByTestId("conversation-menu").click();
      await page.getByTestId(item).click();
    }
    await otherDevice.getByTestId("archive").click();
    await rowOf(otherDevice, "Bruno").getByLabel("Pinned").waitFor();
  });

  test("threads, pins, reactions and forwarding work by keyboard alone", async (context) => {
    const { ana, bruno, page, prepared: first } = await ofAnaAndBruno(context);
    const keys = async (...names) => {
      for (const name of names) await page.keyboard.press(name);
    };
    const pressUntilFocused = async (key, locator) => {
      for (let presses = 0; (await locator.and(page.locator(":focus")).count()) === 0; presses++) {
        assert.ok(presses < 20, `${key} does not lead to ${locator}`);
        await keys(key);
      }
    };
    const fromMenu = async (item) => {
      await keys("Enter");
      const wanted = page.getByRole("menuitem", { name: item, exact: true });
      await wanted.waitFor();
      await pressUntilFocused("ArrowDown", wanted);
      await keys("Enter");
    };
    const toMessage = async () => {
      await focused(page, "[data-testid=composer]");
      await pressUntilFocused("Shift+Tab", page.getByTestId("message"));
    };
    await messageWith(page, "Hello").waitFor();
    await toMessage();
    await fromMenu("More reactions");
    await focused(page, ".emoji-picker input");
    await page.keyboard.type("teapot\n");
    await page.getByTestId("reaction").getByText("🫖").waitFor();
    await focused(page, "article");
    await fromMenu("Pin");
    await page.getByTestId("pins").waitFor();
    await fromMenu("Reply in a thread");
    await focused(page, ".panel textarea");
    await page.keyboard.type("In the thread\n");
    await page.getByTestId("panel").locator("[data-state=sent][data-seq]").getByText("In the thread").waitFor();
    await keys("Escape");
    await bruno.write(ana, { content: "An answer there", thread: first.message.id });
    await page.getByTestId("replies").getByText("1 new").waitFor();
    assert.deepEqual(await page.getByTestId("message-text").allTextContents(), ["Hello"]);

    const carla = await User.named(`Carla ${unique()}`);
    await toMessage();
    await fromMenu("Forward");
    await page.keyboard.type(`${carla.name}\n`);
    await page.getByTestId("message").getByText("Forwarded", { exact: true }).waitFor();
    assert.equal(await page.getByTestId("peer-name").textContent(), carla.name);
  });

  test("an invitation leads into a group, where a mention is marked and only admins write", async (context) => {
    const [page, guest] = [
      await pageOf(context, await User.named("Ana")),
      await pageOf(context, await User.named("Bruno Díaz")),
    ];
    await page.getByTestId("new-group").click();
    await page.keyboard.type("Libros\n");
    await page.getByTestId("conversation-menu").click();
    await page.getByTestId("menu-members").click();
    await page.getByText("Create an invitation link").click();
    await page.getByTestId("invitation-link").waitFor();
    await page.getByText("Withdraw").waitFor();
    await guest.goto(await page.getByTestId("invitation-link").inputValue());
    await guest.getByTestId("confirm-yes").click();
    await guest.getByTestId("peer-name").getByText("Libros").waitFor();

    await page.getByTestId("member-name").getByText("Bruno Díaz").waitFor();
    await page.getByLabel("Write", { exact: false }).selectOption("admin");
    await page.getByTestId("composer").pressSequentially("@dia\nwelcome\n");
    await guest.locator(".mentions-me .mention").getByText("@Bruno Díaz").waitFor();
    await guest.getByTestId("notice").getByText("Only those who run this group").waitFor();
    await guest.waitForFunction(() => document.activeElement !== document.body);
  });

  test("the menu shows and changes which messages notify, on all of the user's devices", async (context) => {
    const { ana, page } = await ofAnaAndBruno(context);
    const otherDevice = await pageOf(context, ana);
    for (const [from, to, mark] of [
      ["All messages", "Mentions only", "Only mentions notify"],
      ["Mentions only", "Nothing", "Notifications are off"],
    ]) {
      await page.getByTestId("conversation-menu").click();
      await page.getByRole("menuitem", { name: new RegExp(`^Notify me of\\s*${from}`) }).click();
      await page.getByRole("menuitemradio", { name: from, checked: true }).waitFor();
      await page.getByRole("menuitemradio", { name: to, checked: false }).click();
      await rowOf(otherDevice, "Bruno").getByRole("img", { name: mark }).waitFor();
    }
  });

  test("the browser notifies of a conversation that is not open, unless it is muted", async (context) => {
    const { ana, bruno, page } = await ofAnaAndBruno(context, { permissions: ["notifications"] });
    await page.getByTestId("settings").click();
    await page.getByLabel("Notifications").check();
    await page.keyboard.press("Escape");
    await page.getByTestId("conversation-menu").click();
    await page.getByRole("menuitem", { name: "Mute" }).click();
    await page.getByRole("menuitem", { name: "8 hours" }).click();
    await page.keyboard.press("Escape");
    await bruno.write(ana, "Muted");
    await rowOf(page, "Bruno").getByText("Muted").waitFor();
    await (await User.named("Carla")).write(ana, "**Wake** up");
    const notified = await page.evaluate(async () => {
      const registration = await navigator.serviceWorker.ready;
      for (let tries = 0; tries < 300 && (await registration.getNotifications()).length === 0; tries++)
        await new Promise((resolve) => setTimeout(resolve, 100));
      return (await registration.getNotifications()).map((it) => `${it.title}: ${it.body}`);
    });
    assert.deepEqual(notified, ["Carla: Wake up"]);
  });

  test("on a phone in Arabic the page is mirrored, and a long press opens a message's menu", async (context) => {
    const { page } = await ofAnaAndBruno(context, { ...PHONE, locale: "ar" });
    const box = await messageWith(page, "Hello").locator(".bubble").boundingBox();
    assert.ok(box.x > PHONE.viewport.width / 2);
    assert.ok((await page.getByTestId("back").boundingBox()).x > PHONE.viewport.width / 2);
    const touch = await page.context().newCDPSession(page);
    await touch.send("Input.dispatchTouchEvent", {
      type: "touchStart",
      touchPoints: [{ x: box.x + 20, y: box.y + 10 }],
    });
    await page.getByTestId("menu").waitFor();
    await touch.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
    await page.getByTestId("menu-reply").tap();
    await page.getByTestId("about").getByText("Replying to Bruno").waitFor();
  });
});
