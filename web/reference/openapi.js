// Reads an OpenAPI document.

/**
 * @typedef {Partial<{
 *   $ref: string, title: string, description: string, type: string | string[], enum: unknown[], examples: unknown[],
 *   default: unknown, oneOf: Schema[], anyOf: Schema[], allOf: Schema[], items: Schema, properties: Types, required: string[],
 *   minLength: number, maxLength: number, minimum: number, maximum: number, minItems: number, maxItems: number,
 * }>} Schema
 * @typedef {{ [name: string]: Schema }} Types
 * @typedef {{ name: string, required?: boolean, schema: Schema, description?: string, in?: string }} Field
 * @typedef {{ description?: string, content?: Record<string, { schema: Schema }> }} Payload
 * @typedef {{
 *   method: string, path: string, operationId: string, summary: string, description?: string, tags: string[],
 *   parameters?: Field[], requestBody?: Payload, responses: Record<string, Payload>,
 * }} Operation
 * @typedef {{
 *   info: { description: string }, tags: { name: string, description: string }[],
 *   paths: Record<string, Record<string, Operation>>, components: { schemas: Types },
 * }} Api
 */

const METHODS = ["get", "post", "put", "patch", "delete"];

export function operationsOf(/** @type {Api} */ api) {
  return Object.entries(api.paths).flatMap(([path, item]) =>
    METHODS.filter((method) => item[method]).map((method) => ({ ...item[method], method, path })),
  );
}

export const nameOf = (/** @type {string} */ reference) => reference.slice(reference.lastIndexOf("/") + 1);

export const jsonOf = (/** @type {Payload | undefined} */ payload) => payload?.content?.["application/json"]?.schema;

/** @returns {Schema} */
export function resolved(/** @type {Schema} */ schema, /** @type {Types} */ types) {
  return schema.$ref ? resolved(types[nameOf(schema.$ref)], types) : schema;
}

/** The forms that a value may have, other than null. */
export function formsOf(/** @type {Schema} */ schema) {
  return (schema.oneOf ?? schema.anyOf ?? schema.allOf ?? []).filter((form) => form.type !== "null");
}

/**
 * Without those that can only be null.
 * @returns {Field[]}
 */
export function fieldsOf(/** @type {Schema} */ { properties = {}, required = [] }) {
  const present = Object.entries(properties).filter(([, schema]) => schema.type !== "null");
  return present.map(([name, schema]) => ({ name, schema, required: required.includes(name) }));
}

/** What a search finds an operation by, in lower case: its texts, and the names of all fields that go in or come out. */
export function wordsOf(/** @type {Operation} */ operation, /** @type {Types} */ types) {
  const { method, path, summary, description, parameters = [], requestBody, responses } = operation;
  const words = [method, path, summary, description, ...parameters.map((it) => it.name)];
  const schemas = new Set([requestBody, ...Object.values(responses)].map(jsonOf));
  // The loop also visits what it adds.
  for (const schema of schemas) {
    if (!schema) continue;
    const fields = fieldsOf(schema);
    words.push(...fields.map((it) => it.name));
    const inner = [resolved(schema, types), schema.items, ...formsOf(schema), ...fields.map((it) => it.schema)];
    for (const it of inner) schemas.add(it);
  }
  return words.join(" ").toLowerCase();
}
