//! Text as lists see it: without case, accents, width forms and invisible characters, and with one space for any run of white space.
//! It remembers where each part came from, so that a match can be masked in the original. Pure.

use std::ops::Range;

use tertulia_wire::words;
use unicode_segmentation::UnicodeSegmentation;

pub struct Folded<'a> {
    original: &'a str,
    pub text: String,
    /// For each visible character, in order: where its folded form begins in `text`, and its bytes in the original.
    origins: Vec<(usize, Range<usize>)>,
}

impl<'a> Folded<'a> {
    pub fn new(original: &'a str) -> Self {
        let mut folded = Self { original, text: String::with_capacity(original.len()), origins: Vec::new() };
        folded.origins.reserve(original.len());
        if original.is_ascii() {
            (0..original.len()).for_each(|at| folded.push(at..at + 1));
        } else {
            original.grapheme_indices(true).for_each(|(at, grapheme)| folded.push(at..at + grapheme.len()));
        }
        folded
    }

    fn push(&mut self, from: Range<usize>) {
        let (grapheme, begins) = (&self.original[from.clone()], self.text.len());
        let mut push = |letter: char| match letter {
            _ if is_invisible(letter) => {}
            _ if letter.is_whitespace() && self.text.ends_with(' ') => {}
            _ if letter.is_whitespace() => self.text.push(' '),
            _ => self.text.push(letter),
        };
        match *grapheme.as_bytes() {
            [ascii] => push(char::from(ascii.to_ascii_lowercase())),
            _ => fold(grapheme).chars().for_each(push),
        }
        if self.text.len() > begins {
            self.origins.push((begins, from));
        }
    }

    /// The original, with one `*` for each character that these ranges of `text` touch. Spaces stay. It is never longer.
    pub fn masked(&self, mut found: Vec<Range<usize>>) -> String {
        found.sort_unstable_by_key(|range| range.start);
        let mut found = found.into_iter().peekable();
        let (mut masked, mut copied, mut covered) = (String::with_capacity(self.original.len()), 0, 0);
        for (place, (begins, from)) in self.origins.iter().enumerate() {
            let ends = self.origins.get(place + 1).map_or(self.text.len(), |(next, _)| *next);
            while let Some(range) = found.next_if(|range| range.start < ends) {
                covered = covered.max(range.end);
            }
            if *begins < covered && &self.text[*begins..ends] != " " {
                masked.push_str(&self.original[copied..from.start]);
                masked.push('*');
                copied = from.end;
            }
        }
        masked + &self.original[copied..]
    }

    /// Whether a word can begin or end at this byte of `text`.
    pub fn is_boundary(&self, at: usize) -> bool {
        let (before, after) = self.text.split_at(at);
        !(before.chars().next_back().is_some_and(joins) && after.chars().next().is_some_and(joins))
    }
}

/// Folds a pattern's literal characters as text is folded. Its syntax is ASCII, and stays.
pub fn fold_pattern(pattern: &str) -> String {
    let part = |it: &str| if it.is_ascii() { it.to_owned() } else { regex::escape(&Folded::new(it).text) };
    pattern.graphemes(true).map(part).collect()
}

fn fold(grapheme: &str) -> String {
    // Twice: the plain form of `𝐀` is a capital.
    words::fold(&words::fold(grapheme)).replace('ß', "ss").replace('ı', "i")
}

/// What shows nothing, or only decorates the letter before it: soft hyphens, joiners, marks of direction, fillers, variation selectors,
/// tags, and the marks that belong to no script.
const fn is_invisible(letter: char) -> bool {
    matches!(letter,
        '\u{0}'..='\u{8}' | '\u{e}'..='\u{1f}' | '\u{7f}' | '\u{ad}' | '\u{61c}' | '\u{115f}' | '\u{1160}' | '\u{17b4}' | '\u{17b5}'
        | '\u{180b}'..='\u{180f}' | '\u{1ab0}'..='\u{1aff}' | '\u{1dc0}'..='\u{1dff}' | '\u{200b}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{20d0}'..='\u{20ff}' | '\u{fe00}'..='\u{fe0f}'
        | '\u{fe20}'..='\u{fe2f}' | '\u{feff}' | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}')
}

/// Whether it forms one word with a letter beside it. In Thai, Lao, Burmese, Khmer, Chinese and Japanese a word can end anywhere.
fn joins(letter: char) -> bool {
    letter.is_alphanumeric()
        && !matches!(letter,
            '\u{e00}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3005}'..='\u{30ff}'
            | '\u{3400}'..='\u{9fff}' | '\u{20000}'..='\u{3ffff}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn one_word_written_in_many_ways_is_one() {
        let ways =
            ["SEÑOR", "sen\u{303}or", "ｓｅñｏｒ", "𝐒𝐄𝐍𝐎𝐑", "se\u{200b}n\u{ad}or", "ⓢⓔⓝⓞⓡ", "s\u{336}e\u{20e3}nor"];
        for way in ways {
            assert_eq!(Folded::new(way).text, "senor", "{way}");
        }
        for (one, other) in [("ｶﾞ", "ガ"), ("STRAẞE", "strasse"), ("İı", "ii"), ("a \r\n\u{3000}b", "a\tb")] {
            assert_eq!(Folded::new(one).text, Folded::new(other).text);
        }
    }

    #[test]
    fn a_pattern_keeps_its_syntax_and_its_ranges() {
        assert_eq!(fold_pattern(r"\WÑ（[가-힣]+"), r"\Wn\([가-힣]+");
    }

    proptest! {
        #[test]
        fn masking_any_part_of_any_text_lengthens_nothing(text in "(?s).{0,40}", start in 0..60usize, bytes in 0..60usize) {
            let folded = Folded::new(&text);
            prop_assert_eq!(&folded.masked(Vec::new()), &text);
            prop_assert!(folded.masked(Vec::from_iter(Some(start..start + bytes))).len() <= text.len());
        }
    }
}
