// Prints the changes of TypeScript declarations that stop code written for a release from compiling.
//
//   check.mjs RELEASED CURRENT     two folders named node_modules, with the unpacked packages
//
// After an upgrade, each name in a user's code means the current type. So every released declaration is compared on its own, with the
// exported names in it pointing at the current ones. A type must still accept the old values if users pass it in, and still fit the
// old type if they get it. Both must hold if it has both uses, or if no function or class uses it.

import { resolve } from "node:path";

import { Comparison } from "./differences.mjs";
import { Declarations, entryPoints, exportsOf, isPrivate, referenceName, ts } from "./exports.mjs";

/** @type {ts.CompilerOptions} */
const OPTIONS = {
  strict: true,
  noEmit: true,
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.Preserve,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  types: [],
};

/** A released declaration, and the file and name under which the current packages export it.
 * @typedef {{ label: string, symbol: ts.Symbol, file: string, name: string, isValue: boolean }} Pair */

/** Third-party declarations, which are parsed only once. @type {Map<string, ts.SourceFile | undefined>} */
const parsed = new Map();

/** @param {string[]} roots @param {Map<string, string>} replaced the text of some files */
function compile(roots, replaced = new Map()) {
  const host = ts.createCompilerHost(OPTIONS, true);
  const read = host.getSourceFile;
  host.getSourceFile = (file, options) => {
    const text = replaced.get(file);
    if (text !== undefined) return ts.createSourceFile(file, text, options, true);
    if (!parsed.has(file)) parsed.set(file, read(file, options));
    return parsed.get(file);
  };
  return ts.createProgram(roots, OPTIONS, host);
}

/** @param {ts.Program} program @param {string} folder */
const filesIn = (program, folder) => program.getSourceFiles().filter((it) => it.fileName.startsWith(folder));

/** Pairs the exports, and the classes that users can reach but not import.
 * @param {ts.Program} program @param {Declarations} old @param {string} current */
function pairUp(program, old, current) {
  const [/** @type {Pair[]} */ pairs, /** @type {string[]} */ lost] = [[], []];
  const entries = entryPoints(current);
  for (const [entry, oldFile] of entryPoints(old.folder)) {
    const file = entries.get(entry) ?? "";
    const exported = exportsOf(program, file);
    for (const [name, alias] of exportsOf(program, oldFile)) {
      const target = alias.flags & ts.SymbolFlags.Alias ? old.checker.getAliasedSymbol(alias) : alias;
      const [label, symbol] = [`${entry} ${name}`, old.definition(alias)];
      if (!exported.has(name)) lost.push(`${label}: is no longer exported`);
      else if (old.has(symbol))
        pairs.push({ label, symbol, file, name, isValue: (target.flags & ts.SymbolFlags.Value) !== 0 });
    }
  }
  for (const { symbol } of pairs) if (symbol.flags & ts.SymbolFlags.Value) old.markUse(symbol, "out");
  for (const { symbol } of pairs.filter((it) => !old.uses.has(it.symbol))) {
    old.markUse(symbol, "in");
    old.markUse(symbol, "out");
  }
  for (const symbol of old.uses.keys()) {
    if (!(symbol.flags & ts.SymbolFlags.Class) || pairs.some((it) => it.symbol === symbol)) continue;
    const { name, declarations = [] } = symbol;
    const path = declarations[0].getSourceFile().fileName.slice(old.folder.length);
    const packageName = path.split("/")[0];
    const files = [current + path, ...filesIn(program, `${current}${packageName}/`).map((it) => it.fileName)];
    const file = files.find((it) => exportsOf(program, it).has(name));
    if (file) pairs.push({ label: `${packageName} ${name}`, symbol, file, name, isValue: false });
  }
  return { pairs, lost };
}

/** A released file without private members, with references to the current names, and with `$N = [released, current]` for its pairs.
 * @param {ts.SourceFile} source @param {Declarations} old @param {Pair[]} pairs */
function rewrite(source, old, pairs) {
  const files = [...new Set(pairs.map((it) => it.file))];
  const currentName = (/** @type {Pair} */ pair) => `$file${files.indexOf(pair.file)}.${pair.name}`;
  let [text, copied] = ["", 0];
  const replace = (/** @type {ts.Node} */ first, /** @type {ts.Node} */ last, /** @type {string} */ replacement) => {
    text += source.text.slice(copied, first.getStart()) + replacement;
    copied = last.end;
  };
  (function visit(/** @type {ts.Node} */ node) {
    if (isPrivate(node)) return replace(node, node, "");
    const [name, symbol] = [referenceName(node), old.referenced(node)];
    const isQuery = ts.isTypeQueryNode(node) || (ts.isImportTypeNode(node) && node.isTypeOf);
    const needsValue = isQuery || (ts.isHeritageClause(node.parent ?? node) && ts.isClassLike(node.parent.parent));
    const isImportable = (/** @type {Pair} */ it) =>
      it.isValue || !needsValue || it.symbol.flags & ts.SymbolFlags.Class;
    const pair = symbol && pairs.find((it) => it.symbol === symbol && isImportable(it));
    if (name && pair) replace(node, name, (isQuery ? "typeof " : "") + currentName(pair));
    ts.forEachChild(node, (child) => void (child.end > copied && visit(child)));
  })(source);

  const lines = [text + source.text.slice(copied)];
  lines.push(...files.map((file, at) => `import * as $file${at} from "${file.replace(/\.d\.ts$/, ".js")}";`));
  pairs.forEach((pair, at) => {
    const declaration = /** @type {ts.InterfaceDeclaration} */ (pair.symbol.declarations?.[0]);
    if (declaration.getSourceFile() !== source) return;
    const [own, other] = [declaration.name.text, currentName(pair)];
    if (pair.isValue) lines.push(`type $value${at} = [typeof ${own}, typeof ${other}];`);
    const names = declaration.typeParameters?.map((_, position) => `T${position}`);
    const generic = names ? `<${names}>` : "";
    if (pair.symbol.flags & ts.SymbolFlags.Type)
      lines.push(`type $type${at}${generic} = [${own}${generic}, ${other}${generic}];`);
  });
  return lines.join("\n");
}

/** @param {string} releasedFolder @param {string} currentFolder @returns {string[]} */
export function breaks(releasedFolder, currentFolder) {
  const [released, current] = [releasedFolder, currentFolder].map((folder) => `${resolve(folder)}/`);
  const roots = [...entryPoints(released).values(), ...entryPoints(current).values()];
  const first = compile(roots);
  // A name that cannot be resolved has the type `any`, which fits everything.
  const errors = [...first.getOptionsDiagnostics()];
  for (const source of [released, current].flatMap((it) => filesIn(first, it)))
    errors.push(...first.getSemanticDiagnostics(source));
  if (errors.length > 0) throw new Error(ts.formatDiagnostics(errors, ts.createCompilerHost(OPTIONS)));

  const old = new Declarations(first, released);
  const { pairs, lost } = pairUp(first, old, current);
  const second = compile(roots, new Map(filesIn(first, released).map((it) => [it.fileName, rewrite(it, old, pairs)])));
  const checker = second.getTypeChecker();
  const comparison = new Comparison(checker);
  const found = new Set(lost);
  for (const probe of filesIn(second, released).flatMap((it) => it.statements.filter(ts.isTypeAliasDeclaration))) {
    const [, kind, at] = /^\$(value|type)(\d+)$/.exec(probe.name.text) ?? [];
    if (!kind || !ts.isTupleTypeNode(probe.type)) continue;
    const { label, symbol } = pairs[Number(at)];
    const [before, after] = probe.type.elements.map((it) => checker.getTypeFromTypeNode(it));
    if (after.flags & ts.TypeFlags.Any && !(before.flags & ts.TypeFlags.Any))
      found.add(`${label}: is no longer such a ${kind}`);
    for (const use of old.uses.get(symbol) ?? []) {
      for (const line of comparison.breaks(before, after, use, label)) found.add(line);
    }
  }
  return [...found].sort();
}

if (import.meta.main) {
  for (const line of breaks(process.argv[2], process.argv[3])) console.log(line);
}
