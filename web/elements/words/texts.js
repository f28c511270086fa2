// The texts in the page's language.

import english from "../tertulia-client/texts/en.json" with { type: "json" };
import { wordsOf } from "../tertulia-client/texts/index.js";

/** @typedef {import("../options.js").Options} Options */

/** @type {Pick<Options, "markup" | "messageTypes" | "partTypes" | "personMark">} */
export const contentRules = {};
/** The texts in the form that `tertulia-client/views` takes, with the formats of times and sizes. */
export let words = wordsOf(english, { language: "en", content: contentRules });
/** Replaced when the language changes, so do not copy a text into a module's constant. */
export let t = words.texts;
/** @type {string | undefined} formats times and numbers; the browser's if undefined */
export let currentLocale;
/** The language that `t` is in. */
export let textLanguage = "en";

/** @type {typeof words.fill} fills in a text in ICU MessageFormat */
export const format = (text, values) => words.fill(text, values);

/**
 * Falls back to English if the language is not built in, or cannot be loaded.
 * @param {string} locale
 * @param {import("../options.js").Translation} [given]
 */
export async function setLanguage(locale, given) {
  const spanish = /^es\b/.test(locale) && (await import("./spanish.js").catch(console.warn));
  currentLocale = locale;
  textLanguage = spanish || given ? locale : "en";
  const options = { locale, language: textLanguage, translation: given, content: contentRules };
  words = wordsOf(spanish ? spanish.SPANISH : english, options);
  t = words.texts;
}
