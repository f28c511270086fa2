/**
 * A copy of `next` that uses every equal part of `before`. Items of arrays are matched by `key`, `id` or `userId`.
 * @param {any} before
 * @param {any} next
 * @returns {any}
 */
export function share(before: any, next: any): any;
