// Makes the tables of limits, error codes and close codes from the source of crates/wire. That crate's tests compare the tables
// with the compiled values, so they fail if an entry is misread here.

import { readFileSync } from "node:fs";

import { oneLine } from "./document.mjs";
import { table } from "./markdown.mjs";

const LIMITS = "crates/wire/src/limits.rs";
const ERRORS = "crates/wire/src/errors.rs";

/** Doc comments, attributes, a name, and optionally a type and a value. */
const ENTRY = /^((?: {4}\/\/\/.*\n)*)(?: {4}#.*\n)* {4}(\w+)(?:: \w+)?(?: = (.*))?[,;]$/gm;

/** The text from `opening` to the next closing brace on a line of its own. @param {string} file @param {string} opening */
function blockOf(file, opening) {
  const rest = readFileSync(file, "utf8").split(opening).at(1);
  if (!rest) throw new Error(`${file} has no ${opening}`);
  return rest.split(/^ *}$/m)[0];
}

/** @param {string} file @param {string} opening */
function entriesOf(file, opening) {
  return [...blockOf(file, opening).matchAll(ENTRY)].map(([, comment, name, value]) => {
    if (!comment) throw new Error(`${file}: ${name} needs a doc comment, which the manual shows`);
    return { name, value, description: oneLine(comment.replaceAll("///", "")).trim() };
  });
}

export function limits() {
  const rows = entriesOf(LIMITS, "client_limits! {").map(({ name, value, description }) => {
    const product = value.split("*").reduce((result, factor) => result * Number(factor.replaceAll("_", "")), 1);
    if (Number.isNaN(product)) throw new Error(`${LIMITS}: ${name} must be a number or a product of numbers`);
    return [`\`${name.toLowerCase()}\``, product.toLocaleString("en-US"), description];
  });
  return table(["limit", "value", "description"], rows);
}

export function errors() {
  const retryable = blockOf(ERRORS, "fn retryable(").split(/\W+/);
  const rows = entriesOf(ERRORS, "enum ErrorCode {").map(({ name, description }) => [
    `\`${name.replace(/\B[A-Z]/g, "_$&").toLowerCase()}\``,
    retryable.includes(name) ? "yes" : "no",
    description,
  ]);
  return table(["code", "retryable", "cause"], rows);
}

export function closeCodes() {
  const rows = entriesOf(ERRORS, "enum CloseCode {").map(({ value, description }) => [value, description]);
  return table(["code", "cause"], rows);
}
