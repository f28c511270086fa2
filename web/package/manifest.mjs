// The custom elements manifest, from the comments on the elements' classes.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

// @ts-expect-error Its declarations lack these exports.
import { create, ts } from "@custom-elements-manifest/analyzer";

/**
 * The fields that we read of a class, a member, an event or anything else in the manifest.
 * @typedef {{ name: string, description?: string, kind?: string, type?: { text: string }, optional?: boolean }} Named
 * @typedef {{ static?: boolean, readonly?: boolean, privacy?: string, attribute?: string, fieldName?: string }} Traits
 * @typedef {Named & Traits & { parameters?: Named[], return?: Pick<Named, "type"> }} Entry
 * @typedef {Partial<Record<(typeof LISTS)[number], Entry[]>>} Lists
 * @typedef {Entry & Lists & { tagName?: string, superclass?: { name: string } }} Declaration
 */

export const SOURCE = join(import.meta.dirname, "../elements");
const BUNDLE = "dist/modules/index.js";
const LISTS = /** @type {const} */ (["members", "attributes", "events", "slots", "cssParts", "cssProperties"]);

const paths = [
  "index.js",
  ...readdirSync(join(SOURCE, "elements"))
    .sort()
    .map((name) => `elements/${name}`),
];
const modules = paths.map((path) =>
  ts.createSourceFile(path, readFileSync(join(SOURCE, path), "utf8"), ts.ScriptTarget.Latest, true),
);
const analysed = /** @type {{ declarations: Declaration[] }[]} */ (create({ modules }).modules);

/** Functions and classes, base classes too. */
export const declarations = analysed.flatMap((it) => it.declarations);

/**
 * The entries that a class itself declares for apps, without inherited ones.
 * @param {Declaration} declaration
 * @param {keyof Lists} list
 */
export function own(declaration, list) {
  // The analyzer also marks an override as inherited, and gives a getter no type.
  const inherited =
    ancestry(declaration)
      .at(-2)
      ?.[list]?.map((it) => it.description) ?? [];
  return (declaration[list] ?? [])
    .filter((it) => it.description && !it.privacy && !it.static && !inherited.includes(it.description))
    .map((it) => ({ ...it, inheritedFrom: undefined, type: it.readonly ? it.return?.type : it.type }));
}

/** @returns {Declaration[]} a class after its base classes */
export function ancestry(/** @type {Declaration} */ declaration) {
  const base = declarations.find(({ name }) => name === declaration.superclass?.name);
  return [...(base ? ancestry(base) : []), declaration];
}

/** @returns {Declaration} with all that it inherits, because the package does not export the base classes */
function flattened(/** @type {Declaration} */ element) {
  const all = (/** @type {keyof Lists} */ list) => {
    const entries = ancestry(element).flatMap((it) => own(it, list));
    return [...new Map(entries.map((it) => [it.name, it])).values()];
  };
  return { ...element, superclass: { name: "HTMLElement" }, ...Object.fromEntries(LISTS.map((it) => [it, all(it)])) };
}

export const elements = declarations.filter((it) => it.tagName).map(flattened);
export const functions = declarations.filter((it) => it.kind === "function");

const exported = [...elements, ...functions];
const exports = exported.flatMap(({ name, tagName }) => {
  const declaration = { name, module: BUNDLE };
  const definitions = tagName ? [{ kind: "custom-element-definition", name: tagName, declaration }] : [];
  return [{ kind: "js", name, declaration }, ...definitions];
});

export const manifest = {
  schemaVersion: "1.0.0",
  modules: [{ kind: "javascript-module", path: BUNDLE, declarations: exported, exports }],
};
