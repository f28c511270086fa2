import english from "tertulia-client/texts/en.json";
import spanish from "tertulia-client/texts/es.json";
import { encryptionErrorOf } from "tertulia-client/views";
import { errorText, useTexts } from "tertulia-react-native/screens";

// The copy puts the keys into the declarations, so that apps need no `resolveJsonModule`.
const [en, es] = [{ ...english.encryption }, spanish.encryption];

type KitTexts = ReturnType<typeof useTexts>;

interface Words {
  text: (key: keyof typeof en, values?: Record<string, string | number>) => string;
  explain: (error: unknown) => string;
  date: (ms: number) => string;
  kit: KitTexts;
}

/** English or Spanish, under the section `encryption` of the app's translation. */
export function wordsOf(kit: KitTexts): Words {
  const texts = { ...(/^es($|-)/.test(kit.locale) ? (es satisfies typeof en) : en), ...kit.encryption };
  const text: Words["text"] = (key, values = {}) =>
    texts[key].replace(/\{(\w+)\}/g, (placeholder, name) => String(values[name] ?? placeholder));
  const explain = (error: unknown) => {
    const key = encryptionErrorOf(error);
    return key ? text(key) : errorText(kit, error);
  };
  const date = (ms: number) => new Date(ms).toLocaleDateString(kit.locale, { dateStyle: "medium" });
  return { text, explain, date, kit };
}

export const useWords = () => wordsOf(useTexts());
