import { createContext, useContext } from "react";

import { english, optional, type Texts } from "./english";
import { formatsOf } from "./formats";
import { spanish } from "./spanish";

export function wordsOf(locale: string, replaced?: Partial<Texts>) {
  const texts = { ...optional, ...(/^es($|[-_])/i.test(locale) ? spanish : english), ...replaced };
  return { ...texts, format: formatsOf(locale, texts) };
}

export type Words = ReturnType<typeof wordsOf>;

export const WordsContext = createContext<Words | null>(null);

/** The texts, and `format` for times and sizes. */
export function useTexts(): Words {
  const words = useContext(WordsContext);
  if (!words) throw new Error("Tertulia's screens must be inside <ScreensProvider> or <Messenger>");
  return words;
}
