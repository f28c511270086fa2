// Rooms on the cluster at TERTULIA_URL, and the sites of examples/rooms. tests/cluster/tests/web/rooms.rs runs this folder.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { after } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { chat, signer } from "../../../examples/rooms/tertulia.mjs";
import { launch } from "../support/chromium.mjs";
import { violations } from "../support/stage.mjs";

export { chat, signer };

const ROOT = join(import.meta.dirname, "../../..");
const DEADLINE_MS = Number(process.env.TERTULIA_DEADLINE_MS ?? 60_000);

/** Repeats `check` until it does not throw. */
export async function eventually(check) {
  for (const endMs = Date.now() + DEADLINE_MS; ; await sleep(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > endMs) throw error;
    }
  }
}

/** Creates a room in which all users may write. Resolves with its id, and a function that writes as its admin. */
export async function roomOf(host, name, more) {
  const settings = { audience: "users", audience_may: "write", history: "all", app_owned: true, ...more };
  const { conversation_id: id } = await chat.createGroup(name, [host.id], { settings });
  await chat.setRole(id, host.id, "admin");
  return { id, say: (content, fields) => chat.send({ conversation_id: id, as_user: host.id, content, ...fields }) };
}

/** Starts an example's site at TERTULIA_SITE. */
export async function startSite(example) {
  const env = { ...process.env, PORT: new URL(process.env.TERTULIA_SITE).port };
  const site = spawn(process.execPath, ["examples/rooms/site.mjs", example], {
    cwd: ROOT,
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  after(() => site.kill());
  await once(site.stdout, "data");
}

/** Starts a browser. The result opens the site in a new profile, as a user or as a visitor. */
export async function siteVisitor() {
  const browser = await launch();
  after(() => browser.close());
  return async (user, options) => {
    const page = await browser.newPage({ viewport: { width: 1000, height: 620 }, ...options });
    page.setDefaultTimeout(DEADLINE_MS);
    page.errors = [];
    page.on("pageerror", (error) => page.errors.push(error.stack));
    page.on("console", (line) => ["error", "warning"].includes(line.type()) && page.errors.push(line.text()));
    await page.goto(`${process.env.TERTULIA_SITE}/?user=${user ?? ""}`);
    return page;
  };
}

export const buttonOf = (page, name) => page.getByRole("button", { name, exact: true });

/** Saves the page in target/screenshots/rooms, and checks its console and its accessibility. */
export async function see(page, name) {
  await page.screenshot({ path: `${ROOT}/target/screenshots/rooms/${name}.png` });
  assert.deepEqual([...page.errors, ...(page.warnings ?? []), ...(await violations(page))], []);
}

/** All that the page has in its web storage, once the client has written what it would. */
export const storedBy = (page) =>
  page.evaluate(async (url) => {
    const client = (await import(`${url}/elements.js`)).getClient();
    await client.stop();
    client.start();
    return JSON.stringify({ ...localStorage, ...sessionStorage });
  }, process.env.TERTULIA_URL);
