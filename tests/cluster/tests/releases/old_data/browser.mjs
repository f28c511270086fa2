// Opens the profile that a release's TypeScript client left in Chromium, with today's client in a page of the same origin. The
// programs that use this take two arguments:
//
//   FOLDER   the unpacked browser-profile.tar.zst
//   URL      a router of that release's cluster

/* global openClient -- in the page */

import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";

const CHECKOUT = new URL("../../../../../", import.meta.url);
const { chromium } = createRequire(new URL("tests/browser/package.json", CHECKOUT))("playwright-core");
/** A browser keeps data by origin, so the page must have this one whatever its server's port is. */
const HOST = "chat.localhost";
const SOURCES = /^\/(client\/(typescript|web-encryption)\/src|web\/elements\/vendor)\//;
/** The page sets its client up as the custom elements do. */
const PAGE = `<!doctype html>
<script type="importmap">{ "imports": { "tertulia-client": "/client/typescript/src/index.js" } }</script>
<script type="module">
  import { Client, webStorage } from "tertulia-client";
  import { browserFiles, files } from "/client/typescript/src/files/index.js";
  import { Encryption } from "/client/web-encryption/src/index.js";

  window.openClient = async ({ url, userId, token }) => {
    const encryption = await Encryption.open({ userId, storesText: true, wasm: "/web/elements/vendor/vodozemac.wasm" });
    const client = await Client.open({
      ...{ url, userId, token: () => token, platform: "web", version: "1.0", encryption },
      files: files({ store: browserFiles() }),
      storage: webStorage(localStorage),
      cache: webStorage(sessionStorage),
    });
    const messages = (conversation) => client.timeline(conversation).filter((item) => item.type === "message");
    Object.assign(window, { client, encryption, messages });
  };
</script>`;

export const [folder, url] = process.argv.slice(2);
const tokens = JSON.parse(readFileSync(join(folder, "tokens.json"), "utf8"));

const server = createServer(async (request, response) => {
  const { pathname } = new URL(request.url, `http://${HOST}`);
  if (pathname === "/") return response.setHeader("content-type", "text/html").end(PAGE);
  const file = SOURCES.test(pathname) && (await readFile(new URL(`.${pathname}`, CHECKOUT)).catch(() => null));
  if (!file) return response.writeHead(404).end();
  response.setHeader("content-type", pathname.endsWith(".js") ? "text/javascript" : "application/wasm").end(file);
});
await once(server.listen(0, "127.0.0.1").unref(), "listening");

const onPath = process.env.PATH.split(delimiter).map((entry) => join(entry, "chromium"));
export const browser = await chromium.launchPersistentContext(join(folder, "profile"), {
  executablePath: process.env.CHROMIUM ?? onPath.find(existsSync),
  args: ["--disable-gpu", `--host-resolver-rules=MAP ${HOST} 127.0.0.1:${server.address().port}`],
});

/** Opens a tab whose globals `client` and `encryption` belong to this user, and leaves the client offline. */
export async function openTab(userId) {
  const tab = await browser.newPage();
  tab.on("pageerror", (error) => console.error(`${userId}: ${error.stack}`));
  await tab.goto(`http://${HOST}/`);
  await tab.evaluate((account) => openClient(account), { url, userId, token: tokens[userId] });
  return tab;
}
