// Copies libraries from the packages of package-lock.json into the elements and the client: `npm run vendor`.
// So building the router needs no npm, and the client has no dependencies.

import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { buildSync } from "esbuild";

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

/** Some exports of a package, with its dependencies, minified. */
function bundle(name, exports, licence) {
  const stdin = { contents: `export { ${exports} } from "${name}";`, resolveDir: import.meta.dirname };
  const [{ text }] = buildSync({ stdin, bundle: true, minify: true, format: "esm", write: false }).outputFiles;
  return `/*! ${name}\n${licence}*/\n// @ts-nocheck\n${text}`;
}

const parserLicences = () => `${read("@messageformat/parser/LICENSE")}\nmoo\n${read("moo/LICENSE")}`;
/** Its package names the MIT licence, and lacks the text. */
const thumbHashLicence = () => read("linkify-it/LICENSE").replace(/^Copyright.*/m, "Copyright (c) 2023 Evan Wallace");

const TEXT = "tertulia-client/text/vendor";

/** Path in `elements` → content. */
export const vendored = () => ({
  "vendor/emoji.js": emoji(),
  "tertulia-client/texts/vendor/messageformat.js": bundle("@messageformat/parser", "parse", parserLicences()),
  "vendor/thumbhash.js": bundle("thumbhash", "rgbaToThumbHash, thumbHashToDataURL", thumbHashLicence()),
  [`${TEXT}/linkify-it.js`]: library("linkify-it", (code) => code.replace('from "uc.micro"', 'from "./uc.micro.js"')),
  // linkify-it does not use these two classes.
  [`${TEXT}/uc.micro.js`]: library("uc.micro", (code) => code.replace(/^const (Cf|S) = .*\n| (Cf|S),(?=.* };$)/gm, "")),
});

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [name, text] of Object.entries(vendored()))
    writeFileSync(new URL(`elements/${name}`, import.meta.url), text);
}
