// Chooses the schemas that a package needs, and narrows them from what the server accepts to what it writes.

import { fieldsOf, nameOf, oneLine, reference, resolve, withoutNull } from "./document.mjs";

/** @import { Schema } from "./document.mjs" */

/** These have every field, with `null` for no value. All others omit such a field, and never have `null` in it. */
const WITH_NULLS = [
  "AuditEntry",
  "EncryptedFile",
  "EncryptedPart",
  "Removal",
  "ReportDetails",
  "ReportEvidence",
  "ReportSummary",
  "Resolution",
];

/**
 * Fields that the schemas leave optional and the released types require. Do not add later ones: older servers omit them, and programs
 * that build such an object would no longer compile.
 * @type {Record<string, string>}
 */
const REQUIRED = {
  ConversationSettings: `seq pinned invitations description picture_url who_writes who_adds who_changes who_mentions_all open custom
    disappear_after_s disappear_from retention_days retention_messages type closed closed_reason slow_mode_s history`,
  Disclosure: "files",
  Kept: "version threads_read pinned archived hidden_seq cleared_seq marked_unread muted_until_ms draft custom",
};

/**
 * The schemas that some source code names as `schemas.Name` or `import("./schemas.generated.js").Name`, and those that they
 * refer to. Ids and numbers get no type of their own.
 * @param {string} source
 * @param {Record<string, Schema>} replaced the package's own form of some schemas
 */
export function shapesFor(source, replaced) {
  /** @type {Record<string, Schema>} */
  const shapes = {};

  /** @param {string} name */
  function add(name) {
    if (name in shapes) return;
    const schema = replaced[name] ?? resolve(reference(name));
    // Reserved first, because schemas can refer to each other.
    shapes[name] = {};
    shapes[name] = { ...shape(schema, name), description: oneLine(schema.description) || undefined };
  }

  /** @param {Schema} given @param {string} [name] @returns {Schema} */
  function shape(given, name = "") {
    const { schema, isNullable } = withoutNull(given);
    if (isNullable) return orNull(shape(schema));
    if (schema.$ref) {
      const target = replaced[nameOf(schema)] ?? resolve(schema);
      if (!target.enum && ["string", "integer"].includes(String(target.type))) return { type: target.type };
      add(nameOf(schema));
      return { $ref: schema.$ref };
    }
    if (schema.oneOf) return { oneOf: schema.oneOf.map((it) => shape(it)) };
    if (schema.properties || schema.allOf) return objectShape(schema, name);
    const { type, items, additionalProperties: values } = schema;
    const additionalProperties = typeof values === "object" ? shape(values) : values;
    return { type, enum: schema.enum, items: items && shape(items), additionalProperties };
  }

  /** @param {Schema} schema @param {string} name @returns {Schema} */
  function objectShape(schema, name) {
    const [hasNulls, alsoRequired] = [WITH_NULLS.includes(name), REQUIRED[name]?.split(/\s+/) ?? []];
    const fields = fieldsOf(schema);
    const properties = fields.map((field) => {
      const isNullable = field.isNullable && (hasNulls || field.isRequired);
      const type = isNullable ? orNull(shape(field.schema)) : shape(field.schema);
      return [field.name, { ...type, description: field.description || undefined }];
    });
    const required = fields.filter((it) => it.isRequired || hasNulls || alsoRequired.includes(it.name));
    return { type: "object", properties: Object.fromEntries(properties), required: required.map((it) => it.name) };
  }

  for (const [, name] of source.matchAll(/\bschemas(?:\.generated\.js"\))?\.([A-Z]\w*)/g)) add(name);
  const sorted = Object.entries(shapes).sort(([a], [b]) => (a < b ? -1 : 1));
  // The generators would take a key with the value `undefined` for present.
  return /** @type {Record<string, Schema>} */ (JSON.parse(JSON.stringify(Object.fromEntries(sorted))));
}

/** @param {Schema} schema @returns {Schema} */
const orNull = (schema) => ({ oneOf: [schema, { type: "null" }] });

/** @param {Record<string, Schema>} schemas */
export const asDocument = (schemas) => ({
  openapi: "3.1.0",
  info: { title: "Tertulia", version: "1" },
  components: { schemas },
});
