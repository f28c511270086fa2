// Compares a released type with the current one. The compiler decides whether they are assignable. This file locates the difference,
// and finds what assignability permits although it breaks callers: a lost optional field, parameter or literal.

import { opposite, ts } from "./exports.mjs";

/** @typedef {import("./exports.mjs").Use} Use */

/** Ends the descent into generic types that expand for ever. */
const DEPTH_MAX = 10;

/** @param {ts.Symbol} symbol */
const isOptional = (symbol) => (symbol.flags & ts.SymbolFlags.Optional) !== 0;
/** @param {ts.Type} type */
const alternatives = (type) => (type.isUnion() ? type.types : [type]);
/** @param {ts.Type} type */
const objects = (type) =>
  alternatives(type).filter((it) => it.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection));
/** @param {ts.Type} type */
const signatures = (type) => [...type.getCallSignatures(), ...type.getConstructSignatures()];
/** @param {ts.Signature} signature */
const parameters = (signature) =>
  signature.parameters.map((it) => /** @type {ts.ParameterDeclaration} */ (it.valueDeclaration));
/** @param {ts.Signature} signature */
const requiredCount = (signature) =>
  parameters(signature).filter((it) => !it?.questionToken && !it?.dotDotDotToken).length;

export class Comparison {
  /** The released types that are being compared. @type {ts.Type[]} */
  #stack = [];
  /** The type parameters of two generic functions are unrelated, so only the functions as a whole can be assigned. */
  #genericDepth = 0;

  /** @param {ts.TypeChecker} checker */
  constructor(checker) {
    this.checker = checker;
  }

  /** @param {ts.Type} old @param {ts.Type} now @param {Use} use @param {string} path @returns {string[]} */
  breaks(old, now, use, path) {
    if (old === now || this.#stack.includes(old) || this.#stack.length > DEPTH_MAX) return [];
    this.#stack.push(old);
    const found = this.#inAlternatives(old, now, use, path);
    this.#stack.pop();
    const isClass = old.symbol?.flags & ts.SymbolFlags.Class && old.getConstructSignatures().length > 0;
    if (found.length > 0 || isClass || this.#genericDepth > 0 || this.#fits(old, now, use)) return found;
    const [before, after] = [old, now].map((it) => this.#text(it));
    return [
      use === "in" ? `${path}: took ${before}, now takes ${after}` : `${path}: gave ${before}, now gives ${after}`,
    ];
  }

  /** @param {ts.Type} old @param {ts.Type} now @param {Use} use */
  #fits(old, now, use) {
    return use === "in" ? this.checker.isTypeAssignableTo(old, now) : this.checker.isTypeAssignableTo(now, old);
  }

  /** @param {ts.Type} type */
  #text(type) {
    const flags = ts.TypeFormatFlags.InTypeAlias | ts.TypeFormatFlags.UseAliasDefinedOutsideCurrentScope;
    return this.checker.typeToString(type, undefined, flags).replace(/import\("[^"]*"[^)]*\)\./g, "");
  }

  /** @param {ts.Type} old @param {ts.Type} now @param {Use} use @param {string} path */
  #inAlternatives(old, now, use, path) {
    const lost = alternatives(old).filter((it) => it.isLiteral() && !this.checker.isTypeAssignableTo(it, now));
    const found = lost.map((it) => `${path}: the value ${this.#text(it)} is gone`);
    for (const object of objects(old)) {
      const candidates = objects(now).map((it) => this.#inObject(object, it, use, path));
      found.push(...(candidates.sort((a, b) => a.length - b.length)[0] ?? []));
    }
    return found;
  }

  /** @param {ts.Type} old @param {ts.Type} now @param {Use} use @param {string} path @returns {string[]} */
  #inObject(old, now, use, path) {
    if (old === now) return [];
    const { checker } = this;
    const [before, after] = /** @type {ts.TypeReference[]} */ ([old, now]);
    const areArrays = checker.isArrayType(old) && checker.isArrayType(now);
    if (areArrays || (before.objectFlags & ts.ObjectFlags.Reference && before.target === after.target)) {
      const types = checker.getTypeArguments(after);
      const count = before.target.typeParameters?.length;
      // The variance of the arguments is unknown here, so the compiler alone decides whether they fit.
      const compare = () =>
        checker
          .getTypeArguments(before)
          .slice(0, count)
          .flatMap((type, at) => this.breaks(type, types[at], use, `${path}[]`));
      return areArrays || old.symbol?.name === "Promise" ? compare() : this.#withoutAssignability(compare);
    }
    const found = this.#inSignatures(old, now, use, path);
    const current = new Map(checker.getPropertiesOfType(now).map((it) => [it.escapedName, it]));
    for (const property of checker.getPropertiesOfType(old)) {
      const [other, where] = [current.get(property.escapedName), `${path}.${property.name}`];
      current.delete(property.escapedName);
      if (property.flags & ts.SymbolFlags.Prototype) continue;
      if (!other) found.push(`${where}: is gone`);
      else found.push(...this.breaks(checker.getTypeOfSymbol(property), checker.getTypeOfSymbol(other), use, where));
    }
    const required = use === "in" ? [...current.values()].filter((it) => !isOptional(it)) : [];
    return [...found, ...required.map((it) => `${path}.${it.name}: is new and required`)];
  }

  /** @param {() => string[]} compare */
  #withoutAssignability(compare) {
    this.#genericDepth += 1;
    const found = compare();
    this.#genericDepth -= 1;
    return found;
  }

  /** @param {ts.Type} old @param {ts.Type} now @param {Use} use @param {string} path */
  #inSignatures(old, now, use, path) {
    return signatures(old).flatMap((signature) => {
      const candidates = signatures(now).map((other) => {
        const compare = () => this.#inSignature(signature, other, use, path);
        return signature.typeParameters || other.typeParameters ? this.#withoutAssignability(compare) : compare();
      });
      return candidates.sort((a, b) => a.length - b.length)[0] ?? [`${path}: can no longer be called`];
    });
  }

  /** @param {ts.Signature} old @param {ts.Signature} now @param {Use} use @param {string} path */
  #inSignature(old, now, use, path) {
    const found = old.parameters.flatMap((parameter, at) => {
      const where = `${path}(${parameter.name})`;
      if (at >= now.parameters.length) return parameters(now).at(-1)?.dotDotDotToken ? [] : [`${where}: is gone`];
      return this.breaks(old.getTypeParameterAtPosition(at), now.getTypeParameterAtPosition(at), opposite(use), where);
    });
    if (use === "out" && requiredCount(now) > requiredCount(old)) found.push(`${path}: needs more arguments`);
    const result = old.getReturnType();
    const isConstructor =
      result.symbol?.flags & ts.SymbolFlags.Class && old.declaration?.kind === ts.SyntaxKind.Constructor;
    const isIgnored = (use === "out" ? result : now.getReturnType()).flags & ts.TypeFlags.Void;
    return isConstructor || isIgnored
      ? found
      : [...found, ...this.breaks(result, now.getReturnType(), use, `${path}()`)];
  }
}
