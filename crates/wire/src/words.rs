//! Normalises text for search and word lists: splits it into words, and removes case, accents and other variant forms.
//!
//! Word boundaries follow Unicode (UAX #29). In scripts without spaces each character is a word, and a query matches
//! consecutive characters.
//!
//! The indexes of clients and stores hold the result, so a change here needs a new [`FOLDING`] and a migration of the
//! clients' databases. `tertulia-client/text` does the same; both pass `client/vectors/folding.json`.

use std::ops::Range;

use icu_properties::{
    CodePointMapData, CodePointSetData,
    props::{DefaultIgnorableCodePoint, GeneralCategory},
};
use unicase::UniCase;
use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};
use unicode_segmentation::UnicodeSegmentation;

pub struct Word {
    /// Its byte range in the text.
    pub at: Range<usize>,
    /// Its normalised form.
    pub folded: String,
}

/// The version of the normalisation. A store keeps it with its index, and rebuilds an index of another version.
pub const FOLDING: i32 = 2;

pub fn words(text: &str) -> impl Iterator<Item = Word> {
    // To Unicode `can't` and `3.14` are a word each; people look for their parts too.
    let parts = text.unicode_words().flat_map(|word| word.split(|letter| !is_of_word(letter)));
    parts.filter_map(move |part| {
        let start = part.as_ptr() as usize - text.as_ptr() as usize;
        let folded = Some(fold(part)).filter(|folded| !folded.is_empty())?;
        Some(Word { at: start..start + part.len(), folded })
    })
}

/// The normalised text that an index stores.
pub fn folded(text: &str) -> String {
    words(text).map(|word| word.folded).collect::<Vec<_>>().join(" ")
}

fn is_of_word(letter: char) -> bool {
    !is_apostrophe(letter) && (is_word_character(letter) || is_left_out(letter))
}

/// Whether it is a letter, a digit, or a mark on one.
pub fn is_word_character(letter: char) -> bool {
    letter.is_alphanumeric() || is_combining_mark(letter)
}

/// Unicode's `NFKC_Casefold`, without accents, with ASCII digits, and with one form of characters that keyboards differ in.
pub fn fold(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    // `´` is typed for an apostrophe, and would decompose into a space.
    let bare: String = text.replace('´', "'").nfkd().filter(|letter| !is_left_out(*letter)).collect();
    let mut plain = String::with_capacity(bare.len());
    for letter in UniCase::new(bare).to_folded_case().chars() {
        match common_form(letter) {
            Some(form) => plain.push_str(form),
            None => plain.push(ascii_digit(letter).unwrap_or(letter)),
        }
    }
    plain.nfc().collect()
}

/// Whether search ignores the character: invisible ones, accents, and Hebrew and Arabic vowel marks. In other scripts,
/// marks distinguish words.
fn is_left_out(letter: char) -> bool {
    match letter {
        '\0'..='\x7f' => false,
        '\u{300}'..='\u{36f}' | '\u{1ab0}'..='\u{1aff}' | '\u{1dc0}'..='\u{1dff}' => true,
        '\u{20d0}'..='\u{20ff}' | '\u{fe20}'..='\u{fe2f}' | '\u{640}' => true,
        '\u{591}'..='\u{6ff}' if is_combining_mark(letter) => true,
        _ => CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(letter),
    }
}

const fn is_apostrophe(letter: char) -> bool {
    matches!(letter, '‘' | '’' | '\u{2bb}' | '\u{2bc}' | '\u{5f3}')
}

/// For characters that people type in each other's place, and that Unicode neither decomposes nor folds.
const fn common_form(letter: char) -> Option<&'static str> {
    Some(match letter {
        'æ' => "ae",
        'đ' | 'ð' => "d",
        'ħ' => "h",
        'ı' => "i",
        'ł' => "l",
        'ø' => "o",
        'œ' => "oe",
        'ŧ' => "t",
        'þ' => "th",
        // The Arabic, Persian and Urdu forms of alef, heh, kaf and yeh.
        '\u{671}' => "\u{627}",
        '\u{629}' | '\u{6c1}' | '\u{6d5}' => "\u{647}",
        '\u{643}' => "\u{6a9}",
        '\u{649}' | '\u{64a}' => "\u{6cc}",
        '\u{2010}'..='\u{2013}' => "-",
        '“' | '”' | '„' | '\u{5f4}' => "\"",
        _ if is_apostrophe(letter) => "'",
        _ => return None,
    })
}

/// Unicode encodes decimal digits only in runs from 0 to 9.
fn ascii_digit(letter: char) -> Option<char> {
    let is_digit = |it: &char| CodePointMapData::<GeneralCategory>::new().get(*it) == GeneralCategory::DecimalNumber;
    let digits_before = ('\0'..=letter).rev().take_while(is_digit).count().checked_sub(1)?;
    char::from_digit(digits_before as u32 % 10, 10)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn variants_of_a_word_fold_to_the_same_form() {
        let vectors = include_str!("../../../client/vectors/folding.json");
        for (plain, ways) in serde_json::from_str::<BTreeMap<String, Vec<String>>>(vectors).unwrap() {
            for way in ways.iter().chain([&plain]) {
                assert_eq!(fold(way), plain, "{way}");
                assert_eq!(folded(way), folded(&plain), "{way}");
            }
        }
    }

    #[test]
    fn folding_twice_changes_nothing() {
        for letter in '\0'..='\u{1ffff}' {
            let once = fold(&letter.to_string());
            assert_eq!(fold(&once), once, "{letter:?}");
        }
    }

    #[test]
    fn text_is_split_into_words_in_any_script() {
        assert_eq!(folded("I can't: 3.14!"), "i can t 3 14");
        assert_eq!(folded("我家在上海东边。"), "我 家 在 上 海 东 边");
        assert_eq!(folded("❤ \n"), "");
    }
}
