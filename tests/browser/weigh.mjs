// Measures the chat page's first paint and what it transfers, in new browser profiles: node tests/browser/weigh.mjs

import { URL_OF_ROUTER, launch } from "./support/stage.mjs";

const RUNS = 11;

const browser = await launch();
const runs = [];
for (let run = 0; run < RUNS; run++) {
  const page = await browser.newPage();
  // Starts the browser's process for this origin, and caches nothing of the page.
  await page.goto(`${URL_OF_ROUTER}/health/live`);
  await page.goto(URL_OF_ROUTER);
  await page.getByTestId("login-name").waitFor();
  await page.waitForFunction(() => performance.getEntriesByName("first-contentful-paint").length > 0);
  runs.push(
    await page.evaluate(() => {
      const files = [...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")];
      return {
        "first contentful paint, ms": performance.getEntriesByName("first-contentful-paint")[0].startTime,
        "all files loaded, ms": Math.max(...files.map((file) => file.responseEnd)),
        "compressed bytes": files.reduce((sum, file) => sum + file.encodedBodySize, 0),
      };
    }),
  );
  await page.close();
}
await browser.close();
for (const name of Object.keys(runs[0])) {
  const values = runs.map((run) => Math.round(run[name])).sort((a, b) => a - b);
  console.log(`${name}: median ${values[RUNS >> 1]}, from ${values[0]} to ${values.at(-1)}`);
}
