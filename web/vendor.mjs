// Copies libraries from the packages of package-lock.json into the chat page and the client: `npm run vendor`.
// So building the router needs no npm, and the client has no dependencies.

import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

/** Newer ones are empty boxes on many systems. */
const EMOJI_VERSION_MAX = 14;

const read = (path) => readFileSync(new URL(`node_modules/${path}`, import.meta.url), "utf8");

function emoji() {
  const groups = JSON.parse(read("unicode-emoji-json/data-by-group.json")).map(({ name, emojis }) => {
    const common = emojis.filter((it) => Number(it.emoji_version) <= EMOJI_VERSION_MAX);
    return `  ${JSON.stringify(name)}: ${JSON.stringify(common.map((it) => `${it.emoji} ${it.name}`).join("|"))},\n`;
  });
  return `/*! unicode-emoji-json, from Unicode's emoji data.\n${read("unicode-emoji-json/LICENSE")}*/\nexport default {\n${groups.join("")}};\n`;
}

/** A module with its licence, and without its documentation. */
function library(name, edit) {
  const code = edit(read(`${name}/build/index.mjs`))
    .replace(/^\s*\/\*\*[^]*?\*\/\n/gm, "")
    .replace(/^\/\/#.*\n?/gm, "");
  return `/*! ${name}\n${read(`${name}/${name === "uc.micro" ? "LICENSE.txt" : "LICENSE"}`)}*/\n// @ts-nocheck\n${code}`;
}

const TEXT = "tertulia-client/text/vendor";

/** Path in `elements` → content. */
export const vendored = () => ({
  "vendor/emoji.js": emoji(),
  [`${TEXT}/linkify-it.js`]: library("linkify-it", (code) => code.replace('from "uc.micro"', 'from "./uc.micro.js"')),
  // linkify-it does not use these two classes.
  [`${TEXT}/uc.micro.js`]: library("uc.micro", (code) => code.replace(/^const (Cf|S) = .*\n| (Cf|S),(?=.* };$)/gm, "")),
});

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [name, text] of Object.entries(vendored())) writeFileSync(new URL(`elements/${name}`, import.meta.url), text);
}
