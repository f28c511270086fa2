// Python's TypedDicts, by datamodel-code-generator.
//
// Python 3.10 has no `NotRequired`, and the package should not need typing_extensions. So the required keys of `Name` go into a base
// class `_Name`, and `Name` itself is not total.

import { execFileSync } from "node:child_process";

import { NOTICE, nameOf, reference } from "./document.mjs";
import { asDocument } from "./shapes.mjs";

/** @import { Schema } from "./document.mjs" */

const BASE = "RequiredKeysOf";
const OPTIONS =
  `--input-file-type openapi --output-model-type typing.TypedDict --target-python-version 3.10 --disable-future-imports
  --enum-field-as-literal all --use-schema-description --use-field-description --use-single-line-docstring --use-double-quotes
  --formatters builtin`.split(/\s+/);

/**
 * A named free-form object would become a TypedDict without keys. Inlined, it becomes a `dict`.
 * @param {Schema} [schema]
 */
const isFreeForm = (schema) => schema?.additionalProperties === true;

/** @param {Record<string, Schema>} schemas */
export function python(schemas) {
  const split = Object.fromEntries(Object.entries(schemas).flatMap(([name, schema]) => withBase(name, schema)));
  const input = JSON.stringify(asDocument(split), (_, value) =>
    value?.$ref && isFreeForm(schemas[nameOf(value)]) ? { type: "object", description: value.description } : value,
  );
  const header = ["--custom-file-header", `# ${NOTICE}`];
  let text = execFileSync("datamodel-codegen", [...OPTIONS, ...header], { input, encoding: "utf8" });
  for (const name of Object.keys(schemas).filter((it) => BASE + it in split)) {
    const head = `class ${name}(${BASE}${name}):`;
    if (!text.includes(head)) throw new Error(`${name} has optional keys, so none of its keys may be a Python keyword`);
    text = text.replace(head, `class ${name}(_${name}, total=False):`);
  }
  return text.replaceAll(BASE, "_");
}

/** @param {string} name @param {Schema} schema @returns {[string, Schema][]} */
function withBase(name, schema) {
  const { properties = {}, required = [], description } = schema;
  if (isFreeForm(schema)) return [];
  const optional = Object.keys(properties).filter((key) => !required.includes(key));
  if (optional.length === 0) return [[name, schema]];
  const part = (/** @type {string[]} */ keys) => ({
    type: "object",
    properties: Object.fromEntries(keys.map((key) => [key, properties[key]])),
    required: keys,
  });
  return [
    [BASE + name, part(required)],
    [name, { description, allOf: [reference(BASE + name), part(optional)] }],
  ];
}
