//! The search query and its results.

use tertulia_client::Hit;

use super::Composer;

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Search {
    pub words: Composer,
    pub hits: Vec<Hit>,
    pub place: usize,
    /// The query that produced `hits`.
    pub answered: Option<String>,
}

impl Search {
    pub fn go(&mut self, lines: isize) {
        let last = self.hits.len().saturating_sub(1);
        self.place = self.place.saturating_add_signed(lines).min(last);
    }

    /// Stores the results, unless the query has changed meanwhile.
    pub fn take(&mut self, words: String, hits: Vec<Hit>) {
        if words == self.words.text() {
            (self.hits, self.answered, self.place) = (hits, Some(words), 0);
        }
    }
}
