/** Removes case, accents, invisible characters and variant forms. */
export function fold(text: string): string;
/**
 * Whether `typed` occurs in `name` where a word can begin. Both are search keys.
 * @param {string} name
 * @param {string} typed
 */
export function beginsWord(name: string, typed: string): boolean;
/**
 * Whether each typed word begins a word of the name. Case, accents and punctuation are ignored.
 * @param {string} name
 * @param {string} typed
 */
export function matches(name: string, typed: string): boolean;
export function searchKey(text: string): string;
