// The service worker: notifications with and without a page, and the chat page without a network.
// tests/cluster/tests/web/page.rs runs this. The browser has no push service, so the tests deliver the server's payload themselves.

/* global registration, clients, WindowClient, ExtendableEvent, NotificationEvent, calls */

import assert from "node:assert/strict";
import { createPublicKey } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { launch } from "./support/chromium.mjs";
import { blocksOf } from "./support/manual.mjs";
import { URL_OF_ROUTER, User, messageWith, openConversation, openPage, rowOf, write } from "./support/stage.mjs";

const browser = await launch();
afterEach(() => Promise.all(browser.contexts().map((it) => it.close())));
after(() => browser.close());

const [importing, configuring] = blocksOf("docs/build/web.md", "chat-worker.test.mjs");
// An app's site, whose worker has a push of its own. The subscriptions point here too.
const APP_WORKER = `${importing}
  addEventListener("push", (event) => event.data.text() === "sale" && event.waitUntil(registration.showNotification("Sale")));`;
const site = createServer(({ url }, response) => {
  const isWorker = url === "/sw.js";
  response.writeHead(200, { "content-type": isWorker ? "text/javascript" : "text/html" });
  response.end(isWorker ? APP_WORKER : url === "/inbox" ? "<tertulia-messenger>" : "<tertulia-unread>");
});
await once(site.listen(new URL(process.env.TERTULIA_SITE).port, "127.0.0.1").unref(), "listening");
const SITE = process.env.TERTULIA_SITE;

/** Runs in each page, in place of the browser's push service. */
function fakeSubscriptions(site) {
  if (!globalThis.PushManager) return;
  const current = () =>
    localStorage.subscription && {
      toJSON: () => JSON.parse(localStorage.subscription),
      unsubscribe: async () => localStorage.removeItem("subscription"),
    };
  PushManager.prototype.getSubscription = async () => current() ?? null;
  PushManager.prototype.subscribe = async ({ applicationServerKey: key }) => {
    localStorage.subscription ??= JSON.stringify({ endpoint: `${site}/${crypto.randomUUID()}`, key });
    return current();
  };
}

async function becomes(read, expected) {
  for (const deadline = Date.now() + 30_000; ; await sleep(100)) {
    try {
      return assert.deepEqual(await read(), expected);
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

const devicesOf = async (user) => (await user.call("GET", "/v1/devices")).devices.map((it) => it.provider);

/** Ana has turned on notifications. `enter` leads her page to another chat than the router's. */
async function begin(enter) {
  const [ana, bruno, carla] = await Promise.all(["Ana", "Bruno", "Carla"].map((name) => User.named(name)));
  const page = await openPage(browser, ana, { permissions: ["notifications"] });
  const context = page.context();
  await context.addInitScript(fakeSubscriptions, SITE);
  await (enter ? enter(page, ana) : page.reload());
  await page.getByTestId("settings").click();
  await page.getByLabel("Notifications").check();
  await page.keyboard.press("Escape");
  await becomes(() => devicesOf(ana), ["webpush"]);

  const { origin } = new URL(page.url());
  const worker = context.serviceWorkers().find((it) => it.url().startsWith(`${origin}/`));
  await worker.evaluate(() => {
    globalThis.calls = { sounds: 0, handled: 0, opened: [], focused: 0 };
    const show = registration.showNotification.bind(registration);
    registration.showNotification = (title, options) => (
      (calls.sounds += options?.silent ? 0 : 1),
      show(title, options)
    );
    // A script's click is not trusted, so the browser would refuse these.
    ExtendableEvent.prototype.waitUntil = (work) => (calls.last = work.then(() => calls.handled++));
    clients.openWindow = async (url) => calls.opened.push(url);
    WindowClient.prototype.focus = async () => calls.focused++;
  });
  // A blank tab, because the protocol needs a target.
  const devTools = await context.newCDPSession(await context.newPage());
  const registrationId = await new Promise((resolve) => {
    devTools.on("ServiceWorker.workerRegistrationUpdated", ({ registrations }) => {
      const own = registrations.find((it) => it.scopeURL === `${origin}/`);
      if (own) resolve(own.registrationId);
    });
    devTools.send("ServiceWorker.enable");
  });
  const count = (name) => worker.evaluate((name) => calls[name], name);
  const deliver = async (data) => {
    const before = await count("handled");
    await devTools.send("ServiceWorker.deliverPushMessage", { origin, registrationId, data });
    await becomes(async () => (await count("handled")) > before, true);
  };
  return {
    ...{ ana, bruno, carla, page, context, worker, count, deliver },
    /** Delivers the payload of worker/src/push/webpush. */
    push(sender, message, badge, to = ana) {
      const { conversation_id, id: event_id, seq, content: body } = message;
      const data = { type: "message", user_id: to.id, conversation_id, event_id, seq: `${seq}`, badge: `${badge}` };
      const event = JSON.stringify(message);
      return deliver(JSON.stringify({ title: sender.name, body, tag: conversation_id, data: { ...data, event } }));
    },
    shown: () =>
      worker.evaluate(async () => {
        // Listing notifications while one is being shown can make Chromium forget it.
        await calls.last;
        return (await registration.getNotifications()).map((it) => `${it.title}: ${it.body}`).sort();
      }),
    click: () =>
      worker.evaluate(async () => {
        const [notification] = await registration.getNotifications();
        dispatchEvent(new NotificationEvent("notificationclick", { notification }));
      }),
  };
}

const sent = async (from, to, text) => (await from.write(to, text)).message;
const read = (user, { conversation_id: id, seq }) => user.call("PUT", `/v1/conversations/${id}/read`, { seq });

test("a push shows with no page open, and a click opens its chat", async () => {
  const { ana, bruno, page, context, push, shown, click, count } = await begin();
  const { key } = JSON.parse(await page.evaluate(() => localStorage.subscription));
  const publicKey = createPublicKey(readFileSync(process.env.TERTULIA_VAPID_KEY));
  assert.equal(key, publicKey.export({ type: "spki", format: "der" }).subarray(-65).toString("base64url"));
  await page.close();
  await push(bruno, await sent(bruno, ana, "Hello"), 1);
  await push(bruno, await sent(bruno, ana, "Lunch?"), 2);
  assert.deepEqual([await shown(), await count("sounds")], [["Bruno: Lunch?"], 2]);

  await click();
  await becomes(() => count("opened"), [`${URL_OF_ROUTER}/`]);
  const opened = await context.newPage();
  await opened.goto(URL_OF_ROUTER);
  await messageWith(opened, "Lunch?").waitFor();
  assert.deepEqual(await shown(), []);
});

test("an open page and a push alert once, and a click focuses that page", async () => {
  const { ana, bruno, page, worker, push, shown, click, count } = await begin();
  const first = await sent(bruno, ana, "Hello");
  await becomes(shown, ["Bruno: Hello"]);
  await push(bruno, first, 1);
  assert.deepEqual([await shown(), await count("sounds")], [["Bruno: Hello"], 1]);
  // Nor does a push bring back what the user has dismissed.
  await worker.evaluate(async () => {
    const [notification] = await registration.getNotifications();
    notification.close();
    dispatchEvent(new NotificationEvent("notificationclose", { notification }));
  });
  await becomes(shown, []);
  await push(bruno, first, 1);
  await becomes(shown, []);

  await sent(bruno, ana, "Lunch?");
  await becomes(shown, ["Bruno: Lunch?"]);
  await click();
  await messageWith(page, "Lunch?").waitFor();
  assert.deepEqual([await count("sounds"), await count("focused"), await count("opened")], [2, 1, []]);
  assert.deepEqual(page.errors, []);
});

test("what was read or deleted elsewhere is withdrawn at the next push or page load", async () => {
  const { ana, bruno, carla, page, context, push, shown } = await begin();
  await page.close();
  const hello = await sent(bruno, ana, "Hello");
  await push(bruno, hello, 1);
  await read(ana, hello);
  const hi = await sent(carla, ana, "Hi");
  await push(carla, hi, 1);
  await becomes(shown, ["Carla: Hi"]);

  const [dora, emil] = [await User.named("Dora"), await User.named("Emil")];
  await push(dora, await sent(dora, ana, "Unread"), 2);
  const mistake = await sent(emil, ana, "Oops");
  await push(emil, mistake, 3);
  assert.deepEqual(await shown(), ["Carla: Hi", "Dora: Unread", "Emil: Oops"]);
  await read(ana, hi);
  await emil.call("DELETE", `/v1/conversations/${mistake.conversation_id}/messages/${mistake.id}?temp_id=gone`);
  await (await context.newPage()).goto(URL_OF_ROUTER);
  await becomes(shown, ["Dora: Unread"]);
});

test("a page does not withdraw a push that is ahead of its connection", async () => {
  const { ana, bruno, carla, push, shown } = await begin();
  await sent(bruno, ana, "Hello");
  await becomes(shown, ["Bruno: Hello"]);
  await sleep(1_000);
  await push(carla, await sent(carla, bruno, "Unknown to the page"), 2);
  await read(ana, await sent(bruno, ana, "Bye"));
  await becomes(shown, ["Carla: Unknown to the page"]);
});

for (const [name, isOffline, leave] of [
  ["a sign-out", false, (page) => page.getByTestId("sign-out").click()],
  ["a sign-out without a network", true, (page) => page.getByTestId("sign-out").click()],
  ["turning notifications off", false, (page) => page.getByLabel("Notifications").uncheck()],
]) {
  test(`after ${name}, the browser shows nothing more`, async () => {
    const { ana, bruno, page, context, push, shown } = await begin();
    const hello = await sent(bruno, ana, "Hello");
    await push(bruno, hello, 1);
    await push(ana, { ...hello, seq: 9, content: "Another user's" }, 1, bruno);
    assert.deepEqual(await shown(), ["Bruno: Hello"]);
    await page.getByTestId("settings").click();
    await context.setOffline(isOffline);
    await leave(page);
    await becomes(() => page.evaluate(() => "subscription" in localStorage), false);
    if (!isOffline) await becomes(() => devicesOf(ana), []);
    await push(bruno, await sent(bruno, ana, "Late"), 2);
    assert.deepEqual(await shown(), []);
    await becomes(
      () =>
        page.evaluate(() =>
          indexedDB
            .databases()
            .then(JSON.stringify)
            .then((it) => it.includes("notifications")),
        ),
      false,
    );
  });
}

test("an app's worker imports it, and a click leads from a page without a chat to one with it", async () => {
  const { ana, bruno, page, push, deliver, shown, click } = await begin(async (page, ana) => {
    await page.addInitScript(`addEventListener("load", async () => {
      const { configure } = await import("${URL_OF_ROUTER}/elements.js");
      ${configuring}
      configure({ token: "${ana.account.token}" });
    })`);
    await page.goto(`${SITE}/inbox`);
  });
  await page.goto(`${SITE}/shop`);
  await page.waitForFunction(() => document.querySelector("tertulia-unread").status === "ready");
  await push(bruno, await sent(bruno, ana, "Hello"), 1);
  await click();
  await messageWith(page, "Hello").waitFor();
  assert.equal(page.url(), `${SITE}/inbox`);

  await deliver("sale");
  await push(bruno, await sent(bruno, ana, "Bye"), 1);
  await page.evaluate(async (url) => (await import(`${url}/elements.js`)).configure({ userId: null }), URL_OF_ROUTER);
  await becomes(() => page.evaluate(() => "subscription" in localStorage), false);
  await becomes(shown, ["Sale: "]);
});

test("the chat page loads without a network, from a cache that has only its own files", async () => {
  const [ana, bruno] = [await User.named("Ana"), await User.named("Bruno")];
  const { conversation_id: id } = await sent(bruno, ana, "Hello");
  const page = await openPage(browser, ana);
  const context = page.context();
  await page.evaluate(() => navigator.serviceWorker.ready);
  await page.reload();
  await openConversation(page, "Bruno");
  await messageWith(page, "Hello").waitFor();

  await context.setOffline(true);
  await assert.rejects(context.serviceWorkers()[0].evaluate(() => fetch("/app.js").then(() => {})));
  await page.reload();
  await messageWith(page, "Hello").waitFor();
  await write(page, "From the tunnel");
  await page.getByTestId("settings").click();
  await page.getByTestId("settings-dialog").waitFor();
  await context.setOffline(false);
  const texts = async () =>
    (await bruno.call("GET", `/v1/conversations/${id}/messages`)).events.map((it) => it.content);
  await becomes(async () => (await texts()).includes("From the tunnel"), true);

  const cached = await page.evaluate(async () => {
    const names = (await caches.keys()).filter((it) => it.startsWith("tertulia.page."));
    return (await (await caches.open(names[0])).keys()).map((it) => it.url.slice(origin.length));
  });
  assert.deepEqual(cached.filter((it) => !it.startsWith("/static/")).sort(), [
    "/",
    "/app.js",
    "/favicon.svg",
    "/page.css",
  ]);

  // The cache also stands in for a router that is down, but not for one that was upgraded.
  await context.route("**/app.js", (route) => route.fulfill({ status: 502 }), { times: 1 });
  await page.reload();
  await rowOf(page, "Bruno").waitFor();
  const body = 'document.title = "Upgraded"';
  await context.route("**/app.js", (route) => route.fulfill({ contentType: "text/javascript", body }));
  await page.reload();
  assert.equal(await page.title(), "Upgraded");
});
