// TypeScript types, by openapi-typescript.

import openapiTypeScript, { astToString } from "openapi-typescript";
import ts from "typescript";

import { NOTICE } from "./document.mjs";
import { asDocument } from "./shapes.mjs";

/** One exported type for each schema. @param {Record<string, import("./document.mjs").Schema>} schemas */
export async function typeScript(schemas) {
  const nodes = await openapiTypeScript(JSON.stringify(asDocument(schemas)));
  // The generator nests all types in `components["schemas"]`. With names of their own, editors and compiler errors show those.
  const components = nodes.filter(ts.isInterfaceDeclaration).find((it) => it.name.text === "components");
  const aliases = membersOf(membersOf(components)[0].type).map((member) => {
    const exported = [ts.factory.createModifier(ts.SyntaxKind.ExportKeyword)];
    const [name, type] = [/** @type {ts.Identifier} */ (member.name), /** @type {ts.TypeNode} */ (member.type)];
    const alias = ts.factory.createTypeAliasDeclaration(exported, name, undefined, type);
    return astToString(ts.setSyntheticLeadingComments(alias, ts.getSyntheticLeadingComments(member)));
  });
  const text = aliases
    .join("\n")
    .replace(/components\["schemas"\]\["(\w+)"\]/g, "$1")
    .replace(/@description | *\* @enum .*\n|\/\*\* @enum .*\n/g, "");
  return `// ${NOTICE}\n\n${text}`;
}

/** @param {ts.Node | undefined} node */
function membersOf(node) {
  if (!node || !(ts.isInterfaceDeclaration(node) || ts.isTypeLiteralNode(node))) {
    throw new Error("openapi-typescript has changed the layout of its output");
  }
  return node.members.filter(ts.isPropertySignature);
}
