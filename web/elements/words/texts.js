// The texts in the page's language: the React Native kit's JSON files, and under `web` what only the elements need.

import { TEXT_VALUES, formatsOf } from "../tertulia-client/views/index.js";
import phone from "../texts/phone/en.json" with { type: "json" };
import encryption from "../texts/encryption/en.json" with { type: "json" };
import web from "../texts/web/en.json" with { type: "json" };
import { parse } from "../vendor/messageformat.js";

/** @typedef {import("../options.js").Options} Options */
/** @typedef {import("../options.js").Translation} Translation */
/** @typedef {import("../tertulia-client/views/index.js").Sentences} Sentences */
/** @typedef {import("@messageformat/parser").Token} Token */

const ENGLISH = { ...phone, encryption, web };

/** Replaced when the language changes, so do not copy a text into a module's constant. */
export let t = ENGLISH;
/** @type {string | undefined} formats times and numbers; the browser's if undefined */
export let currentLocale;
/** The language that `t` is in. */
export let textLanguage = "en";
/** @type {Pick<Options, "markup" | "messageTypes">} */
export const contentRules = {};

/** @type {Map<string, Token[]>} */
const parsed = new Map();
/** @type {Map<string, string>} an app's text → the built-in text that it replaces */
const replaced = new Map();

/** The same texts as `tertulia-client/views` takes them, with the formats of times and sizes. */
export let words = wordsOf();

function wordsOf() {
  const sentences = Object.entries(TEXT_VALUES).map(([key, valuesOf]) => [
    key,
    (/** @type {unknown[]} */ ...values) => format(Reflect.get(t, key), Reflect.apply(valuesOf, null, values)),
  ]);
  const texts = /** @type {Omit<typeof t, keyof Sentences> & Sentences} */ ({ ...t, ...Object.fromEntries(sentences) });
  const { createdWith, errors, keyMissing, sanctionedHere } = t.web;
  return /** @type {import("../tertulia-client/views/index.js").Words} */ ({
    ...{ ...texts, keyMissing, noKeys: keyMissing, sanctionedHere },
    errors: { ...t.errors, ...errors, wrong_recovery_key: t.encryption.wrong_recovery_key },
    createdWith: (created, names, isOnlyMe) => format(createdWith, { created, names, onlyMe: String(isOnlyMe) }),
    format: formatsOf(currentLocale, texts),
    content: contentRules,
  });
}

/**
 * Falls back to English if the language is not built in, or cannot be loaded.
 * @param {string} locale
 * @param {Translation} [translation]
 */
export async function setLanguage(locale, translation) {
  const spanish = /^es\b/.test(locale) && (await import("./spanish.js").catch(console.warn));
  replaced.clear();
  t = translated(spanish ? spanish.SPANISH : ENGLISH, translation);
  currentLocale = locale;
  textLanguage = spanish || translation ? locale : "en";
  words = wordsOf();
}

/**
 * @template {Translation} Texts
 * @param {Texts} base
 * @param {Translation | null} [translation]
 */
function translated(base, translation) {
  const entries = Object.entries(base).map(
    /** @returns {[string, unknown]} */ ([key, text]) => {
      const given = translation?.[key];
      if (typeof text !== "string") return [key, typeof given === "object" ? translated(text ?? {}, given) : text];
      if (typeof given !== "string" || (given === "" && text.includes("{"))) return [key, text];
      replaced.set(given, text);
      return [key, given];
    },
  );
  return /** @type {Texts} */ (Object.fromEntries(entries));
}

/**
 * Fills in a text in ICU MessageFormat. An app's invalid text is reported, and the built-in one is used.
 * @param {string} text
 * @param {Record<string, string | number>} values
 */
export function format(text, values) {
  for (const candidate of new Set([text, replaced.get(text) ?? text])) {
    try {
      const tokens = parsed.get(candidate) ?? parse(candidate);
      parsed.set(candidate, tokens);
      return evaluate(tokens, values);
    } catch (error) {
      console.warn(`tertulia: "${candidate}" in \`texts\` is invalid: ${error}`);
    }
  }
  return text;
}

/**
 * @param {Token[]} tokens
 * @param {Record<string, string | number>} values
 * @param {number} count of the enclosing plural, for `#`
 * @returns {string}
 */
function evaluate(tokens, values, count = 0) {
  const parts = tokens.map((token) => {
    if (token.type === "content") return token.value;
    if (token.type === "octothorpe") return count.toLocaleString(currentLocale);
    const value = values[token.arg];
    if (value === undefined) throw new Error(`there is no value "${token.arg}"`);
    if (token.type === "argument") return value;
    if (token.type === "function") return value.toLocaleString(currentLocale);
    const number = token.type === "select" ? count : Number(value) - (token.pluralOffset ?? 0);
    const type = token.type === "plural" ? "cardinal" : "ordinal";
    const keys =
      token.type === "select" ? [value] : [`=${value}`, new Intl.PluralRules(textLanguage, { type }).select(number)];
    const [chosen] = [...keys, "other"].flatMap((key) => token.cases.filter((it) => it.key === key));
    if (!chosen) throw new Error(`"${token.arg}" has no case "other"`);
    return evaluate(chosen.tokens, values, number);
  });
  return parts.join("");
}
