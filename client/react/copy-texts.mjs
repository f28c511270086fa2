// Part of a package's build: writes the texts that it exports as `texts/*.json`. With a section's name, only that section.
//
//   node ../copy-texts.mjs FOLDER [SECTION]

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";

const [folder, section] = process.argv.slice(2);
mkdirSync(folder, { recursive: true });
for (const name of ["en.json", "es.json"]) {
  const texts = JSON.parse(readFileSync(new URL(`../typescript/src/texts/${name}`, import.meta.url), "utf8"));
  writeFileSync(`${folder}/${name}`, `${JSON.stringify(section ? texts[section] : texts, null, 2)}\n`);
}
