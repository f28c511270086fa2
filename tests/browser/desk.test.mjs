// The desk, in a browser and by its routes. tests/cluster/tests/web/desk.rs starts the cluster that this needs.

import assert from "node:assert/strict";
import { createCipheriv, createHash, randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { after, before, describe, test } from "node:test";
import { setTimeout } from "node:timers/promises";

import { userSegment } from "../../backend/node/src/ids.js";
import { launch } from "./support/chromium.mjs";
import { DESK, SCAM, ask, deskTour, openDesk, press, report, rowOfReport, say, scene, staff } from "./support/desk.mjs";
import { startProvider } from "./support/provider.mjs";
import { PHONE, unique, violations } from "./support/stage.mjs";

const { TERTULIA_CONFIG, TERTULIA_ISSUER, TERTULIA_CLIENT_SECRET } = process.env;
const person = (email, groups, more) => ({ email, email_verified: true, name: email.split("@")[0], groups, ...more });
const ACCOUNTS = {
  moderator: person("mod@example.org", ["sales", "safety"]),
  outsider: person("out@example.org", ["sales"]),
  unverified: person("root@example.org", [], { email_verified: false }),
};
const PIXEL = Buffer.from(
  "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==",
  "base64",
);

let browser, provider, admin;
before(async () => {
  const client = { client_id: "desk", client_secret: TERTULIA_CLIENT_SECRET, redirect_uris: [DESK] };
  [browser, provider, admin] = await Promise.all([
    launch(),
    startProvider(TERTULIA_ISSUER, client, ACCOUNTS),
    staff("admin"),
  ]);
});
after(async () => {
  await browser.close();
  provider.close().closeAllConnections();
});

async function eventually(holds) {
  for (const end = Date.now() + 60_000; !(await holds()); await setTimeout(100)) {
    assert.ok(Date.now() < end, `never true: ${holds}`);
  }
}

const audited = async (query) => (await ask(admin.token, "GET", `/v1/app/audit?${query}`)).json.entries;
const textsIn = async (user, group) =>
  (await user.call("GET", `/v1/conversations/${group}/messages`)).events.flatMap((event) => event.content ?? []);

describe("signing in", () => {
  async function atProvider(login, hash) {
    const page = await openDesk(browser, null, { hash });
    await press(page, "Use your work account");
    await page.locator("[name=login]").fill(login);
    return page;
  }

  test("a group at the provider gives a role, until the person is barred", async () => {
    const page = await atProvider("moderator", "#/find");
    const finishing = page.waitForRequest("**/desk/api/finish");
    await press(page, "Continue");
    await page.getByRole("contentinfo").getByText("Moderator").waitFor();
    assert.equal(page.url(), `${DESK}#/find`);
    await eventually(async () => (await audited("actor=staff:mod@example.org"))[0]?.detail === "role=moderator");
    const again = await ask("", "POST", "/desk/api/finish", { body: (await finishing).postDataJSON() });
    assert.equal(again.status, 401, "a code works once");

    await page.reload();
    const { token } = await page.evaluate(() => JSON.parse(sessionStorage.getItem("tertulia.desk.session")));
    const config = readFileSync(TERTULIA_CONFIG, "utf8");
    writeFileSync(TERTULIA_CONFIG, config.replace("barred = []", 'barred = ["mod@example.org"]'));
    await eventually(async () => (await ask(token, "GET", "/v1/app/reports")).status === 401);
    await page.getByRole("link", { name: "Reports" }).click();
    await page.getByText("mod@example.org has no role").waitFor();
    assert.deepEqual(page.errors, []);
  });

  test("no role, an unverified address, a cancelled sign-in and a foreign link each say what is wrong", async () => {
    for (const [login, button, complaint] of [
      ["outsider", "Continue", "out@example.org has no role"],
      ["unverified", "Continue", "has not verified this email address"],
      ["", "Cancel", "access_denied"],
    ]) {
      const page = await atProvider(login);
      await press(page, button);
      await page.getByText(complaint).waitFor();
      await page.context().close();
    }
    const page = await atProvider("");
    await page.goto(`${DESK}?code=1&state=2`);
    await page.getByText("did not begin in this window").waitFor();
    await eventually(async () => (await audited("actor=staff:out@example.org"))[0]?.outcome === "denied");
  });
});

describe("what the server allows", () => {
  let it;
  before(async () => (it = await scene()));

  test("a user's token opens no route of the desk, and a staff token none of the chat", async () => {
    assert.equal((await ask(it.ana.account.token, "GET", "/v1/app/reports")).status, 401);
    assert.equal((await ask(admin.token, "GET", "/v1/conversations")).status, 401);
  });

  test("each role is refused on every route but its own", async () => {
    const support = `GET users, GET users/*, GET users/*/sessions, GET users/*/devices, GET users/*/conversations,
      GET users/*/sanctions, GET users/*/removals, POST users/*/sign-out, GET conversations/*,
      GET conversations/*/members, GET conversations/*/messages, GET reports`;
    const moderator = `${support}, GET reports/*, GET reports/*/attachments/*, POST reports/*/resolution,
      POST users/*/sanctions, DELETE users/*/sanctions/*, POST users/*/removals, DELETE conversations/*/messages/*`;
    const all = `${moderator}, GET conversations/*/messages/*/attachments/*, GET audit`;
    const { paths } = (await ask("", "GET", "/v1/openapi.json")).json;
    for (const [role, expected] of Object.entries({ support, moderator, admin: all })) {
      const [{ token }, open] = [await staff(role), []];
      for (const [path, item] of Object.entries(paths).filter(([path]) => path.startsWith("/v1/app/"))) {
        const route = path.replace(/\{\w+\}/g, "*");
        for (const method of Object.keys(item).map((name) => name.toUpperCase())) {
          const { status } = await ask(token, method, route.replaceAll("*", "1"), { reason: "a test" });
          if (status !== 403) open.push(`${method} ${route.slice("/v1/app/".length)}`);
        }
      }
      assert.deepEqual(open.sort(), expected.split(/,\s+/).sort(), role);
    }
  });

  test("not even an admin acts as a user", async () => {
    const path = `/v1/app/conversations/${it.group}/messages/${it.scam.id}?temp_id=1`;
    for (const name of ["as_user", "as%5Fuser"]) {
      assert.equal((await ask(admin.token, "DELETE", `${path}&${name}=${it.marco.id}`)).status, 403);
    }
  });

  test("a look needs a reason, and is in the audit log when its response arrives", async () => {
    const { token, staff: who } = await staff("admin");
    const [log, evidence] = [`/v1/app/conversations/${it.group}/messages`, `/v1/app/reports/${it.reported}`];
    for (const path of [log, evidence, `${log}/3/attachments/0`, `${evidence}/attachments/0`]) {
      for (const reason of ["", " ", "\u200b", "\u3164", `${"\x01".repeat(1200)}a`]) {
        assert.equal((await ask(token, "GET", path, { reason })).status, 403);
      }
    }
    for (const path of [log, evidence]) {
      const reason = `Queja nº ${unique()}`;
      assert.ok(JSON.stringify((await ask(token, "GET", path, { reason })).json).includes(SCAM));
      const [entry] = await audited(`actor=staff:${who.id}`);
      assert.deepEqual([entry.reason, entry.outcome], [reason, "ok"]);
    }
  });

  test("below an admin, no route about a user or a conversation has what anybody wrote", async () => {
    const { ana, group } = it;
    const once = (fields) => ({ temp_id: unique(), ...fields });
    const message = await say(ana, group, { content: "canary", custom: { a: "canary" }, temp_id: "canary" });
    await ana.call("PUT", `/v1/conversations/${group}/messages/${message.id}`, once({ content: "canary, edited" }));
    const change = { settings: { description: "canary" } };
    await ana.call("PATCH", `/v1/conversations/${group}/settings`, once({ change }));
    await ana.call("PATCH", `/v1/conversations/${group}/kept`, { change: { draft: "canary" } });
    for (const role of ["support", "moderator"]) {
      const { token } = await staff(role);
      for (const path of [
        `conversations/${group}/messages`,
        `conversations/${group}`,
        `users/${ana.id}/conversations`,
      ]) {
        const text = JSON.stringify((await ask(token, "GET", `/v1/app/${path}`, { reason: "a test" })).json);
        assert.ok(text.includes("Saturday hikers") && !text.includes("canary"), `${role} ${path}: ${text}`);
      }
    }
  });
});

describe("the page", () => {
  async function withEvidence(id) {
    const page = await openDesk(browser, await staff("moderator"), { hash: `#/reports/${id}` });
    await page.getByLabel("Why do you need").fill("Queue");
    await press(page, "Show the evidence");
    return page;
  }

  async function upload(user, bytes, content_type = "image/png") {
    const file = { filename: "a.png", content_type, size_bytes: bytes.length };
    const { attachment_id, upload_url, headers, ticket } = await user.call("POST", "/v1/attachments", file);
    await fetch(upload_url, { method: "PUT", headers, body: bytes });
    return user.call("POST", `/v1/attachments/${attachment_id}/complete`, { filename: "a.png", ticket });
  }

  async function confirm(page, label, action) {
    await page.getByRole("dialog").getByLabel(label).last().fill("Fraud");
    await press(page.getByRole("dialog"), action);
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }

  test("a moderator sees a picture, removes messages, sanctions, resolves and lifts", async () => {
    const { ana, marco, group } = await scene();
    const stored = await upload(marco, PIXEL);
    const markup = "<img src=x onerror=alert(1)> **as typed**";
    const message = await say(marco, group, { content: markup, attachments: [stored] });
    const id = await report(ana, "spam", { conversation_id: group, message_id: message.id });

    const page = await withEvidence(id);
    const reported = page.getByTestId("message").filter({ hasText: markup });
    await press(reported, "Show");
    await page.waitForFunction(() => document.querySelector(".said img")?.naturalWidth === 1);
    await press(reported, "Remove this message");
    await confirm(page, "Reason", "Remove");
    assert.deepEqual(
      (await textsIn(ana, group)).filter((text) => [markup, SCAM].includes(text)),
      [SCAM],
    );
    await press(page, "Remove messages");
    await confirm(page, "Reason", "Remove");
    await eventually(async () => !(await textsIn(ana, group)).includes(SCAM));
    await press(page, "Sanction");
    await confirm(page, "Reason", "Impose");
    await eventually(() =>
      say(marco, group, "again").then(
        () => false,
        (error) => /Fraud/.test(error),
      ),
    );
    await marco.write(ana, "elsewhere it still works");
    // What the user is told stays out of the audit log.
    const imposed = async () =>
      (await audited(`user_id=${marco.id}`)).find((it) => /^POST .*\/sanctions$/.test(it.action));
    await eventually(imposed);
    assert.doesNotMatch(JSON.stringify(await imposed()), /Fraud/);

    await page.getByLabel("Note for").fill("Second time");
    await press(page, "Resolve as actioned");
    await page.getByRole("status").getByText("resolved as actioned").waitFor();
    await page.goto(`${DESK}#/users/${marco.id}`);
    await page.getByText("May not write in a conversation").waitFor();
    await press(page, "Lift");
    await confirm(page, "Reason", "Lift");
    await eventually(() => say(marco, group, "sorry").catch(() => false));
    await rowOfReport(page, id).click();
    await page.getByLabel("Why do you need").fill("Appeal");
    await press(page, "Show the evidence");
    await page.getByText("Second time").waitFor();
    await page.getByText(/^By dev:/).waitFor();
    assert.deepEqual(page.errors, []);
  });

  const turnEncryptionOn = (user, group) =>
    user.call("PATCH", `/v1/conversations/${group}/settings`, {
      temp_id: "on",
      change: { settings: { encryption_on: true } },
    });

  test("a disclosure without proof is shown with a warning, and its picture is decrypted", async () => {
    const { ana, marco, group } = await scene();
    const [secret, unpadded] = [randomBytes(32), (bytes) => bytes.toString("base64").replace(/=+$/, "")];
    const cipher = createCipheriv("aes-256-gcm", secret, Buffer.alloc(12)).setAAD(Buffer.from("tertulia/file/v1"));
    const sealed = Buffer.concat([cipher.update(PIXEL), cipher.final(), cipher.getAuthTag()]);
    const stored = await upload(marco, sealed, "application/vnd.tertulia.encrypted");
    const body = { ciphertext: "c2VjcmV0", nonce: "n", tag: "t", key_version: "1", algorithm: "x" };
    await turnEncryptionOn(ana, group);
    const message = await say(marco, group, { ...body, attachments: [stored] });
    const sha256 = unpadded(createHash("sha256").update(sealed).digest());
    const file = { content_type: "image/png", size_bytes: PIXEL.length, sha256 };
    const files = [{ attachment_key: stored.key, secret: unpadded(secret), name: "b.png", file }];
    const disclosure = { key: unpadded(randomBytes(32)), content: "what Ana says it was", files };
    const page = await withEvidence(
      await report(ana, "hate", { conversation_id: group, message_id: message.id, disclosure }),
    );
    await page.getByText("only the reporter’s word").waitFor();
    await press(page.getByTestId("message").filter({ hasText: disclosure.content }), "Show");
    await page.waitForFunction(() => document.querySelector(".said img")?.naturalWidth === 1);
    assert.deepEqual(page.errors, []);
  });

  test("a plain picture beside a ciphertext can be opened, with or without a disclosure", async () => {
    const { ana, bruno, marco } = await scene();
    // Only a direct conversation in which encryption is not turned on takes both in one message.
    async function sendTo(user) {
      const { conversation_id } = (await marco.write(user, "Look at this")).message;
      const body = { ciphertext: "x", nonce: "n", tag: "t", key_version: "1", algorithm: "x" };
      const message = await say(marco, conversation_id, { ...body, attachments: [await upload(marco, PIXEL)] });
      return { conversation_id, message_id: message.id };
    }
    const [toAna, toBruno] = [await sendTo(ana), await sendTo(bruno)];
    const disclosure = { key: "A".repeat(43), content: "hello", files: [] };
    const log = await openDesk(browser, admin, { hash: `#/conversations/${toAna.conversation_id}` });
    await log.getByLabel("Why do you need").fill("Queue");
    await press(log, "Open the log");
    const ids = [await report(ana, "spam", toAna), await report(bruno, "spam", { ...toBruno, disclosure })];
    for (const page of [log, ...(await Promise.all(ids.map(withEvidence)))]) {
      await press(page, "Show");
      await page.waitForFunction(() => document.querySelector(".said img")?.naturalWidth === 1);
      await page.context().close();
    }
  });

  test("the user `..` can be found and sanctioned", async () => {
    // The development sign-in has no such name. A group makes the id known, and a first sanction creates the profile.
    const { ana } = await scene();
    await ana.call("POST", "/v1/conversations", { temp_id: "dots", name: "Dots", user_ids: [".."] });
    const path = `/v1/app/users/${userSegment("..")}/sanctions`;
    const body = { temp_id: "first", kind: "shadow", reason: "Spam" };
    assert.equal((await ask(admin.token, "POST", path, { body })).status, 201);
    const page = await openDesk(browser, admin, { hash: "#/find" });
    await page.getByLabel("Id or").fill("..");
    await press(page, "Look up");
    await page.getByText("In force").waitFor();
    await press(page, "Sanction");
    await confirm(page, "Reason", "Impose");
    assert.equal((await ask(admin.token, "GET", path)).json.sanctions[0].reason, "Fraud");
    await page.context().close();
  });

  test("a held message is sent when it is released, and never when it is discarded", async () => {
    const { ana, marco, group } = await scene();
    for (const decision of ["Discard", "Release"]) {
      await say(marco, group, `airdrop to ${decision}`).catch(() => {});
      const { reports } = (await ask(admin.token, "GET", `/v1/app/reports?user_id=${marco.id}`)).json;
      const page = await withEvidence(reports.find((it) => it.kind === "held").report_id);
      await page.getByText(`airdrop to ${decision}`).waitFor();
      await press(page, decision);
      await page.getByRole("status").getByText(decision).waitFor();
      await page.context().close();
    }
    await eventually(async () => (await textsIn(ana, group)).includes("airdrop to Release"));
    assert.ok(!(await textsIn(ana, group)).includes("airdrop to Discard"));
  });

  test("support finds a user, sees a log without text, and signs the user out; a failed read can be repeated", async () => {
    const { ana } = await scene();
    const page = await openDesk(browser, await staff("support"));
    await page.route("**/devices", (route) => route.abort(), { times: 1 });
    await page.getByLabel("Id or").fill(ana.id);
    await press(page, "Look up");
    await press(page, "Try again");
    await page.getByText("No device receives notifications").waitFor();
    assert.equal(await page.getByRole("button", { name: "Sanction" }).count(), 0);
    await press(page, "Sign out everywhere");
    await confirm(page, "Reason", "Sign out");
    await eventually(async () => (await ask(ana.account.token, "GET", "/v1/profile")).status === 401);
    await page.getByRole("link", { name: "Saturday hikers" }).click();
    await page.getByLabel("Why do you need").fill("Ticket 7");
    await press(page, "Open the log");
    await page.getByText("Text hidden").nth(2).waitFor();
    await press(page, "Sign out");
    await page.getByRole("heading", { name: "Tertulia Desk" }).waitFor();
    assert.deepEqual(page.errors, []);
  });

  for (const [name, options] of Object.entries({
    "wide and light": {},
    "a dark phone": { ...PHONE, colorScheme: "dark" },
  })) {
    test(`every state is accessible and fits the screen: ${name}`, async () => {
      const errors = await deskTour(browser, options, async (state, page) => {
        assert.deepEqual(await violations(page), [], state);
        const overflows = (panes) => panes.some((pane) => pane.scrollWidth > pane.clientWidth);
        assert.ok(!(await page.locator("body, .screen, .queue-list").evaluateAll(overflows)), state);
      });
      assert.deepEqual(errors, []);
    });
  }
});
