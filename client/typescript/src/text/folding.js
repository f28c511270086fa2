// Folds text as the server's search does (`crates/wire/src/words.rs`). Both pass `client/vectors/folding.json`.
// SQLite stores the result: see `sqlite/refold.js` before changing it.

import { isUnspaced, isWord } from "./characters.js";

const INVISIBLE = /[\p{Default_Ignorable_Code_Point}\u0640]/gu;
/** Accents, and the vowels of Hebrew and Arabic. In other scripts marks make another word. */
const OPTIONAL_MARKS =
  /(?=[\u0300-\u036f]|[\u0591-\u06ff]|[\u1ab0-\u1aff]|[\u1dc0-\u1dff]|[\u20d0-\u20ff]|[\ufe20-\ufe2f])\p{M}/gu;

/** Characters that people type in each other's place, and that Unicode neither decomposes nor folds. */
const COMMON_FORMS = new Map(
  Object.entries({
    ae: "æ",
    d: "đð",
    h: "ħ",
    l: "ł",
    o: "ø",
    oe: "œ",
    t: "ŧ",
    th: "þ",
    σ: "ς",
    "\u0627": "\u0671",
    "\u0647": "\u0629\u06c1\u06d5",
    "\u06a9": "\u0643",
    "\u06cc": "\u0649\u064a",
    "-": "\u2010\u2012\u2013",
    '"': "“”„\u05f4",
    "'": "‘’\u02bb\u02bc\u05f3",
  }).flatMap(([form, variants]) => Array.from(variants, (variant) => [variant, form])),
);
const VARIANT = new RegExp(`[${[...COMMON_FORMS.keys()].join("")}]`, "g");
const DIGIT = /\p{Nd}/u;

/** Unicode encodes decimal digits only in runs from 0 to 9. */
function asciiDigit(/** @type {string} */ digit) {
  const code = digit.codePointAt(0) ?? 0;
  let before = 0;
  while (DIGIT.test(String.fromCodePoint(code - before - 1))) before += 1;
  return String(before % 10);
}

/** Removes case, accents, invisible characters and variant forms. */
export function fold(/** @type {string} */ text) {
  if (!/[^ -~]/.test(text)) return text.toLowerCase();
  const bare = text.replace(/´/g, "'").normalize("NFKD").replace(INVISIBLE, "").replace(OPTIONAL_MARKS, "");
  // JavaScript has no case folding. Converting to upper case and back turns `ß` into `ss` and `ı` into `i`.
  return bare
    .toLowerCase()
    .toUpperCase()
    .toLowerCase()
    .replace(VARIANT, (variant) => COMMON_FORMS.get(variant) ?? variant)
    .replace(/\p{Nd}/gu, asciiDigit)
    .normalize("NFC");
}

/** Folded and decomposed, so that a Korean syllable matches while it is being typed. */
export const searchKey = (/** @type {string} */ text) => fold(text).normalize("NFD");

/**
 * Whether `typed` occurs in `name` where a word can begin. Both are search keys.
 * @param {string} name
 * @param {string} typed
 */
export function beginsWord(name, typed) {
  let [at, before] = [0, ""];
  for (const character of name) {
    if ((!isWord(before) || isUnspaced(before) || isUnspaced(character)) && name.startsWith(typed, at)) return true;
    [at, before] = [at + character.length, character];
  }
  return false;
}

/**
 * Whether each typed word begins a word of the name. Case, accents and punctuation are ignored.
 * @param {string} name
 * @param {string} typed
 */
export function matches(name, typed) {
  const spaced = Array.from(searchKey(typed), (character) => (isWord(character) ? character : " "));
  const words = spaced.join("").split(" ").filter(Boolean);
  if (words.length === 0) return name.includes(typed.trim());
  const key = searchKey(name);
  return words.every((word) => beginsWord(key, word));
}
