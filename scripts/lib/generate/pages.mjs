// Rewrites the generated tables in docs/reference, or with --check lists the pages that are out of date. Each table follows a marker:
//
//   <!-- generated: limits -->                likewise `errors` and `close codes`
//   <!-- generated: members FOLDER Name -->   a class or type that is declared in the folder's TypeScript files
//
// tables.mjs has the markers for the protocol's fields.

import { readFileSync } from "node:fs";

import { closeCodes, errors, limits } from "./constants.mjs";
import { members } from "./declarations.mjs";
import { output } from "./output.mjs";
import { fieldTables } from "./tables.mjs";

const PAGES = [
  "backend",
  "commands",
  "encryption",
  "files",
  "limits",
  "notifications",
  "protocol",
  "react",
  "typescript",
  "webhooks",
];
const TABLE = /^<!-- generated: (.*) -->\n((?:\|.*\n)*)/gm;

const fields = fieldTables(readFileSync("docs/reference/commands.md", "utf8"));

/** @param {string} marker @param {string} old */
function tableFor(marker, old) {
  const [kind, folder, name] = marker.split(" ");
  if (kind === "members") return members(folder, name);
  if (marker === "limits") return limits();
  if (marker === "errors") return errors();
  if (marker === "close codes") return closeCodes();
  return marker === "pushes" ? fields.pushes(old) : fields.table(marker);
}

for (const page of PAGES) {
  const path = `docs/reference/${page}.md`;
  const text = readFileSync(path, "utf8");
  output(
    path,
    text.replace(TABLE, (_, marker, old) => `<!-- generated: ${marker} -->\n${tableFor(marker, old)}`),
  );
}
