// Makes tables of the JavaScript packages' APIs from their TypeScript declarations and doc comments.

import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";

import ts from "typescript";

import { oneLine } from "./document.mjs";
import { table } from "./markdown.mjs";

/** @type {Map<string, ts.Statement[]>} */
const parsed = new Map();

/** The top-level statements of all TypeScript files below a folder. @param {string} folder */
function statementsIn(folder) {
  const statements =
    parsed.get(folder) ??
    readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((name) => /\.tsx?$/.test(name) && !name.includes(".generated."))
      .map((name) => ts.createSourceFile(name, readFileSync(join(folder, name), "utf8"), ts.ScriptTarget.Latest, true))
      .flatMap((file) => [...file.statements]);
  parsed.set(folder, statements);
  return statements;
}

/** The members of a class, an interface or an object type, inherited ones first.
 * @param {string} folder @param {string} name @returns {(ts.ClassElement | ts.TypeElement)[]} */
function membersOf(folder, name) {
  const found = statementsIn(folder).flatMap((node) => {
    if (ts.isTypeAliasDeclaration(node) && node.name.text === name && ts.isTypeLiteralNode(node.type)) {
      return [[...node.type.members]];
    }
    if (!(ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node)) || node.name?.text !== name) return [];
    const bases = node.heritageClauses?.[0].types ?? [];
    return [[...bases.flatMap((base) => membersOf(folder, base.expression.getText())), ...node.members]];
  });
  if (found.length !== 1) throw new Error(`${folder} has ${found.length} declarations of ${name}, and needs one`);
  return found[0];
}

/** An object of options is shown by its keys. @param {ts.ParameterDeclaration} parameter */
function parameterText({ name, type, questionToken }) {
  const keys = type && ts.isTypeLiteralNode(type) && type.members.map((it) => it.name?.getText());
  return (keys ? `{ ${keys.join(", ")} }` : oneLine(name.getText())) + (questionToken ? "?" : "");
}

/** @param {ts.ClassElement | ts.TypeElement} member */
function signatureOf(member) {
  const name = member.name?.getText();
  if (ts.isPropertySignature(member)) return `\`${name}\`${member.questionToken ? "?" : ""}`;
  if (!ts.isMethodDeclaration(member) && !ts.isMethodSignature(member)) return `\`${name}\``;
  const prefix = ts.getCombinedModifierFlags(member) & ts.ModifierFlags.Static ? "static " : "";
  return `${prefix}\`${name}(${member.parameters.map(parameterText).join(", ")})\``;
}

/** The doc comment, followed by those of its tags. @param {ts.Node} member */
function descriptionOf(member) {
  const doc = ts.getJSDocCommentsAndTags(member).findLast(ts.isJSDoc);
  const sentences = (doc ? [doc, ...(doc.tags ?? [])] : []).flatMap((part) => {
    const text = oneLine(ts.getTextOfJSDocComment(part.comment)).replace(/([^.])$/, "$1.");
    if (!text) return [];
    if (ts.isJSDocParameterTag(part)) return `\`${part.name.getText()}\`: ${text}`;
    return ts.isJSDocReturnTag(part) ? `Returns ${text}` : text[0].toUpperCase() + text.slice(1);
  });
  return sentences.join(" ");
}

/** A table of a type's public members. @param {string} folder @param {string} name */
export function members(folder, name) {
  const shown = membersOf(folder, name).filter(
    (it) =>
      it.name &&
      ts.isIdentifier(it.name) &&
      !(ts.getCombinedModifierFlags(it) & ts.ModifierFlags.NonPublicAccessibilityModifier),
  );
  return table(
    ["name", "description"],
    shown.map((it) => [signatureOf(it), descriptionOf(it)]),
  );
}
