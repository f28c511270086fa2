//! Normalises text for search: splits it into words of any script, and removes case, accents and other variant forms.
//!
//! Word boundaries follow Unicode (UAX #29). In scripts without spaces each character is a word, and a query matches
//! consecutive characters.
//!
//! The indexes of clients and stores hold the result, so a change here needs a migration that empties them.

use std::ops::Range;

use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};
use unicode_segmentation::UnicodeSegmentation;

pub struct Word {
    /// Its byte range in the text.
    pub at: Range<usize>,
    /// Its normalised form.
    pub folded: String,
}

pub fn words(text: &str) -> impl Iterator<Item = Word> {
    text.unicode_word_indices().flat_map(|(start, word)| parts(start, word))
}

/// The normalised text that an index stores.
pub fn folded(text: &str) -> String {
    words(text).map(|word| word.folded).collect::<Vec<_>>().join(" ")
}

/// To Unicode `can't` and `3.14` are a word each; people look for their parts too.
fn parts(start: usize, word: &str) -> Vec<Word> {
    let is_of_word = |letter: char| letter.is_alphanumeric() || is_combining_mark(letter);
    let parts = word.split(|letter| !is_of_word(letter)).filter(|part| !part.is_empty());
    let place = |part: &str| start + (part.as_ptr() as usize - word.as_ptr() as usize);
    parts.map(|part| Word { at: place(part)..place(part) + part.len(), folded: fold(part) }).collect()
}

/// Removes case, accents and variant forms.
pub fn fold(word: &str) -> String {
    let lower = word.chars().flat_map(char::to_lowercase);
    let plain = lower.nfkd().filter(|letter| !is_left_out(*letter));
    plain.map(|letter| if letter == 'ς' { 'σ' } else { letter }).nfc().collect()
}

/// Marks that many leave out when they write: accents, and the vowels of Hebrew and Arabic. In other scripts marks make another word.
const fn is_left_out(letter: char) -> bool {
    matches!(letter, '\u{300}'..='\u{36f}' | '\u{591}'..='\u{5c7}' | '\u{640}' | '\u{64b}'..='\u{655}' | '\u{670}')
}

#[cfg(test)]
mod tests {
    use super::folded;

    #[test]
    fn one_word_written_in_many_ways_is_one() {
        let same = [
            ("señor", "sen\u{303}or"),
            ("ＳＥÑＯＲ", "senor"),
            ("λόγος", "ΛΟΓΟΣ"),
            ("שָׁלוֹם", "שלום"),
            ("مُحَمَّد", "محمد"),
            ("한국", "\u{1112}\u{1161}\u{11ab}\u{1100}\u{116e}\u{11a8}"),
        ];
        for (one, other) in same {
            assert_eq!(folded(one), folded(other));
        }
        assert_ne!(folded("का"), folded("की"), "another word");
    }

    #[test]
    fn a_text_is_words_in_any_script() {
        assert_eq!(folded("I can't: 3.14!"), "i can t 3 14");
        assert_eq!(folded("我家在上海东边。"), "我 家 在 上 海 东 边");
        assert_eq!(folded("❤ \n"), "");
    }
}
