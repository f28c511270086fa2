// Checks of the values in a notification's data.

/** @typedef {(value: any) => boolean} Check */
/** @typedef {Record<string, Check>} Shape */

export const isText = (/** @type {unknown} */ it) => typeof it === "string";
export const isId = (/** @type {unknown} */ it) => isText(it) && /^[0-9A-Z]{26}$/.test(it);
/** Up to the largest time that a `Date` takes. */
export const isCount = (/** @type {any} */ it) => Number.isInteger(it) && it >= 0 && it <= 8.64e15;
export const isNumber = (/** @type {unknown} */ it) => Number.isFinite(it);
export const isFlag = (/** @type {unknown} */ it) => typeof it === "boolean";
export const optional = (/** @type {Check} */ is) => (/** @type {unknown} */ it) => it === undefined || is(it);
export const nullable = (/** @type {Check} */ is) => (/** @type {unknown} */ it) => it === null || is(it);
export const listOf = (/** @type {Check} */ is) => (/** @type {unknown} */ it) => Array.isArray(it) && it.every(is);
export const shaped = (/** @type {Shape} */ shape) => (/** @type {any} */ it) =>
  typeof it === "object" && it !== null && Object.entries(shape).every(([name, is]) => is(it[name]));
