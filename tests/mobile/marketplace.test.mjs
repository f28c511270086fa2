// Builds examples/marketplace from the packed tarballs, as its README says, and plays its story in Chromium.
// With TERTULIA_KEEP_EXPORT, the app in target/mobile/marketplace is used as it is.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "node:test";

import { samplePhotos, sampleVideo } from "../browser/screens/people.mjs";
import { MICROPHONE, Phone } from "../browser/screens/phone.mjs";
import { launch } from "../browser/support/chromium.mjs";
import { messageWith, violations, write } from "../browser/support/stage.mjs";
import { ROOT, run, WORK } from "./commands.mjs";

const EXAMPLE = join(ROOT, "examples/marketplace");
const APP = join(WORK, "marketplace");
const { TERTULIA_KEEP_EXPORT, TERTULIA_URL } = process.env;

const read = (path) => readFileSync(join(EXAMPLE, path), "utf8");

test("the app has at most 120 lines for chat", () => {
  const routes = readdirSync(join(EXAMPLE, "app"), { recursive: true }).filter((it) => it.endsWith(".tsx"));
  const others = [...routes.map((it) => `app/${it}`), "index.ts", "shop.tsx", "app.json"];
  const elsewhere = others.flatMap((it) => read(it).match(/.*(tertulia|chat|inbox|unread|ContactSeller).*/gi) ?? []);
  const count = read("chat.tsx").split("\n").length - 1 + elsewhere.length;
  assert.ok(count <= 120, `${count} lines`);
});

test("the web page has at most 40 lines for chat", () => {
  const [shop, chat] = read("web.html").split("<!-- The chat -->\n");
  assert.doesNotMatch(shop, /tertulia|chat|offer|launcher/i);
  const lines = chat.trimEnd().split("\n");
  assert.ok(lines.length <= 40, `${lines.length} lines`);
  assert.ok(lines.every((it) => it.length <= 120));
});

test("the README's commands build the app", { skip: Boolean(TERTULIA_KEEP_EXPORT) }, async () => {
  const lines = /marketplace.test.mjs -->\n```sh\n(.*?)\n```/s.exec(read("README.md"))[1].split("\n");
  rmSync(APP, { recursive: true, force: true });
  mkdirSync(APP, { recursive: true });
  await run(lines.slice(0, -1).join("\n"), APP, { npm_config_prefer_offline: "true", npm_config_audit: "false" });
  // Metro's cache would keep the address of an earlier run's cluster.
  appendFileSync(join(APP, "chat.tsx"), `// ${TERTULIA_URL}\n`);
  await run(`npx tsc --noEmit; npx tsc --noEmit --project server; ${lines.at(-1)}`, APP, {
    EXPO_PUBLIC_TERTULIA_URL: TERTULIA_URL,
  });
});

async function startBackEnd(t) {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address();
  await once(probe.close(), "close");
  const env = { ...process.env, PORT: port };
  const server = spawn("node", ["server/index.mjs"], { cwd: APP, env, stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => server.kill());
  await once(server.stdout, "data");
  const url = `http://127.0.0.1:${port}`;
  const post = async (user, route, body = {}) => {
    const request = { method: "POST", headers: { authorization: `Bearer ${user}` }, body: JSON.stringify(body) };
    return (await fetch(`${url}/api/chat/${route}`, request)).json();
  };
  /** Calls the cluster as a user who has modified the app. */
  const forge = async (user, method, path, body) => {
    const headers = { authorization: `Bearer ${await post(user, "token")}`, "content-type": "application/json" };
    const request = { method, headers, body: body && JSON.stringify({ temp_id: `${Math.random()}`, ...body }) };
    return (await fetch(`${TERTULIA_URL}/v1/conversations/${path}`, request)).json();
  };
  return { url, post, forge };
}

async function logIn(phone, name) {
  await phone.type(name, "Name");
  await phone.tap("Log in");
}

test("a guest can sign in, make an offer and buy an item in the phone app", { timeout: 600_000 }, async (t) => {
  const [{ url, post, forge }, browser] = [await startBackEnd(t), await launch(MICROPHONE)];
  const [bruno, ana] = [await Phone.open(browser, null, { url }), await Phone.open(browser, null, { url })];
  t.after(async () => {
    for (const [name, phone] of Object.entries({ ana, bruno })) {
      await phone.picture("light", join(ROOT, `target/test-logs/marketplace-${name}.png`));
      phone.problems.forEach((problem) => t.diagnostic(problem));
    }
    await browser.close();
  });
  const inbox = (phone) => phone.page.getByRole("tab", { name: /Inbox/ });

  await inbox(ana).click();
  await ana.shows("Sign in to chat");
  await ana.see("market-guest");
  await ana.tap("Sign in");
  await logIn(ana, "ana");
  await ana.shows("No chats yet");

  // The guest comes back to the item. The seller does not learn that he has looked.
  await bruno.tap(/Blue sofa/, "Contact seller");
  await logIn(bruno, "bruno");
  await bruno.tap("Contact seller");
  await bruno.shows("No messages yet");
  await bruno.page.goto(`${url}/item/lamp`);
  await bruno.tap("Contact seller");
  await bruno.button(/^Brass lamp\s*120 €/).waitFor();
  await bruno.see("market-new-chat");
  await bruno.write("Is it 2*3*1.5 m?");
  await ana.button(/^Brass lamp, Bruno, 1 unread message.*Is it 2\*3\*1.5 m/).waitFor();
  // The other tab lists the sofa too. It is inert, but Playwright still finds its buttons.
  const reachable = ana.page.locator("body :not([inert] *)");
  assert.equal(await reachable.and(ana.button(/^Blue sofa/)).count(), 0);
  assert.equal(await reachable.and(ana.button(/^Brass lamp, Bruno, 1 unread/)).count(), 1);
  await inbox(ana).getByText("1").first().waitFor({ state: "attached" });
  await ana.see("market-inbox");

  // A banner leads to the chat, by the callback that a notification's tap takes too.
  await ana.page.getByRole("tab", { name: "Browse" }).click();
  await bruno.tap("Offer");
  await bruno.type("95", "Amount in €");
  await bruno.see("market-make-offer");
  await bruno.tap("Send offer");
  await ana.page
    .getByRole("alert")
    .getByRole("button", { name: /Offer: 95 €/ })
    .click();
  await ana.button("Accept").waitFor();
  await ana.see("market-offer");

  const chat = await post("bruno", "open", { item: "lamp" });
  const { id: offer } = (await forge("bruno", "GET", `${chat}/messages`)).events.find((it) => it.app_data?.amount);
  const accepted = { type: "offer", amount: 1, state: "accepted" };
  const attempts = [
    forge("bruno", "POST", `${chat}/messages`, { content: "Offer", app_data: accepted }),
    forge("bruno", "PUT", `${chat}/messages/${offer}`, { content: "Offer", app_data: accepted }),
    forge("bruno", "PATCH", `${chat}/settings`, { change: { settings: { app_data: { item: { price: 1 } } } } }),
    forge("bruno", "PATCH", `${chat}/settings`, { change: { settings: { disappear_after_s: 300 } } }),
    post("bruno", "answer", { chat, offer, state: "accepted" }),
  ];
  for (const { code } of await Promise.all(attempts)) assert.equal(code, "forbidden");
  await forge("bruno", "PUT", `${chat}/messages/${offer}`, { content: "Offer: 1 €", custom: accepted });
  await forge("bruno", "POST", `${chat}/messages`, { content: "Just text", custom: accepted });
  await ana.message("Just text").waitFor();
  assert.equal(await ana.page.getByText("Offer: 1 €").count(), 0);

  await ana.tap("Accept");
  await bruno.message(/Offer: 95 € · Accepted/).waitFor();
  assert.equal((await post("ana", "answer", { chat, offer, state: "declined" })).code, "conflict");

  await ana.holdToRecord(/0:0[3-9]/);
  await ana.page.mouse.up();
  await bruno.tap(/^Play, Voice message/);
  await bruno.plays("audio");
  await ana.attach("Photos", await sampleVideo(browser));
  await ana.tap("Send");
  await bruno.button(/^Video/).waitFor();
  await bruno.photosLoaded(1);
  await bruno.see("market-media");
  await bruno.tap(/^Video/);
  await bruno.plays("video");

  // A link starts the app at the chat. After a sign-out, the app is a guest's again.
  await bruno.page.goto(`${url}/chat/${chat}`);
  await bruno.tap("Back");
  await inbox(bruno).click();
  await bruno.tap("Settings", "Sign out", "Sign out");
  await bruno.role("textbox", "Name").waitFor();
  assert.equal(await bruno.page.getByText("Voice message").count(), 0);
  assert.deepEqual([...ana.problems, ...bruno.problems], []);
});

/** Saves the web page in target/screenshots/marketplace at three widths, light and dark, and checks it with axe. */
async function inspect(page) {
  for (const width of [360, 720, 1100]) {
    await page.setViewportSize({ width, height: 760 });
    for (const colorScheme of ["dark", "light"]) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({ path: join(ROOT, `target/screenshots/marketplace/${width}-${colorScheme}.png`) });
      assert.deepEqual(await violations(page), []);
    }
  }
}

test("a buyer on the web page makes an offer to the phone", { timeout: 600_000 }, async (t) => {
  const [{ url }, browser] = [await startBackEnd(t), await launch(MICROPHONE)];
  const desktop = { viewport: { width: 1100, height: 760 }, isMobile: false, hasTouch: false };
  const ana = await Phone.open(browser, null, { url });
  const carla = await Phone.open(browser, null, { url: `${url}/web`, isInstalled: true, ...desktop });
  const { page } = carla;
  t.after(async () => {
    await carla.picture("light", join(ROOT, "target/test-logs/marketplace-carla.png"));
    await browser.close();
  });
  const attach = async (file) => {
    await page.getByTestId("file-input").setInputFiles(file);
    await page.getByTestId("upload").waitFor();
  };
  const contactSeller = () => page.getByRole("article").filter({ hasText: "Blue sofa" }).getByRole("button").click();
  await ana.page.getByRole("tab", { name: /Inbox/ }).click();
  await ana.tap("Sign in");
  await logIn(ana, "ana");
  await Promise.all([page.waitForEvent("load"), logIn(carla, "carla")]);
  await contactSeller();
  await carla.shows("Price: 240 €");
  await write(page, "Is it still for sale?");
  await ana.tap(/^Blue sofa, Carla, 1 unread message/);

  // The photo waits in the outbox, and outlasts the page.
  await carla.disconnect();
  await page.getByTestId("banner").waitFor();
  await attach((await samplePhotos(browser))[0]);
  await write(page, "It would have this view");
  await messageWith(page, "this view").and(page.locator("[data-state=pending]")).waitFor();
  await ana.write("Yes, it is");
  assert.equal(await ana.message(/this view/).count(), 0);
  await page.goto("about:blank");
  await carla.goOnline();
  await page.goto(`${url}/web`);
  await ana.message(/this view/).waitFor();
  await ana.page.waitForFunction(() => [...globalThis.document.images].some((it) => it.naturalWidth === 1200));
  await contactSeller();
  await messageWith(page, "Yes, it is").waitFor();

  await page.getByLabel("Amount in €").fill("200");
  await carla.tap("Offer");
  await ana.message(/Offer: 200 €/).waitFor();
  await ana.tap("Accept");
  await page.getByTestId("message").getByText("Offer: 200 € · Accepted").waitFor();
  assert.equal(await ana.message(/this view/).count(), 1);

  await ana.holdToRecord(/0:0[3-9]/);
  await ana.page.mouse.up();
  await carla.tap("Play, Voice message");
  await carla.plays("audio");
  await inspect(page);
  await carla.tap("Record a voice message");
  await page
    .getByRole("timer")
    .getByText(/0:0[3-9]/)
    .waitFor();
  await carla.picture("light", join(ROOT, "target/screenshots/marketplace/recording.png"));
  await page.getByTestId("send-recording").click();
  await ana
    .button(/^Play, Voice message/)
    .nth(1)
    .click();
  await ana.plays("audio");
  await attach(await sampleVideo(browser));
  await page.getByTestId("send").click();
  await ana.tap(/^Video/);
  await ana.plays("video");

  // After a log-out nothing of the chat is left, and the seller can answer in the same browser.
  await page.getByLabel("Amount in €").fill("150");
  await carla.tap("Offer");
  await page.getByTestId("message").getByText("Offer: 150 €").waitFor();
  await Promise.all([page.waitForEvent("load"), carla.tap("Log out")]);
  assert.doesNotMatch(await page.evaluate("JSON.stringify([localStorage, sessionStorage])"), /sofa|Offer/);
  await Promise.all([page.waitForEvent("load"), logIn(carla, "ana")]);
  await carla.tap(/^Chats/, /Blue sofa.*Carla/, "Decline");
  await page.getByTestId("message").getByText("Offer: 150 € · Declined").waitFor();
  assert.deepEqual([...ana.problems, ...carla.problems], []);
});
