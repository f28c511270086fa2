//! The search query and its results.

use tertulia_client::Hit;

use super::Composer;

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Search {
    pub words: Composer,
    pub hits: Vec<Hit>,
    pub place: usize,
    /// What the hits are for.
    pub answered: Option<String>,
}

impl Search {
    pub fn go(&mut self, lines: isize) {
        let last = self.hits.len().saturating_sub(1);
        self.place = self.place.saturating_add_signed(lines).min(last);
    }

    /// An answer to what is not asked any more does not count.
    pub fn take(&mut self, words: String, hits: Vec<Hit>) {
        if words == self.words.text() {
            (self.hits, self.answered, self.place) = (hits, Some(words), 0);
        }
    }
}
