// Shows schemas as tables of fields.

import { h, prose } from "./dom.js";
import { fieldsOf, formsOf, nameOf } from "./openapi.js";

/** @import { Field, Schema } from "./openapi.js" */

/**
 * What a value is, in a few words, with links to types.
 * @returns {(Node | string)[]}
 */
export function typeOf(/** @type {Schema} */ schema = {}) {
  if (schema.$ref) return [h("a", { href: `#type-${nameOf(schema.$ref)}` }, nameOf(schema.$ref))];
  const forms = formsOf(schema).map((form) => (form.title ? [form.title] : typeOf(form)));
  if (forms.length) return forms.flatMap((form, index) => (index ? [" or ", ...form] : form));
  const types = [schema.type].flat().filter((type) => type && type !== "null");
  return types[0] === "array" ? ["list of ", ...typeOf(schema.items)] : [types.join(" or ") || "anything"];
}

function range(/** @type {number | undefined} */ least, /** @type {number | undefined} */ most, unit = "") {
  if (most === undefined || most >= Number.MAX_SAFE_INTEGER) return least ? `at least ${least}${unit}` : null;
  return least === undefined ? `at most ${most}${unit}` : `${least} to ${most}${unit}`;
}

/** A value's description, and its limits. */
export function about(/** @type {Schema} */ schema, description = schema.description) {
  const limits = [
    range(schema.minLength, schema.maxLength, " bytes"),
    range(schema.minimum, schema.maximum),
    range(schema.minItems, schema.maxItems, " items"),
    schema.default !== undefined && `${JSON.stringify(schema.default)} if left out`,
    schema.enum?.filter((value) => value !== null).join(", "),
  ];
  const text = prose(description ?? formsOf(schema)[0]?.description);
  return [...text, " ", h("span", { class: "quiet" }, limits.filter(Boolean).join("; "))];
}

export function table(/** @type {Field[]} */ fields) {
  const rows = fields.map(({ name, required, schema, description }) => {
    const named = [h("code", {}, name), required ? null : h("span", { class: "quiet", title: "optional" }, "?")];
    return h("tr", {}, h("td", {}, named), h("td", {}, typeOf(schema)), h("td", {}, about(schema, description)));
  });
  const head = h("tr", {}, h("th", {}, "name"), h("th", {}, "type"), h("th", {}, "description"));
  return h("table", {}, h("thead", {}, head), h("tbody", {}, rows));
}

/** The fields of an object, or of each form that it may have. */
export function shape(/** @type {Schema} */ schema) {
  if (schema.properties) return [table(fieldsOf(schema))];
  const forms = formsOf(schema).filter((form) => form.properties);
  if (!forms.length) return [h("p", {}, typeOf(schema))];
  return forms.map((form, index) =>
    h("details", index ? {} : { open: "" }, h("summary", {}, form.title ?? "Fields"), table(fieldsOf(form))),
  );
}
