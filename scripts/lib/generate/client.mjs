// What the TypeScript client needs to know about fields at run time.

import { NOTICE, fieldsOf, nameOf, reference, resolve, withoutNull } from "./document.mjs";

/** @import { Schema } from "./document.mjs" */

const CONTENT = reference("MessageContent");

/** The chat page loads this, so it must stay small. */
export function fields() {
  return `// ${NOTICE}

/** The fields of a message's content. An edit replaces all of them. */
export const CONTENT = ${JSON.stringify(fieldsOf(CONTENT).map((it) => it.name))};

${defaults("defaultSettings", "ConversationSettings")}

${defaults("defaultKept", "Kept")}
`;
}

/** @param {string} functionName @param {string} name */
function defaults(functionName, name) {
  const known = fieldsOf(reference(name)).filter((it) => it.default !== undefined);
  return `/** @returns {import("./schemas.generated.js").${name}} */
export const ${functionName} = () => ({
${known.map((it) => `  ${it.name}: ${JSON.stringify(it.default)},`).join("\n")}
});`;
}

/** The checks of a message's content in a notification. */
export function contentChecks() {
  return `// ${NOTICE}

import * as checks from "./checks.js";

/** @type {checks.Shape} */
export const CONTENT_SHAPE = {
${fieldChecks(CONTENT)
  .map((it) => `  ${it},`)
  .join("\n")}
};
`;
}

/** @param {Schema} object @returns {string[]} */
const fieldChecks = (object) =>
  fieldsOf(object).map(({ name, schema, isRequired }) =>
    isRequired ? `${name}: ${check(schema)}` : `${name}: checks.optional(${check(schema)})`,
  );

/** @param {Schema} given @returns {string} */
function check(given) {
  const { schema, isNullable } = withoutNull(given);
  if (isNullable) return `checks.nullable(${check(schema)})`;
  if (["ConversationId", "EventId"].includes(nameOf(schema))) return "checks.isId";
  const { type, items, allOf } = resolve(schema);
  if (items) return `checks.listOf(${check(items)})`;
  if (type === "object" || allOf) return `checks.shaped({${fieldChecks(schema).join(", ")}})`;
  const name = { string: "isText", integer: "isCount", number: "isNumber", boolean: "isFlag" }[String(type)];
  if (!name) throw new Error(`a notification's content cannot be checked against ${JSON.stringify(schema)}`);
  return `checks.${name}`;
}
