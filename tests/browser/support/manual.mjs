// The manual's examples, for tests to run.

import { readFileSync } from "node:fs";

import { URL_OF_ROUTER } from "./stage.mjs";

/** The page's code blocks that this test file is to run, with the router's real address. */
export function blocksOf(page, testFile) {
  const text = readFileSync(new URL(`../../../${page}`, import.meta.url), "utf8")
    .replaceAll("https://chat.example.org", URL_OF_ROUTER)
    .replaceAll("wss://chat.example.org", URL_OF_ROUTER.replace("http", "ws"));
  const blocks = [...text.matchAll(/<!-- tested: \S+\/(\S+) -->\n```\w+\n(.*?)```/gs)];
  return blocks.filter((it) => it[1] === testFile).map((it) => it[2]);
}
