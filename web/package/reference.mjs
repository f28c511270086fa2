// The generated part of docs/reference/elements.md.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import ts from "typescript";

import { ancestry, declarations, functions, own, SOURCE } from "./manifest.mjs";

/** @import { Declaration, Entry } from "./manifest.mjs" */

/** @type {Record<string, string>} */
const BASE_CLASSES = { TertuliaElement: "All elements", TertuliaScreen: "All elements but the badge" };

const code = (text = "") => text && `\`${text}\``;
const typeText = (text = "") =>
  code(
    text
      .replace(/import\(".*?"\)\.| \| undefined$/g, "")
      .replace(/^\((\(.*)\)$/, "$1")
      .replace(/\s+(\*\s+)?/g, " "),
  );
const signature = (/** @type {Entry} */ { name, parameters = [] }) =>
  code(`${name}(${parameters.map((it) => it.name + (it.optional ? "?" : "")).join(", ")})`);

/**
 * @param {string[]} headings without the last, "description"
 * @param {Entry[]} entries
 * @param {(entry: Entry) => string[]} cellsOf
 */
function table(headings, entries, cellsOf = (it) => [code(it.name)]) {
  const line = (/** @type {string[]} */ cells) =>
    `| ${cells.map((it) => it.replaceAll("|", "\\|").replaceAll("\n", " ")).join(" | ")} |`;
  const rows = entries.map((it) => line([...cellsOf(it), it.description ?? ""]));
  return rows.length > 0
    ? [line([...headings, "description"]), `${"|---".repeat(headings.length + 1)}|`, ...rows].join("\n")
    : "";
}

function classSection(/** @type {Declaration} */ declaration) {
  const members = (/** @type {string} */ kind) => own(declaration, "members").filter((it) => it.kind === kind);
  const attributes = own(declaration, "attributes")
    .filter((it) => !it.fieldName)
    .map((it) => ({ ...it, attribute: it.name }));
  const baseTag = ancestry(declaration).at(-2)?.tagName;
  return [
    `## ${code(declaration.tagName) || BASE_CLASSES[declaration.name]}`,
    `${declaration.description}${baseTag ? ` It also has all of ${code(baseTag)}.` : ""}`,
    table(["property", "attribute", "type"], [...members("field"), ...attributes], (it) => [
      code(it.name) + (it.readonly ? ", read-only" : ""),
      code(it.attribute),
      typeText(it.type?.text),
    ]),
    table(["method"], members("method"), (it) => [signature(it)]),
    table(["event", "`detail`"], own(declaration, "events"), (it) => [
      code(it.name),
      typeText(it.type?.text.replace(/^CustomEvent<(.*)>$/, "$1")),
    ]),
    table(["slot"], own(declaration, "slots")),
    table(["part"], own(declaration, "cssParts")),
    table(["custom property"], own(declaration, "cssProperties")),
  ];
}

/** The types of `options.js` that have fields or alternatives. The manifest has no place for them. */
function typeSections() {
  const file = ts.createSourceFile(
    "options.js",
    readFileSync(join(SOURCE, "options.js"), "utf8"),
    ts.ScriptTarget.Latest,
    true,
  );
  const tags = file.statements.flatMap((it) => it.getChildren().filter(ts.isJSDoc)).flatMap((it) => it.tags ?? []);
  return tags.filter(ts.isJSDocTypedefTag).flatMap(({ name, typeExpression: type }) => {
    const heading = `### ${code(name?.text)}`;
    if (!type) return [];
    if (ts.isJSDocTypeExpression(type))
      return ts.isUnionTypeNode(type.type) ? [heading, typeText(type.type.getText())] : [];
    const fields = (type.jsDocPropertyTags ?? []).map((it) => ({
      name: it.name.getText() + (it.isBracketed ? "?" : ""),
      type: { text: it.typeExpression?.type.getText() ?? "" },
      description: ts.getTextOfJSDocComment(it.comment),
    }));
    return [heading, table(["field", "type"], fields, (it) => [code(it.name), typeText(it.type?.text)])];
  });
}

export function reference() {
  const classes = new Set(declarations.filter((it) => it.tagName).flatMap(ancestry));
  const blocks = [
    "## Functions",
    table(["function"], functions, (it) => [signature(it)]),
    ...[...classes].flatMap(classSection),
    "## Types",
    ...typeSections(),
  ];
  return blocks.filter(Boolean).join("\n\n");
}
