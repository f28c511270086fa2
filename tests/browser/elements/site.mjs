// An app's site at TERTULIA_SITE, which the router at TERTULIA_URL allows, and a browser to visit it.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { extname } from "node:path";
import { after, afterEach } from "node:test";

import { launch } from "../support/chromium.mjs";
import { messageWith, URL_OF_ROUTER, User, write } from "../support/stage.mjs";

export const SITE = process.env.TERTULIA_SITE;
/** The same server under an origin that the router does not list. */
export const UNLISTED_SITE = SITE.replace("127.0.0.1", "localhost");
const TYPES = {
  ".js": "text/javascript",
  ".json": "application/json",
  ".css": "text/css",
  ".wasm": "application/wasm",
};

let served = { files: {}, headers: {} };
const server = createServer((request, response) => {
  const [url] = request.url.split("?");
  const headers = { "content-type": TYPES[extname(url)] ?? "text/html; charset=utf-8", ...served.headers };
  response.writeHead(url in served.files ? 200 : 404, headers).end(served.files[url]);
});
await once(server.listen(new URL(SITE).port, "127.0.0.1").unref(), "listening");
export const browser = await launch();
afterEach(() => Promise.all(browser.contexts().map((it) => it.close())));
after(() => browser.close());

/** Ana has one unread message from Bruno. */
export async function twoUsers() {
  const [ana, bruno] = await Promise.all([User.named("Ana"), User.named("Bruno")]);
  return { ana, bruno, id: (await bruno.write(ana, "Hello")).message.conversation_id };
}

/** Opens a page with this body in a new profile. It records its `errors`, `warnings`, `urls` and `sockets`. */
export async function visit(body, { css = "", files, headers, origin = SITE } = {}) {
  const head = `<title>Shop</title><link rel="icon" href="data:,"><link rel="stylesheet" href="/site.css">`;
  const html = `<!doctype html><html lang="en">${head}<main>${body}</main>`;
  served = { files: { "/": html, "/site.css": css, ...files }, headers };
  const context = await browser.newContext({ viewport: { width: 1100, height: 760 }, reducedMotion: "reduce" });
  context.setDefaultTimeout(Number(process.env.TERTULIA_DEADLINE_MS ?? 60_000));
  const page = Object.assign(await context.newPage(), { errors: [], warnings: [], urls: [], sockets: [] });
  page.on("pageerror", (error) => page.errors.push(error.stack));
  page.on("console", (line) => ({ error: page.errors, warning: page.warnings })[line.type()]?.push(line.text()));
  page.on("request", (request) => page.urls.push(request.url()));
  page.on("websocket", (socket) => page.sockets.push(socket));
  await page.goto(origin);
  return page;
}

/** Loads the elements from the router, and configures them. */
export function signIn(page, user, options) {
  return page.evaluate(
    async ([url, all]) => (await import(`${url}/elements.js`)).configure(all),
    [URL_OF_ROUTER, { token: user.account.token, ...options }],
  );
}

/** Sends a message in the open conversation, and checks that the recipient has it. */
export async function sendTo(recipient, id, page, text) {
  await write(page, text);
  await messageWith(page, text).and(page.locator("[data-state=sent]")).first().waitFor();
  const { events } = await recipient.call("GET", `/v1/conversations/${id}/messages`);
  assert.equal(events.filter((it) => it.content === text).length, 1);
  return events.find((it) => it.content === text);
}
