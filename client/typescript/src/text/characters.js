// Classes of characters, and characters as people see them.
//
// Hermes has no `Intl.Segmenter`, and older versions lack `\p{…}`. React Native's Babel preset expands that in regular
// expression literals, so in this folder it must never be passed to `new RegExp`.

/* eslint-disable no-misleading-character-class -- marks and joiners are matched on their own */

/** Letters and digits, with accents, the marks of Indic scripts, and the Persian non-joiner. */
const WORD = /[\p{Alphabetic}\p{N}\u0300-\u036f\u0900-\u0963\u0970-\u0dff\u200c]/u;
/** Thai, Lao, Burmese, Khmer, Japanese and Chinese, and Korean, which attaches particles to words. */
const UNSPACED =
  /[\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3005\u3041-\u9fff\uac00-\ud7af\uf900-\ufaff\uff66-\uff9f\u{20000}-\u{3ffff}]/u;
/** Unicode's extended grapheme cluster, without the rule for prepended marks. */
const GRAPHEME =
  /\r\n|(?:\p{Regional_Indicator}{2}|[^])(?:[\u094d\u09cd\u0acd\u0b4d\u0c4d\u0d4d]\u200d?[\u0915-\u0d3a]|\u200d\p{Extended_Pictographic}|[\p{M}\p{Emoji_Modifier}\u0e33\u0eb3\u1160-\u11ff\u200c\u200d\uff9e\uff9f\u{e0020}-\u{e007f}])*/gu;
const EMOJI = /^(?:\p{Emoji_Presentation}|\p{Emoji}[\ufe0f\p{Emoji_Modifier}])/u;
const LONE_EMOJI_MAX = 3;

// Each of these takes one code point. An empty string is the start or the end of the text.

export const isSpace = (character = "") => character.trim() === "";

/** Whether the character is from a script that does not separate words with spaces. */
export const isUnspaced = (character = "") => character > "\u0dff" && UNSPACED.test(character);

export const isWord = (character = "") => WORD.test(character) || isUnspaced(character);

/** Whether the character is part of a word that ends only at a space or at punctuation. */
export const isSpacedWord = (character = "") => WORD.test(character) && !isUnspaced(character);

export const isOneOf = (/** @type {string} */ set, character = "") => character !== "" && set.includes(character);

/** Removes bidirectional overrides, embeddings and isolates. */
export const withoutControls = (/** @type {string} */ text) => text.replace(/[\u202a-\u202e\u2066-\u2069]/g, "");

/**
 * The first `characters` characters as people see them: a flag, or the emoji of a family, is one. Adds no ellipsis.
 * @param {string} text
 * @param {number} characters
 */
export function truncate(text, characters) {
  if (text.length <= characters) return text;
  let count = 0;
  for (const { index } of text.matchAll(GRAPHEME)) if (++count > characters) return text.slice(0, index);
  return text;
}

/** Whether a text is one to three emoji and nothing else. */
export function isLoneEmoji(/** @type {string} */ text) {
  const characters = (text.length <= 100 && text.replace(/\s/g, "").match(GRAPHEME)) || [];
  return characters.length > 0 && characters.length <= LONE_EMOJI_MAX && characters.every((it) => EMOJI.test(it));
}
