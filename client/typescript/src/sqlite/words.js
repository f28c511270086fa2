// Words as a search compares them: without case and accents. Pure. It uses ranges, because older Hermes lacks `\p{…}`.
// Stored rows hold the result, so a change here is a change of the format.

/** Accents, Hebrew and Arabic vowels, the soft hyphen and joiners. */
const MARKS = "\\u0300-\\u036f\\u0591-\\u05bd\\u05bf-\\u05c7\\u064b-\\u065f\\u0670\\u0640\\u00ad\\u200c-\\u200d";
/** Scripts without spaces (Thai, Lao, Burmese, Khmer, Japanese, Chinese) and symbols: each character is a word. */
const SINGLE =
  "\\u0e00-\\u0eff\\u1000-\\u109f\\u1780-\\u17ff\\u2600-\\u2bff\\u3005\\u3041-\\u30ff\\u3400-\\u9fff\\uf900-\\ufaff\\uff66-\\uff9d";
/** Controls, spaces, punctuation, surrogates and variation selectors. */
const BETWEEN =
  "\\x00-/:-@\\[-`{-\\xac\\xae-\\xbf\\xd7\\xf7\\u0589\\u05be\\u060c\\u061b\\u061c\\u061f\\u06d4\\u0964\\u0965\\u1361-\\u1368" +
  "\\u2000-\\u200b\\u200e-\\u206f\\u20a0-\\u20ff\\u2190-\\u25ff\\u3000-\\u303f\\ud800-\\udfff\\ufe00-\\ufe6f\\ufeff-\\uff0f\\uff1a-\\uff20\\uff5b-\\uff65";
const VOICED = "[\\u3099-\\u309a\\uff9e-\\uff9f]?";
const WORD = new RegExp(
  // eslint-disable-next-line no-misleading-character-class -- marks are matched on their own
  `[\\ud800-\\udbff][\\udc00-\\udfff]|[${SINGLE}]${VOICED}|(?![${MARKS}])[^${BETWEEN}${SINGLE}]+`,
  "g",
);
const MARK = new RegExp(`[${MARKS}]`, "g");
/** @type {Record<string, string>} letters that Unicode does not decompose */
const PLAIN = { ß: "ss", æ: "ae", œ: "oe", ø: "o", ł: "l", đ: "d", ı: "i", ς: "σ" };

const QUERY_LENGTH_MAX = 1_000;
const TERMS_MAX = 16;
/** In characters. An excerpt is cut between words. */
const EXCERPT_BEFORE = 24;
const EXCERPT_AFTER = 100;

/** A message's text and the names of its files. */
export function searchedText(/** @type {import("../protocol.js").Event} */ event) {
  if (event.kind !== "message" || event.ciphertext !== undefined) return "";
  return [event.content, ...(event.attachments ?? []).map(({ name }) => name)].filter(Boolean).join(" ");
}

/** Each word follows a space, so a substring that begins with a space matches the beginning of a word. */
export function wordsOf(/** @type {string} */ text) {
  const words = ["", ...(text.match(WORD) ?? [])].join(" ");
  if (/^[ -~]*$/.test(words)) return words.toLowerCase();
  const unmarked = words.normalize("NFKD").toLowerCase().replace(MARK, "");
  return unmarked.replace(/[ßæœøłđıς]/g, (letter) => PLAIN[letter]);
}

/** What a message's words must contain. A term such as `e-mail` or `東京` is several adjacent words. */
export function termsOf(/** @type {string} */ text) {
  const terms = text.slice(0, QUERY_LENGTH_MAX).split(/\s+/).map(wordsOf);
  return [...new Set(terms.filter((term) => term.trim()))].slice(0, TERMS_MAX);
}

/** The text around the first match, in parts. */
export function excerptOf(/** @type {string} */ text, /** @type {string[]} */ terms) {
  let folded = "";
  const words = Array.from(text.matchAll(WORD), ({ 0: word, index }) => {
    const at = folded.length;
    folded += wordsOf(word);
    return { at, start: index, end: index + word.length };
  });
  let matchEnd = 0;
  const isFound = words.map(({ at }) => {
    for (const term of terms) if (folded.startsWith(term, at)) matchEnd = Math.max(matchEnd, at + term.length);
    return at < matchEnd;
  });
  const matchStart = words[isFound.indexOf(true)]?.start ?? 0;
  const first = words.findIndex(({ start }) => start >= matchStart - EXCERPT_BEFORE);
  const shown = words.slice(first).filter(({ start }) => start < matchStart + EXCERPT_AFTER);
  /** @type {{ text: string, found: boolean }[]} */
  const parts = [];
  const append = (/** @type {string} */ more, found = false) => {
    if (parts[parts.length - 1]?.found === found) parts[parts.length - 1].text += more;
    else if (more) parts.push({ text: more, found });
  };
  let position = first > 0 ? words[first].start : 0;
  if (first > 0) append("…");
  shown.forEach(({ start, end }, index) => {
    append(text.slice(position, start));
    append(text.slice(start, end), isFound[first + index]);
    position = end;
  });
  append(first + shown.length < words.length ? "…" : text.slice(position));
  return parts;
}
