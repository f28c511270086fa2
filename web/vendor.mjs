// Writes chat/vendor from the packages of package-lock.json, so that building the router needs no npm: `npm run vendor`.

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

function marked() {
  const licence = /## Marked\n+([^]*?)\n+## /.exec(read("marked/LICENSE"))[1];
  return `/*! ${licence} */\n${read("marked/lib/marked.esm.js").replace(/^\/\/# sourceMappingURL=.*\n?/m, "")}`;
}

/** File name → content. */
export const vendored = () => ({ "emoji.js": emoji(), "marked.js": marked() });

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [name, text] of Object.entries(vendored()))
    writeFileSync(new URL(`chat/vendor/${name}`, import.meta.url), text);
}
