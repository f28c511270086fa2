// The screens' texts. Each language is a JSON file of the client's; a text with arguments is in ICU MessageFormat.

import { IntlMessageFormat, type Formatters } from "intl-messageformat";
import * as cardinals from "make-plural/cardinals";
import type { ErrorCode, ReportReason } from "tertulia-client";
import en from "tertulia-client/texts/en.json";
import es from "tertulia-client/texts/es.json";
import { TEXT_VALUES, checkTranslation, isUntranslated } from "tertulia-client/views";

import { onlyTranslated } from "../../provider/texts";

/** A language file without the sections that belong to other packages. */
function ownOf<File extends { web: object; encryption: object }>(file: File) {
  const own = Object.entries(file).filter(([key]) => key !== "web" && key !== "encryption");
  return Object.fromEntries(own) as Omit<File, "web" | "encryption">;
}

// The copy puts the keys into the declarations, so that apps need no `resolveJsonModule`.
const SOURCE = { ...ownOf(en) } satisfies { errors: Record<ErrorCode, string>; reasons: Record<ReportReason, string> };

type Source = typeof SOURCE;
type Values = typeof TEXT_VALUES;
/** All texts, those with arguments as functions. */
export type Texts = {
  [Key in keyof Source]: Key extends keyof Values ? (...values: Parameters<Values[Key]>) => string : Source[Key];
};

/** Any of the texts, as in the JSON files. One with arguments can also be a function. */
export type Translation = {
  [Key in keyof Texts]?: Key extends keyof Values ? Texts[Key] | string : Partial<Texts[Key]>;
} & {
  /** The texts of `tertulia-react-native-encryption`. */
  encryption?: Record<string, string>;
};

/** The keys of the texts that take no arguments. */
export type Label = { [Key in keyof Texts]: Texts[Key] extends string ? Key : never }[keyof Texts];

/** Hermes has no `Intl.PluralRules`. */
function formattersOf(locale: string): Formatters {
  const rules: Partial<Record<string, (count: number) => string>> = cardinals;
  const select = rules[locale.replace("-", "_")] ?? rules[locale.split("-")[0]] ?? cardinals.en;
  let numbers: Intl.NumberFormat | undefined;
  return {
    getNumberFormat: () => (numbers ??= new Intl.NumberFormat(locale)),
    getDateTimeFormat: (_, options) => new Intl.DateTimeFormat(locale, options),
    getPluralRules: () => ({ select }) as Intl.PluralRules,
  };
}

type Sentence = (...values: unknown[]) => string;

/** A message that does not parse, or names an unknown value, is reported and replaced by `fallback`. */
function compile(key: keyof Values, message: string, locale: string, fallback?: Sentence): Sentence {
  const valuesOf = TEXT_VALUES[key] as (...values: unknown[]) => Record<string, string | number>;
  let format: IntlMessageFormat | undefined;
  return (...values) => {
    try {
      format ??= new IntlMessageFormat(message, locale, {}, { formatters: formattersOf(locale), ignoreTag: true });
      return String(format.format(valuesOf(...values)));
    } catch (error) {
      console.warn(`the text "${key}" is invalid: ${String(error)}`);
      return fallback?.(...values) ?? message;
    }
  };
}

/** `base` with the texts of the translation, which is in the language of `locale`. */
export function translated<Base extends Partial<Texts>>(base: Base, translation: Translation, locale: string) {
  const all: Record<string, unknown> = { ...base };
  checkTranslation(translation, Object.keys(en));
  for (const [key, text] of Object.entries(translation)) {
    if (isUntranslated(text)) continue;
    if (typeof text === "object") all[key] = { ...(all[key] as object), ...onlyTranslated(text) };
    else if (typeof text === "string" && key in TEXT_VALUES)
      all[key] = compile(key as keyof Values, text, locale, all[key] as Sentence);
    else all[key] = text;
  }
  return all as Texts;
}

export const BUILT_IN = { en: translated({}, SOURCE, "en"), es: translated({}, ownOf(es) satisfies Source, "es") };

export const english: Texts = BUILT_IN.en;
export const spanish: Texts = BUILT_IN.es;
