// examples/rooms/live

import assert from "node:assert/strict";
import { test } from "node:test";

import { choose, messageWith, PHONE, write } from "../support/stage.mjs";
import { buttonOf, chat, see, siteVisitor, startSite, storedBy } from "./stage.mjs";

await startSite("live");
const open = await siteVisitor();

test("a visitor watches and sends hearts, and the moderator bans a writer", async () => {
  const [visitor, ana, claus] = [await open(null, PHONE), await open("ana"), await open("claus")];
  await visitor.getByText("3 watching").waitFor();
  await write(ana, "Welcome to the final! Be kind to each other, and tell us where you are watching from.");
  await write(claus, "What a save 🧤");
  await write(claus, "Buy followers");
  await messageWith(visitor, "Buy followers").getByText("Claus Berg").waitFor();
  assert.equal(await buttonOf(visitor, "Follow").or(visitor.getByRole("textbox")).count(), 0);

  const conversation_id = await visitor.locator("tertulia-chat").evaluate((it) => it.conversationId);
  async function* commentary() {
    yield "Goal in";
    for (const page of [visitor, ana]) await page.getByTestId("stream").getByText("Goal in").waitFor();
    yield " minute 12";
  }
  await chat.stream(conversation_id, commentary());
  await messageWith(visitor, "Goal in minute 12").waitFor();
  assert.equal(await visitor.getByTestId("stream").count(), 0);

  await Promise.all([
    claus.getByTestId("hearts").locator("span").first().waitFor(),
    buttonOf(visitor, "Send a heart").click({ clickCount: 5, delay: 60 }),
  ]);
  await Promise.all([see(visitor, "live-visitor"), see(claus, "live-viewer")]);

  await claus.getByTestId("composer").fill("Half a thought");
  await choose(ana, "Buy followers", "Ban from the group");
  await buttonOf(ana, "Ban from the group").click();
  await claus.getByText("You no longer have access").waitFor();
  await claus.getByTestId("withheld").getByText("Half a thought").waitFor();
  assert.equal(await claus.getByTestId("message").count(), 0);
  await see(claus, "live-banned");

  await choose(ana, "Buy followers", "Delete");
  await buttonOf(ana, "Delete").click();
  await messageWith(visitor, "Buy followers").waitFor({ state: "detached" });
  await ana.getByTestId("event").waitFor({ state: "detached" });
  assert.equal(await storedBy(visitor), "{}");

  await buttonOf(visitor, "Sign in to chat").click();
  await write(visitor, "Hello from Lisbon");
  await messageWith(ana, "Lisbon").getByText("Bruno Costa").waitFor();
  await messageWith(ana, "Lisbon").press("Enter");
  await see(ana, "live-moderator");
});
