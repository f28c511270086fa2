// Examples of values and requests, made from their schemas, and the code that sends a request.

import { fieldsOf, formsOf, jsonOf, resolved } from "./openapi.js";

/** @import { Operation, Schema, Types } from "./openapi.js" */
/** @typedef {{ method: string, path: string, secret: "TOKEN" | "API_KEY", body?: unknown }} Example */

const DEPTH_MAX = 8;
/**
 * By the name of a field. These are shown also where they are optional.
 * @type {Record<string, string>}
 */
const USUAL = { content: "Hello!", text: "hello" };
const SOME_DAY_MS = 1_800_000_000_000;

/**
 * A value with the fields that the schema requires.
 * @returns {unknown}
 */
export function sample(/** @type {Schema} */ given, /** @type {Types} */ types, name = "", depth = 0) {
  // Two examples with the same one would conflict when they are tried.
  if (name === "temp_id") return Math.random().toString(36).slice(2);
  const schema = resolved(given, types);
  const known = schema.examples?.[0] ?? schema.enum?.[0] ?? USUAL[name];
  if (known !== undefined || depth > DEPTH_MAX) return known;
  const inner = (/** @type {Schema} */ it = {}, field = name) => sample(it, types, field, depth + 1);
  if (formsOf(schema).length) return inner(formsOf(schema)[0]);
  switch ([schema.type].flat()[0]) {
    case "object": {
      const shown = fieldsOf(schema).filter((it) => it.required || it.name in USUAL);
      return Object.fromEntries(shown.map((it) => [it.name, inner(it.schema, it.name)]));
    }
    case "array":
      return [inner(schema.items)];
    case "integer":
      return name.endsWith("_ms") ? SOME_DAY_MS : schema.minimum || 1;
    case "boolean":
      return false;
    default:
      return name;
  }
}

/** @returns {Example} */
export function exampleOf(/** @type {Operation} */ operation, /** @type {Types} */ types) {
  let { path } = operation;
  for (const it of operation.parameters?.filter(({ required }) => required) ?? []) {
    const value = encodeURIComponent(String(sample(it.schema, types, it.name)));
    if (it.in === "path") path = path.replace(`{${it.name}}`, value);
    else path += `${path.includes("?") ? "&" : "?"}${it.name}=${value}`;
  }
  const schema = jsonOf(operation.requestBody);
  const secret = path.startsWith("/v1/app/") ? "API_KEY" : "TOKEN";
  return { method: operation.method.toUpperCase(), path, secret, body: schema && sample(schema, types) };
}

/** @returns {string} */
function python(/** @type {unknown} */ value) {
  if (typeof value === "boolean") return value ? "True" : "False";
  if (value === null) return "None";
  if (Array.isArray(value)) return `[${value.map(python).join(", ")}]`;
  if (typeof value !== "object") return JSON.stringify(value);
  const entries = Object.entries(value).map((entry) => entry.map(python).join(": "));
  return `{${entries.join(", ")}}`;
}

const lines = (/** @type {unknown[]} */ ...all) => all.filter((line) => typeof line === "string").join("\n");

/** @type {Record<string, (example: Example, origin: string) => string>} */
export const LANGUAGES = {
  curl: ({ method, path, secret, body }, origin) =>
    lines(
      `curl -X ${method} '${origin}${path}'`,
      `-H "Authorization: Bearer $${secret}"`,
      body && "-H 'Content-Type: application/json'",
      body && `-d '${JSON.stringify(body).replaceAll("'", "'\\''")}'`,
    ).replaceAll("\n", " \\\n     "),
  JavaScript: ({ method, path, secret, body }, origin) =>
    lines(
      `const response = await fetch("${origin}${path}", {`,
      `  method: "${method}",`,
      "  headers: {",
      `    Authorization: \`Bearer \${process.env.${secret}}\`,`,
      body && '    "Content-Type": "application/json",',
      "  },",
      body && `  body: JSON.stringify(${JSON.stringify(body)}),`,
      "});",
      "console.log(await response.text());",
    ),
  Python: ({ method, path, secret, body }, origin) =>
    lines(
      body && "import json",
      "import os",
      "from urllib.request import Request, urlopen",
      "",
      `request = Request("${origin}${path}", method="${method}")`,
      `request.add_header("Authorization", "Bearer " + os.environ["${secret}"])`,
      body && 'request.add_header("Content-Type", "application/json")',
      body && `request.data = json.dumps(${python(body)}).encode()`,
      "print(urlopen(request).read().decode())",
    ),
};
