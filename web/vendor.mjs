// Copies libraries from the packages of package-lock.json into the elements and the client: `npm run vendor`.
// So building the router needs no npm, and the client has no dependencies.

import { readFileSync, writeFileSync } from "node:fs";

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

/** Some exports of a package, with its dependencies, minified. For several entry points, `exports` is by path. */
function bundle(name, exports, licence, external = []) {
  const modules = Object.entries(typeof exports === "string" ? { [name]: exports } : exports);
  const contents = modules.map(([path, names]) => `export { ${names} } from "${path}";`).join("");
  const stdin = { contents, resolveDir: import.meta.dirname };
  const [{ text }] = buildSync({
    stdin,
    external,
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
  }).outputFiles;
  return `/*! ${name}\n${licence}*/\n// @ts-nocheck\n${text}`;
}

const parserLicences = () => `${read("@messageformat/parser/LICENSE")}\nmoo\n${read("moo/LICENSE")}`;
/** For a package that names the MIT licence, and lacks the text. */
const mitLicence = (holder) => read("linkify-it/LICENSE").replace(/^Copyright.*/m, `Copyright (c) ${holder}`);

/** It shares the client's copy of linkify-it. */
function markdownIt() {
  const others = ["entities/LICENSE", "mdurl/LICENSE", "punycode.js/LICENSE-MIT.txt", "uc.micro/LICENSE.txt"];
  const licences = [read("markdown-it/LICENSE"), ...others.map((path) => `${path.split("/")[0]}\n${read(path)}`)];
  const code = bundle("markdown-it", "default as MarkdownIt", licences.join("\n"), ["linkify-it"]);
  return code.replace('from"linkify-it"', 'from"../../text/vendor/linkify-it.js"');
}

/** Older Hermes rejects `\p{…}` in `new RegExp`. That pattern is for the option `singleTilde`, which is off. */
function remend() {
  const code = bundle("remend", "default as remend, INCOMPLETE_IMAGE_PLACEHOLDER", read("remend/LICENSE"));
  const changed = code.replace(String.raw`([\p{L}\p{N}_])~(?!~)(?=[\p{L}\p{N}_])`, String.raw`(\w)~(?!~)(?=\w)`);
  return `${changed}// One pattern is changed: see web/vendor.mjs.\n`;
}

function sugarHigh() {
  const exports = { "sugar-high/core": "SugarHigh, tokenize", "sugar-high/lang": "lang, languages" };
  return bundle("sugar-high", exports, mitLicence("2024 Nikhil S, and the authors of Sugar High"));
}

const TEXT = "tertulia-client/text/vendor";
const MARKDOWN = "tertulia-client/markdown/vendor";

/** Path in `elements` → content. */
export const vendored = () => ({
  "vendor/emoji.js": emoji(),
  "tertulia-client/texts/vendor/messageformat.js": bundle("@messageformat/parser", "parse", parserLicences()),
  "vendor/thumbhash.js": bundle("thumbhash", "rgbaToThumbHash, thumbHashToDataURL", mitLicence("2023 Evan Wallace")),
  [`${MARKDOWN}/markdown-it.js`]: markdownIt(),
  [`${MARKDOWN}/remend.js`]: remend(),
  [`${MARKDOWN}/sugar-high.js`]: sugarHigh(),
  [`${TEXT}/linkify-it.js`]: library("linkify-it", (code) => code.replace('from "uc.micro"', 'from "./uc.micro.js"')),
  // linkify-it does not use these two classes.
  [`${TEXT}/uc.micro.js`]: library("uc.micro", (code) => code.replace(/^const (Cf|S) = .*\n| (Cf|S),(?=.* };$)/gm, "")),
});

if (import.meta.main) {
  for (const [name, text] of Object.entries(vendored()))
    writeFileSync(new URL(`elements/${name}`, import.meta.url), text);
}
