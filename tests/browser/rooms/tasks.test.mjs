// examples/rooms/tasks, on a cluster with teams.

import "../support/teams.mjs"; // waits until the cluster has teams

import assert from "node:assert/strict";
import { test } from "node:test";

import { messageWith, User, write } from "../support/stage.mjs";
import { buttonOf, eventually, see, signer, siteVisitor, startSite, storedBy } from "./stage.mjs";

await startSite("tasks");
const open = await siteVisitor();

const hasBadge = (page, count) =>
  eventually(async () => assert.equal(await page.locator("h1 tertulia-unread").evaluate((it) => it.count), count));
const openTask = (page, name) => page.getByRole("button", { name }).click();

test("a mention notifies somebody who never opened the task, and the badge counts only followed tasks", async () => {
  const phone = Object.assign(new User(), { account: { token: await signer.sign("clara", { team: "acme" }) } });
  const device = {
    provider: "expo",
    token: `ExponentPushToken[${"1".repeat(22)}]`,
    platform: "ios",
    app_version: "1.0.0",
  };
  await phone.call("POST", "/v1/devices/register", device);

  const [ana, bruno] = [await open("ana"), await open("bruno")];
  for (const page of [ana, bruno]) await openTask(page, "checkout");
  await write(ana, "The new form is ready for review.");
  await buttonOf(ana, "Unfollow").waitFor();
  await messageWith(bruno, "ready for review").getByText("Ana Ruiz").waitFor();
  await openTask(bruno, "certificates");

  await ana.getByTestId("composer").pressSequentially("@Cla");
  await ana.getByRole("option", { name: "Clara Vidal" }).waitFor();
  await see(ana, "tasks-mention");
  await ana.keyboard.press("Tab");
  await ana.keyboard.type("can you check the wording?\n");
  await eventually(async () =>
    assert.match(await (await fetch(`${process.env.TERTULIA_EXPO_URL}/accepted`)).text(), /check the wording/),
  );

  await write(bruno, "They expire on Friday.");
  await buttonOf(bruno, "Unfollow").waitFor();
  const clara = await open("clara");
  await hasBadge(clara, 1);
  await openTask(clara, "certificates");
  await messageWith(clara, "Friday").waitFor();
  await see(clara, "tasks-badge");
  await hasBadge(bruno, 0);

  await openTask(clara, "checkout");
  await messageWith(clara, "ready for review").waitFor();
  await hasBadge(clara, 0);
  await eventually(async () => assert.equal((await phone.call("GET", "/v1/badge")).count, 0));
  assert.equal(await clara.getByTestId("event").count(), 0);
  await see(clara, "tasks-following");
  assert.match(await storedBy(clara), /ready for review/);
  await clara.getByText("watching").waitFor();

  await buttonOf(clara, "Unfollow").click();
  await buttonOf(clara, "Follow").waitFor();
  await write(ana, "Never mind.");
  await messageWith(clara, "Never mind").waitFor();
  assert.doesNotMatch(await storedBy(clara), /ready for review|Never mind|Friday/);
  await clara.getByText("watching").waitFor();
  await buttonOf(clara, "Follow").click();
  await buttonOf(clara, "Unfollow").waitFor();
  await openTask(clara, "certificates");
  await write(ana, "One more thing.");
  await hasBadge(clara, 1);

  const [claus, id] = [await open("claus"), await ana.locator("tertulia-chat").evaluate((it) => it.conversationId)];
  await openTask(claus, "launch");
  await claus.getByText("No messages yet").waitFor();
  await claus.locator("tertulia-chat").evaluate((it, other) => (it.conversationId = other), id);
  await claus.getByText("This chat is not available").waitFor();
  assert.deepEqual(
    [ana, bruno, clara, claus].flatMap((it) => it.errors),
    [],
  );
});
