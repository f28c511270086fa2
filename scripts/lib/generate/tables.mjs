// Makes the tables of the protocol's fields. Each follows a marker:
//
//   <!-- generated: command dm:send -->          the `data` of a command; likewise `reply sync:page`
//   <!-- generated: schema ConversationRow -->   a schema
//   <!-- generated: pushes -->                   only the column `data` of the table of pushes
//
// Options follow after commas: `as row` names the type, `required` and `optional` choose such fields, and `only Name` and
// `without Name` choose by the fields of another schema.

import { fieldsOf, nameOf, reference, resolve, socket, withoutNull } from "./document.mjs";
import { table } from "./markdown.mjs";

/** @import { Field, Schema } from "./document.mjs" */
/** @typedef {{ label: string, link: string }} TypeLink where a type is described */

const PARTS = /^#+ (.*)$|^<!-- generated: (.*) -->$/gm;

/** Types that are described on another page. @type {Record<string, TypeLink>} */
const ELSEWHERE = {
  Custom: { label: "map", link: "protocol.md#custom" },
  FileAttachment: { label: "attachment", link: "files.md#attachment-fields" },
};

/** @param {string} page the page of commands, which must have a table for each */
export function fieldTables(page) {
  const typeLinks = { ...ELSEWHERE };
  const described = new Set();
  let link = "";
  for (const [, heading, marker] of page.matchAll(PARTS)) {
    if (heading) link = anchorOf(heading);
    if (!marker || marker === "pushes") continue;
    const { names, label } = parse(marker);
    for (const name of names) {
      described.add(name);
      if (label) typeLinks[name] ??= { label, link };
    }
  }
  for (const [type, schema] of Object.entries(socket.commands)) {
    if (schema && fieldsOf(schema).length > 0 && !described.has(nameOf(schema))) {
      throw new Error(`docs/reference/commands.md needs the line <!-- generated: command ${type} -->`);
    }
  }
  return new Writer(typeLinks);
}

/** A heading's anchor, as GitHub generates it. @param {string} heading */
const anchorOf = (heading) =>
  `#${heading
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-")}`;

/** @param {string} marker */
function parse(marker) {
  const [[kind, name], ...options] = marker.split(", ").map((it) => it.split(/ (.*)/, 2));
  const schema = { command: socket.commands[name], reply: socket.replies[name], schema: reference(name) }[kind];
  if (!schema) throw new Error(`<!-- generated: ${marker} --> names nothing that has fields`);
  let [fields, label] = [fieldsOf(schema), ""];
  const names = [nameOf(schema)];
  for (const [option, value] of options) {
    const isIn = (/** @type {Field} */ field) => fieldsOf(reference(value)).some((it) => it.name === field.name);
    if (option === "as") label = value;
    else if (option === "only") fields = fields.filter(isIn);
    else if (option === "without") fields = fields.filter((it) => !isIn(it));
    else if (option === "required") fields = fields.filter((it) => it.isRequired);
    else if (option === "optional") fields = fields.filter((it) => !it.isRequired);
    else throw new Error(`<!-- generated: ${marker} --> has the unknown option ${option}`);
    if (option === "only") names.push(value);
  }
  const hasDefaults = fields.every((it) => it.default !== undefined);
  const title = kind === "command" ? "field" : `${kind === "reply" ? kind : label} field`.trim();
  return { fields, names, label, hasDefaults, title };
}

class Writer {
  /** @param {Record<string, TypeLink>} typeLinks */
  constructor(typeLinks) {
    this.typeLinks = typeLinks;
  }

  /** @param {string} marker */
  table(marker) {
    const { fields, title, hasDefaults } = parse(marker);
    const rows = mergeAlike(this.#rows(fields, "")).map(([name, type, value, description]) =>
      hasDefaults ? [name, type, value, description] : [name, type, description],
    );
    const head = [title, "type", ...(hasDefaults ? ["default"] : []), "description"];
    if (rows.every((row) => !row.at(-1))) for (const row of [head, ...rows]) row.pop();
    return table(head, rows);
  }

  /** @param {string} old */
  pushes(old) {
    return old.replace(/^\| `([^`]+)` \|[^|]*\|/gm, (_, type) => {
      const schema = socket.pushes[type];
      if (!schema) throw new Error(`the protocol has no push ${type}`);
      return `| \`${type}\` | ${this.#type(schema, true)} |`;
    });
  }

  /** Name, type, default and description. @param {Field[]} fields @param {string} prefix @returns {string[][]} */
  #rows(fields, prefix) {
    return fields.flatMap((field) => {
      const { items } = resolve(field.schema);
      const inner = this.#nestedFields(items ?? field.schema);
      const path = prefix + field.name;
      const name = `\`${path}\`${isOptional(field) ? "?" : ""}`;
      const value = field.default === "" ? "empty" : `\`${JSON.stringify(field.default)?.replaceAll('"', "")}\``;
      const description = [field.description, valuesOf(field.schema)].join(" ").trim();
      if (inner.length === 0) return [[name, this.#type(field.schema), value, description]];
      const own = description || items ? [[name, items ? "list" : "map", value, description]] : [];
      return [...own, ...this.#rows(inner, items ? `${path}[].` : `${path}.`)];
    });
  }

  /** A type without a table of its own gets rows in this one, if there is anything to say about its fields. @param {Schema} schema */
  #nestedFields(schema) {
    const fields = this.typeLinks[nameOf(schema)] ? [] : fieldsOf(schema);
    return fields.some((it) => it.description) ? fields : [];
  }

  /** @param {Schema} given @param {boolean} [isBrief] names up to three fields even if a table has them @returns {string} */
  #type(given, isBrief = false) {
    const { schema, isNullable } = withoutNull(given);
    if (isNullable) return `${this.#type(schema)} or \`null\``;
    const typeLink = this.typeLinks[nameOf(schema)];
    if (typeLink && !(isBrief && fieldsOf(schema).length <= 3)) return `[${typeLink.label}](${typeLink.link})`;
    const { type = "object", items } = resolve(schema);
    if (items) return `list of ${this.#type(items).replace(/^(id|\[[^\]]+)/, "$1s")}`;
    const keys = fieldsOf(schema).map(
      (it) => `"${it.name}"${isOptional(it) ? "?" : ""}${nameOf(it.schema) === "Event" ? ": event" : ""}`,
    );
    if (keys.length > 0) return `\`{${keys.join(", ")}}\``;
    if (nameOf(schema).endsWith("Id")) return "id";
    return { string: "text", object: "map" }[String(type)] ?? String(type);
  }
}

/** The server always writes a field that has a default. @param {Field} field */
const isOptional = (field) => !field.isRequired && field.default === undefined;

/** @param {Schema} schema */
function valuesOf(schema) {
  const values = resolve(schema).enum?.map((it) => `\`${it}\``);
  return values ? `One of ${values.join(", ").replace(/, (?=[^,]*$)/, " and ")}.` : "";
}

/** Joins neighbours that differ only by name. @param {string[][]} rows */
function mergeAlike(rows) {
  /** @type {string[][]} */
  const merged = [];
  for (const row of rows) {
    const last = merged.at(-1);
    if (last?.every((cell, at) => at === 0 || cell === row[at])) last[0] += `, ${row[0]}`;
    else merged.push(row);
  }
  return merged;
}
