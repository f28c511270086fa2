// Measures the chat page's first paint and what it transfers, in new browser profiles: node tests/browser/weigh.mjs

import { setTimeout } from "node:timers/promises";

import { launch } from "./support/chromium.mjs";
import { URL_OF_ROUTER } from "./support/stage.mjs";

const RUNS = 11;
/** A new profile keeps the browser busy for a moment. */
const SETTLING_MS = 1_000;

async function load(page, path, awaited) {
  await setTimeout(SETTLING_MS);
  await page.goto(URL_OF_ROUTER + path);
  await page.locator(awaited).waitFor();
  await page.waitForFunction(() => performance.getEntriesByName("first-contentful-paint").length > 0);
  return page.evaluate(() => {
    const files = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
    return {
      paintMs: performance.getEntriesByName("first-contentful-paint")[0].startTime,
      loadedMs: Math.max(...files.map((file) => file.responseEnd)),
      bytes: files.reduce((sum, file) => sum + file.encodedBodySize, 0),
    };
  });
}

const browser = await launch();
const runs = [];
for (let run = 0; run < RUNS; run++) {
  const page = await browser.newPage();
  // Starts the browser's process for this origin, and caches nothing of the page.
  await page.goto(`${URL_OF_ROUTER}/health/live`);
  const [text, chat] = [await load(page, "/health/ready", "pre"), await load(page, "/", "input")];
  runs.push({
    "first contentful paint of one line of text, ms": text.paintMs,
    "first contentful paint of the page, ms": chat.paintMs,
    "all files loaded, ms": chat.loadedMs,
    "compressed bytes": chat.bytes,
  });
  await page.close();
}
await browser.close();
for (const name of Object.keys(runs[0])) {
  const values = runs.map((run) => Math.round(run[name])).sort((a, b) => a - b);
  console.log(`${name}: median ${values[RUNS >> 1]}, from ${values[0]} to ${values.at(-1)}`);
}
