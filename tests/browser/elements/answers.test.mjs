// An agent's answers in <tertulia-chat>.

import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

import { CODE, FINISH, LONG_ANSWER, answer, call, chat, pipe, prose, result } from "../support/agent.mjs";
import { blocksOf } from "../support/manual.mjs";
import { User, choose, messageWith, violations } from "../support/stage.mjs";
import { SITE, sendTo, signIn, twoUsers, visit } from "./site.mjs";

const PIXEL = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==";
const LOOKS = { light: ["light", 900], dark: ["dark", 900], narrow: ["light", 360] };

async function open(user, id) {
  const css = "body { margin: 0 } h1 { margin: 0; font: 16px/20px serif } tertulia-chat { height: 740px }";
  const page = await visit(`<h1>Shop</h1><tertulia-chat conversation-id="${id}"></tertulia-chat>`, { css });
  await signIn(page, user);
  await page.getByTestId("composer").click();
  return page;
}

/** Ana has asked Bruno, who is the agent. */
async function asked() {
  const { ana, bruno, id } = await twoUsers();
  const page = await open(ana, id);
  await sendTo(bruno, id, page, "Can you help?");
  return { page, bruno, id };
}

const button = (page, name) => page.getByRole("button", { name });
const shown = (page, text) => page.getByTestId("messages").getByText(text);
const ended = (page) => page.getByTestId("stream").waitFor({ state: "detached" });
const selection = (page) => page.evaluate(() => String(getSelection()));
const selectLastText = (locator) =>
  locator.evaluate(({ lastChild: node }) => getSelection().setBaseAndExtent(node, 0, node, node.length));
const isAtEnd = (page) =>
  page.getByTestId("scroller").evaluate((it) => it.scrollHeight - it.scrollTop - it.clientHeight < 2);

/** Checks the page in both colour schemes and at a phone's width, and saves a screenshot of each. */
async function inspect(page, name) {
  for (const [look, [colorScheme, width]] of Object.entries(LOOKS)) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 760 });
    await page.screenshot({ path: join(import.meta.dirname, `../../../target/screenshots/${name}-${look}.png`) });
    assert.deepEqual(await violations(page), [], look);
    assert.ok(
      await page
        .locator(".text")
        .last()
        .evaluate((it) => it.scrollWidth <= it.clientWidth),
      look,
    );
  }
  assert.deepEqual(page.errors, []);
}

test("Markdown renders while it streams, and the selection and scroll position survive its end", async () => {
  const { page, bruno, id } = await asked();
  await sendTo(bruno, id, page, "| a |\n|---|");
  assert.ok(!page.urls.some((url) => url.includes("markdown")), "the parser loads on first use");
  const text = pipe(LONG_ANSWER);
  const stored = chat.stream(id, text, { as_user: bruno.id });
  await page.locator("[data-token=comment]").waitFor();
  assert.equal(await page.getByRole("table").count(), 1, "what Ana typed is no table");
  assert.ok(await page.getByRole("group", { name: "Code" }).evaluate((it) => it.scrollWidth > it.clientWidth));
  assert.doesNotMatch(await page.getByTestId("news").textContent(), /A line/);
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await button(page, "Copy code").click();
  await page.locator(".copied").waitFor();
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), CODE);

  await selectLastText(page.locator("pre code"));
  text.end("\n    done()\n```\n\nThe end");
  await Promise.all([stored, page.getByTestId("news").getByText("A line").waitFor(), ended(page)]);
  assert.deepEqual([await selection(page), await isAtEnd(page)], [", greeting)", true]);
  assert.equal(await page.locator(".unread-line + * table").count(), 0);
  await inspect(page, "markdown");
});

test("HTML stays text, and no image is fetched", async () => {
  const { page, bruno, id } = await asked();
  const url = `${SITE}/leak.png`;
  const source = { type: "source-url", sourceId: "1", url: "javascript:alert(1)", title: "<b>Trap</b>" };
  const file = { type: "file", url, mediaType: "image/png" };
  await answer(bruno, id, [...prose(`![chart](${url}) <img src="/leak.png">`), file, source, FINISH]);
  await page.getByRole("link", { name: "chart" }).waitFor();
  await button(page, "1 source").click();
  await shown(page, "<b>Trap</b>").waitFor();
  assert.deepEqual(await page.locator(".answer a").evaluateAll((all) => all.map((it) => it.href)), [url, url]);
  assert.ok(!page.urls.includes(url));
});

test("without the parser, a stream is still readable", async () => {
  const { page, bruno, id } = await asked();
  await page.route("**/markdown.js", (route) => route.abort());
  const [text, warning] = [pipe(LONG_ANSWER), page.waitForEvent("console", (it) => /did not load/.test(it.text()))];
  const stored = chat.stream(id, text, { as_user: bruno.id });
  await warning;
  assert.equal(await page.locator("pre").textContent(), CODE);
  text.end();
  await stored;
});

test("expanded sections, the focus and a selection are kept while an answer grows and ends", async () => {
  const { page, bruno, id } = await asked();
  const chunks = pipe();
  const stored = answer(bruno, id, chunks, { reasoning: true });
  await shown(page, "Thinking…").waitFor();
  const [start, delta, end] = prose("Your order");
  for (const it of [...prose("She means order 7.", "reasoning"), call("lookUpOrder", { order: 7 }), start, delta])
    chunks.write(it);
  await button(page, "Reasoning").click();
  await button(page, "Look up order Running").click();
  await selectLastText(shown(page, "Your order"));
  chunks.write({ ...delta, delta: " arrives on **Friday**." });
  chunks.write(end);
  chunks.write(result("lookUpOrder", { status: "shipped" }));
  chunks.write({ type: "source-url", sourceId: "1", url: "https://shop.example/delivery", title: "Delivery times" });
  chunks.write({ type: "data-suggestions", data: ["Change the address", "Talk to a person"] });
  chunks.end(FINISH);
  await Promise.all([stored, ended(page)]);
  assert.equal(await selection(page), "Your order");
  assert.ok(await button(page, "Look up order Done").evaluate((it) => it.matches(":focus")));
  assert.match(await page.getByTestId("answer").textContent(), /She means.*"order": 7.*shipped.*Friday/s);
  await button(page, "1 source").click();
  await inspect(page, "answer");
  await button(page, "Talk to a person").click();
  await messageWith(page, "Talk to a person").waitFor();
  assert.equal(await button(page, "Change the address").count(), 0);
});

test("a stopped or failed answer can be regenerated, and earlier attempts stay viewable", async () => {
  const { page, bruno, id } = await asked();
  const stopped = answer(bruno, id, pipe(...prose("The **first try").slice(0, 2)));
  await shown(page, "first try").waitFor();
  await inspect(page, "writing");
  await button(page, "Stop").click();
  await Promise.all([
    stopped,
    shown(page, "Answer stopped").waitFor(),
    page.getByTestId("news").getByText("Answer stopped").waitFor(),
  ]);
  await shown(page, "The **first try").waitFor();

  async function again(action, chunks) {
    await action;
    await shown(page, "Thinking…").waitFor();
    await answer(bruno, id, chunks);
  }
  await again(page.locator(".answer-status button").click(), [{ type: "error", errorText: "overloaded" }]);
  await shown(page, "The answer failed").waitFor();
  assert.equal(await shown(page, "first try").count(), 0);
  await button(page, "Earlier answer").click();
  await shown(page, "first try").waitFor();
  await inspect(page, "failed");
  await again(page.locator(".answer-status button").click(), [...prose("Third"), FINISH]);
  await again(choose(page, "Third", "Answer again"), [...prose("Fourth"), FINISH]);
  await messageWith(page, "Fourth").waitFor();
  assert.equal(await button(page, "Earlier answer").count(), 3);
});

test("only the approver can decide, and sees the input even below the app's drawing", async () => {
  const [ana, staff, agent] = await Promise.all(["Ana", "Carla", "Assistant"].map((name) => User.named(name)));
  const { conversation_id: id } = await chat.createGroup("Support", [ana.id, staff.id, agent.id]);
  const [hers, theirs] = [await open(ana, id), await open(staff, id)];
  await theirs
    .locator("tertulia-chat")
    .evaluate((it) => void (it.partTypes = { "tool-refund": () => "A small refund" }));
  await sendTo(agent, id, hers, "It arrived broken");
  const request = (name) => [
    call(name, { euros: 40 }),
    { type: "tool-approval-request", approvalId: name, toolCallId: name },
  ];
  const chunks = pipe(...request("refund"), ...request("voucher"));
  const stored = answer(agent, id, chunks, { approvers: [staff.id] });
  await button(theirs.getByTestId("answer"), "Stop").waitFor();
  chunks.end(FINISH);
  await stored;
  await shown(hers, /Waiting for approval from .?Carla/)
    .first()
    .waitFor();
  assert.equal(await button(hers, "Approve").count(), 0);
  const [refund, voucher] = ["Refund", "Voucher"].map((name) => theirs.getByRole("group", { name }));
  await refund.getByText('"euros": 40').waitFor();
  await shown(theirs, "A small refund").waitFor();
  await inspect(theirs, "approval");
  await button(refund, "Approve").click();
  await refund.getByText("You approved this").waitFor();
  await button(voucher, "Deny").click();
  await shown(hers, /Carla.? denied this/).waitFor();
  await answer(agent, id, [result("refund", "ok"), ...prose("Refunded"), FINISH]);
  await button(messageWith(hers, "Refunded"), "Refund Done").waitFor();
});

test("the reference's example prompts and renderer work during a stream, even if another renderer throws", async () => {
  const { ana, bruno, id } = await twoUsers();
  const page = await open(ana, id);
  const [example] = blocksOf("docs/reference/elements.md", "answers.test.mjs");
  await page.evaluate(`{ ${example}; chat.partTypes["tool-track"] = ({ part }) => part.no.such.field; null }`);
  await button(page, "Where is my order?").click();
  await page.locator(".mine[data-seq]").waitFor();
  const order = (status) => ({ type: "data-order", id: "7", data: { number: 7, status } });
  const chunks = pipe(call("track", {}), order("packed"));
  const stored = answer(bruno, id, chunks);
  await button(page, "Order 7: packed").focus();
  chunks.write(order("shipped"));
  await button(page, "Order 7: shipped").waitFor();
  await button(page, "Track Running").waitFor();
  chunks.write(result("track", "on its way"));
  chunks.end(FINISH);
  await Promise.all([stored, ended(page)]);
  await page.keyboard.press("Enter");
  await messageWith(page, "Cancel order 7").waitFor();
  assert.deepEqual(page.errors, []);
});

test("a long answer is one bubble, with its picture and a large result that loads when it is opened", async () => {
  const { page, bruno, id } = await asked();
  const picture = { type: "file", mediaType: "image/png", url: `data:image/png;base64,${PIXEL}` };
  const tool = [call("search", {}), result("search", "found ".repeat(10_000))];
  await answer(bruno, id, [...prose("Many words.\n\n".repeat(1500)), ...tool, picture, FINISH]);
  await page.locator("[data-status=done] .picture img[src]").waitFor();
  assert.deepEqual([await page.getByTestId("answer").count(), await isAtEnd(page)], [1, true]);
  await page.route("**/attachments/*", (route) => route.fulfill({ status: 404 }));
  await button(page, "Search Done").click();
  await shown(page, "This part did not load").waitFor();
  await page.unrouteAll();
  await page.locator(".tool .link").click();
  await shown(page, "found found").waitFor();
  await button(page, "Search Done").click();
  await page.getByTestId("jump-latest").waitFor({ state: "hidden" });
  await button(page, "Search Done").click();
  await page.getByTestId("jump-latest").waitFor();
  assert.ok(!(await isAtEnd(page)), "the list stays at the fold that was opened");
});

test("the assistant layout greets, shows a pending indicator, and lets the app's card handle approval", async () => {
  const [ana, agent] = await Promise.all(["Ana", "Assistant"].map((name) => User.named(name)));
  const { conversation_id: id } = await chat.createGroup("New chat", [ana.id, agent.id]);
  const page = await open(ana, id);
  await page.locator("tertulia-chat").evaluate((it) => {
    function card({ part, approval }) {
      if (!approval?.canDecide) return `${part.input.flight}: ${approval?.state}`;
      const onclick = () => approval.decide(true);
      return Object.assign(document.createElement("button"), {
        className: "primary",
        textContent: "Book TP100",
        onclick,
      });
    }
    const partTypes = { "tool-book": Object.assign(card, { handlesApproval: true }) };
    Object.assign(it, { layout: "assistant", suggestions: ["Find a flight to Lisbon", "Change my seat"], partTypes });
  });
  await page.getByText("How can I help?").waitFor();
  assert.equal(await page.getByText(/members|created the group/).count(), 0);
  await page.screenshot({ path: join(import.meta.dirname, "../../../target/screenshots/assistant-empty.png") });
  await button(page, "Find a flight to Lisbon").click();
  await shown(page, "Thinking…").waitFor();
  await inspect(page, "assistant-due");
  const request = [
    call("book", { flight: "TP100" }),
    { type: "tool-approval-request", approvalId: "a", toolCallId: "book" },
  ];
  await answer(agent, id, [...prose("The **9:40** flight is the cheapest."), ...request, FINISH], {
    approvers: [ana.id],
  });
  await button(page, "Book TP100").click();
  await shown(page, "TP100: approved").waitFor();
  assert.equal(await shown(page, '"flight"').count(), 0);
  await answer(agent, id, [result("book", "ok"), ...prose("Booked. Your seat is 12A."), FINISH]);
  for (const name of ["Bad answer", "Good answer"]) {
    await button(page, name).click();
    await page.getByRole("button", { name, pressed: true }).waitFor();
  }
  await page.getByRole("button", { name: "Bad answer", pressed: false }).waitFor();
  await sendTo(agent, id, page, "Do I need a visa?");
  await answer(agent, id, [...prose("You do not need a visa, unless"), { type: "finish", finishReason: "length" }]);
  await shown(page, "The answer was cut off").waitFor();
  await inspect(page, "assistant");
  await button(page, "Try again").click();
  await shown(page, "Thinking…").waitFor();
  await answer(agent, id, [...prose("No."), FINISH]);
  await shown(page, "unless").waitFor({ state: "detached" });
});
