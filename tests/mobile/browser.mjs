// The guide's web export, on two browser contexts at the size of a phone.

/* global document */

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { extname, join } from "node:path";

import { launch } from "../browser/support/chromium.mjs";
import { ROOT } from "./commands.mjs";

const TYPES = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".wasm": "application/wasm" };
const LOCATION = "40.4168N 3.7038W";

export async function serve(test, folder) {
  const server = createServer(async (request, response) => {
    const path = new URL(request.url, "http://app").pathname.replace(/\/$/, "/index.html");
    const body = await readFile(join(folder, path)).catch(() => null);
    response
      .writeHead(body ? 200 : 404, { "content-type": TYPES[extname(path)] ?? "application/octet-stream" })
      .end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  test.after(() => server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

/** Runs in the page, where expo-sqlite's worker answers each call with one message. Other messages have no id. */
export function countSqliteCalls() {
  globalThis.Worker = class extends globalThis.Worker {
    constructor(...values) {
      super(...values);
      globalThis.sqliteCalls = 0;
      this.addEventListener("message", ({ data }) => {
        if ("id" in data) globalThis.sqliteCalls--;
      });
    }
    postMessage(message, ...values) {
      if ("id" in message) globalThis.sqliteCalls++;
      super.postMessage(message, ...values);
    }
  };
}

/** Leaves the app, and ends it once it has stored everything. It needs `countSqliteCalls`. */
export async function restart(page) {
  await page.evaluate(() => {
    Object.defineProperty(document, "visibilityState", { value: "hidden" });
    document.dispatchEvent(new Event("visibilitychange"));
  });
  await page.waitForFunction(() => globalThis.sqliteCalls === 0);
  await page.reload();
}

async function signIn(browser, origin, name, errors) {
  const context = await browser.newContext({
    viewport: { width: 390, height: 844 },
    isMobile: true,
    hasTouch: true,
    locale: "en-US",
  });
  const sockets = [];
  let isOnline = true;
  await context.route(
    (url) => url.origin !== origin,
    (route) => {
      const { hostname } = new URL(route.request().url());
      if (hostname !== "127.0.0.1") errors.push(`a request to ${hostname}`);
      return isOnline && hostname === "127.0.0.1" ? route.continue() : route.abort();
    },
  );
  await context.routeWebSocket(/./, (socket) =>
    isOnline ? sockets.push(socket, socket.connectToServer()) : socket.close(),
  );
  await context.addInitScript(countSqliteCalls);
  const page = await context.newPage();
  page.on("pageerror", (error) => errors.push(error.stack));
  await page.goto(origin);
  const press = (name) => page.getByRole("button", { name, exact: true }).first().click();
  await page.getByLabel("Name").fill(name);
  await press("Sign in");

  return {
    page,
    press,
    row: new RegExp(`^${name}`),
    async write(text) {
      await page.getByRole("textbox", { name: "Message" }).fill(text);
      await press("Send");
      await this.sees(text);
    },
    sees: (text) => page.getByTestId("message").filter({ hasText: text }).waitFor(),
    async setOnline(value) {
      isOnline = value;
      await Promise.all(sockets.splice(0).map((it) => it.close()));
      await page.evaluate((name) => globalThis.dispatchEvent(new Event(name)), value ? "online" : "offline");
    },
    restart: () => restart(page),
    /** Waits for the photo, upright and scaled down, and returns its bytes. */
    async photo() {
      const source = await page.waitForFunction(
        () => [...document.images].find((it) => it.naturalWidth === 1536 && it.naturalHeight === 2048)?.src,
      );
      return Buffer.from(
        await source.evaluate(async (url) => [...new Uint8Array(await (await fetch(url)).arrayBuffer())]),
      );
    },
  };
}

/** A JPEG of 2400 × 1800 whose Exif says that it is rotated, and where it was taken. */
async function cameraPhoto(page) {
  const url = await page.evaluate(() => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 2400, height: 1800 });
    Object.assign(canvas.getContext("2d"), { fillStyle: "teal" }).fillRect(0, 0, 1600, 1800);
    return canvas.toDataURL("image/jpeg");
  });
  const jpeg = Buffer.from(url.split(",")[1], "base64");
  const tiff = [
    "4d4d002a00000008 0002", // the header, and two entries
    "0112 0003 00000001 00060000", // Orientation
    "8825 0004 00000001 00000026 00000000", // where the GPS entries are
    "0001 001c 0007 00000010 00000038 00000000", // GPSAreaInformation
  ];
  const exif = Buffer.concat([
    Buffer.from("Exif\0\0"),
    Buffer.from(tiff.join("").replaceAll(" ", ""), "hex"),
    Buffer.from(LOCATION),
  ]);
  const buffer = Buffer.concat([Buffer.from([0xff, 0xd8, 0xff, 0xe1, 0, exif.length + 2]), exif, jpeg.subarray(2)]);
  return { name: "IMG 0001.JPEG", mimeType: "image/jpeg", buffer };
}

async function messagesOf(name) {
  const ask = async (path, init) => (await fetch(`${process.env.TERTULIA_URL}/v1${path}`, init)).json();
  const { token } = await ask("/dev/login", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name }),
  });
  const init = { headers: { authorization: `Bearer ${token}` } };
  const [{ conversation_id }] = (await ask("/conversations", init)).conversations;
  return (await ask(`/conversations/${conversation_id}/messages`, init)).events;
}

export async function chatInBrowsers(test, folder) {
  const [origin, browser, errors] = [await serve(test, folder), await launch(), []];
  test.after(async () => {
    const pages = browser.contexts().flatMap((it) => it.pages());
    await Promise.allSettled(
      pages.map((page, index) => page.screenshot({ path: join(ROOT, `target/screenshots/guide-${index}.png`) })),
    );
    for (const error of errors) test.diagnostic(error);
    await browser.close();
  });
  const names = ["ana", "bruno"].map((name) => name + Date.now().toString(36));
  const ana = await signIn(browser, origin, names[0], errors);
  const bruno = await signIn(browser, origin, names[1], errors);

  await bruno.press("New chat");
  await bruno.page.locator("input:visible").fill(names[0]);
  await bruno.press(ana.row);
  await bruno.write("Where are you?");
  await ana.press(bruno.row);
  await ana.write("On my way");
  await bruno.sees("On my way");

  await ana.setOnline(false);
  await ana.press("Attach");
  const [chooser] = await Promise.all([ana.page.waitForEvent("filechooser"), ana.press("Photos")]);
  await chooser.setFiles(await cameraPhoto(ana.page));
  await ana.photo();
  await ana.write("The tunnel");
  await ana.write("No signal here");
  await ana.restart();
  await ana.press(bruno.row);
  await ana.sees("Where are you?");
  await ana.sees("No signal here");
  const sent = await ana.photo();
  assert.equal((await messagesOf(names[1])).length, 2);

  await ana.setOnline(true);
  await bruno.sees("No signal here");
  assert.ok(sent.equals(await bruno.photo()));
  assert.deepEqual([sent.includes(LOCATION), sent.includes("Exif")], [false, false]);
  const messages = await messagesOf(names[1]);
  assert.deepEqual(
    messages.map((it) => it.content),
    ["Where are you?", "On my way", "The tunnel", "No signal here"],
  );
  const [{ name, width, height }] = messages[2].attachments;
  assert.deepEqual([name, width, height], ["IMG 0001.jpg", 1536, 2048]);
  assert.match(messages[2].placeholders[0], /^[\w+/=]{20,64}$/);

  await bruno.setOnline(false);
  await bruno.restart();
  await bruno.press(ana.row);
  assert.ok(sent.equals(await bruno.photo()));

  for (const name of ["Back", "Settings", "Sign out"]) await ana.press(name);
  await ana.page.getByRole("dialog").getByRole("button", { name: "Sign out" }).click();
  await ana.page.getByLabel("Name").waitFor();
  assert.deepEqual(errors, []);
}
