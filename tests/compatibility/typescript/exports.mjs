// The exports of a folder of packages, and how the declarations use each named type.

import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";

import ts from "../../lint/node_modules/typescript/lib/typescript.js";

export { ts };

/** `in`: users build such values and pass them in. `out`: they get such values. @typedef {"in" | "out"} Use */

/** @param {Use} use @returns {Use} */
export const opposite = (use) => (use === "in" ? "out" : "in");

/** React's types whose argument is what users pass in. */
const TAKES_PROPS = /\b(FC|ComponentType|FunctionComponent|ForwardRefExoticComponent|NamedExoticComponent)$/;

/** The declaration file of each entry point, by its import name. Patterns only make internal files resolvable. @param {string} folder */
export function entryPoints(folder) {
  /** @type {Map<string, string>} */
  const entries = new Map();
  for (const name of readdirSync(folder)) {
    const { exports } = JSON.parse(readFileSync(join(folder, name, "package.json"), "utf8"));
    for (const [path, { types }] of Object.entries(exports)) {
      if (types && !path.includes("*")) entries.set(name + path.slice(1), join(folder, name, types));
    }
  }
  return entries;
}

/** @param {ts.Program} program @param {string} file */
export function exportsOf(program, file) {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(file);
  const module = source && checker.getSymbolAtLocation(source);
  return new Map(module ? checker.getExportsOfModule(module).map((symbol) => [symbol.name, symbol]) : []);
}

/** The name in a reference to a type or to a value's type. @param {ts.Node} node */
export function referenceName(node) {
  if (ts.isTypeReferenceNode(node)) return node.typeName;
  if (ts.isImportTypeNode(node)) return node.qualifier;
  if (ts.isTypeQueryNode(node)) return node.exprName;
  return ts.isExpressionWithTypeArguments(node) ? node.expression : undefined;
}

/** @param {ts.Node} node */
export const isPrivate = (node) =>
  ts.isClassElement(node) &&
  ((node.name !== undefined && ts.isPrivateIdentifier(node.name)) ||
    (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0);

/** The declarations below one folder. */
export class Declarations {
  /** @param {ts.Program} program @param {string} folder */
  constructor(program, folder) {
    this.checker = program.getTypeChecker();
    this.folder = folder;
    /** @type {Map<ts.Symbol, Set<Use>>} */
    this.uses = new Map();
  }

  /** @param {ts.Symbol} symbol */
  has = (symbol) => symbol.declarations?.[0]?.getSourceFile().fileName.startsWith(this.folder) === true;

  /** Follows imports, and aliases that only repeat a type. @param {ts.Symbol} symbol @returns {ts.Symbol} */
  definition(symbol) {
    if (symbol.flags & ts.SymbolFlags.Alias) return this.definition(this.checker.getAliasedSymbol(symbol));
    const [declaration, ...others] = symbol.declarations ?? [];
    if (!declaration || others.length > 0 || !ts.isTypeAliasDeclaration(declaration)) return symbol;
    const { type, typeParameters = [] } = declaration;
    if (!ts.isTypeReferenceNode(type) && !(ts.isImportTypeNode(type) && !type.isTypeOf)) return symbol;
    const passed = (type.typeArguments ?? []).map((it) => it.getText());
    const target = this.referenced(type);
    return target && passed.join() === typeParameters.map((it) => it.name.text).join() ? target : symbol;
  }

  /** The declaration of this folder that a node refers to. @param {ts.Node} node */
  referenced(node) {
    const name = referenceName(node);
    const symbol = name && this.checker.getSymbolAtLocation(name);
    if (!symbol || symbol.flags & ts.SymbolFlags.TypeParameter) return undefined;
    const target = this.definition(symbol);
    return this.has(target) ? target : undefined;
  }

  /** Records this use of a declaration, and what follows for those that it refers to. @param {ts.Symbol} symbol @param {Use} use */
  markUse(symbol, use) {
    // Instances of a class come from the package, also those that users pass back.
    if (symbol.flags & ts.SymbolFlags.Class) use = "out";
    const uses = this.uses.get(symbol) ?? new Set();
    if (uses.has(use)) return;
    this.uses.set(symbol, uses.add(use));
    for (const declaration of symbol.declarations ?? []) this.#visit(declaration, use);
  }

  /** @param {ts.Node} node @param {Use} use */
  #visit(node, use) {
    if (isPrivate(node)) return;
    const target = this.referenced(node);
    if (target) this.markUse(target, use);
    const isKeyOf = ts.isTypeOperatorNode(node) && node.operator === ts.SyntaxKind.KeyOfKeyword;
    const isConstraint = ts.isTypeParameterDeclaration(node) && ts.isFunctionLike(node.parent);
    const isComponent = TAKES_PROPS.test(referenceName(node)?.getText() ?? "");
    const inner = ts.isParameter(node) || isKeyOf || isConstraint || isComponent ? opposite(use) : use;
    ts.forEachChild(node, (child) => this.#visit(child, inner));
  }
}
