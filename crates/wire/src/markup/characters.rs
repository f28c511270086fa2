//! Classes of characters, as in the TypeScript client's `text/characters.js`.

/// As JavaScript's `\s`.
pub fn is_space(letter: char) -> bool {
    (letter.is_whitespace() && letter != '\u{85}') || letter == '\u{feff}'
}

pub fn is_blank(text: &str) -> bool {
    text.chars().all(is_space)
}

/// Scripts without spaces between words: Thai, Lao, Burmese, Khmer, Japanese and Chinese. Korean counts too, because it
/// attaches particles to words.
pub const fn is_unspaced(letter: char) -> bool {
    matches!(
        letter as u32,
        0xe00..=0xeff
            | 0x1000..=0x109f
            | 0x1780..=0x17ff
            | 0x3005
            | 0x3041..=0x9fff
            | 0xac00..=0xd7af
            | 0xf900..=0xfaff
            | 0xff66..=0xff9f
            | 0x20000..=0x3ffff
    )
}

/// Letters and digits, with accents, the marks of Indic scripts, and the Persian non-joiner.
pub fn is_word(letter: char) -> bool {
    letter.is_alphanumeric()
        || is_unspaced(letter)
        || matches!(letter as u32, 0x300..=0x36f | 0x900..=0x963 | 0x970..=0xdff | 0x200c)
}

/// Whether this is a word character of a script that separates words with spaces.
pub fn is_spaced_word(letter: char) -> bool {
    is_word(letter) && !is_unspaced(letter)
}

/// Removes Unicode's bidirectional override and isolate characters.
pub fn without_controls(text: &str) -> String {
    text.chars().filter(|letter| !matches!(*letter as u32, 0x202a..=0x202e | 0x2066..=0x2069)).collect()
}

/// The characters of a text. Reading past either end returns a space.
pub struct Letters(pub Vec<char>);

impl Letters {
    pub fn new(text: &str) -> Self {
        Self(text.chars().collect())
    }

    pub fn at(&self, index: usize) -> char {
        self.0.get(index).copied().unwrap_or(' ')
    }

    pub fn before(&self, index: usize) -> char {
        index.checked_sub(1).map_or(' ', |index| self.at(index))
    }

    pub fn slice(&self, start: usize, end: usize) -> String {
        self.0[start..end.min(self.0.len())].iter().collect()
    }
}
