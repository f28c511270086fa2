//! Turns text into index terms, matches it and makes excerpts. Pure.
//!
//! A message's *terms* are its conversation id and the trigrams of its folded text. Terms narrow the candidates; the
//! folded text decides the match.

use std::ops::Range;

use tertulia_shard_map::ConversationId;
use tertulia_wire::{
    client::ExcerptPart,
    decode_message,
    words::{self, Word},
};

use crate::store::IndexedText;

/// The most terms per search. More would not narrow it further.
const TERMS_MAX: usize = 24;
const EXCERPT_CHARACTERS: usize = 160;
const EXCERPT_CHARACTERS_BEFORE: usize = 40;
/// A name is indexed from each of its first `NAME_WORDS` words, up to `NAME_CHARACTERS` characters each.
const NAME_WORDS: usize = 8;
const NAME_CHARACTERS: usize = 64;

/// A message's searchable text: its content, file names and link preview. `None` if it is deleted or encrypted.
pub fn of_body(body: &[u8]) -> Option<String> {
    let body = decode_message(body).ok().filter(|body| body.encrypted.is_none())?;
    let text = body.shown_text().map(str::to_owned);
    let names = body.attachments.into_iter().map(|file| file.name);
    let card = body.link.into_iter().flat_map(|link| std::iter::once(link.title).chain(link.description));
    let lines: Vec<String> = text.into_iter().chain(names).chain(card).collect();
    Some(lines.join("\n"))
}

pub fn indexed(conversation: ConversationId, body: &[u8]) -> IndexedText {
    let Some(text) = of_body(body).map(|text| words::folded(&text)) else { return IndexedText::default() };
    let mut terms = trigrams(&text);
    terms.push(conversation.to_string());
    IndexedText { folded: format!(" {text} "), terms: terms.join(" ") }
}

/// The normalised suffixes of a name that start at each of its words.
pub fn endings(name: &str) -> Vec<String> {
    let ending = |word: Word| words::folded(&name[word.at.start..]).chars().take(NAME_CHARACTERS).collect();
    words::words(name).take(NAME_WORDS).map(ending).collect()
}

/// The distinct trigrams, quoted for Postgres. ASCII punctuation becomes a space, because it is `tsquery` syntax.
fn trigrams(folded: &str) -> Vec<String> {
    let letters: Vec<char> = folded.chars().map(|it| if it.is_ascii_punctuation() { ' ' } else { it }).collect();
    let mut all: Vec<&[char]> = letters.windows(3).collect();
    all.sort_unstable();
    all.dedup();
    all.into_iter().map(|three| ['\''].iter().chain(three).chain(&['\'']).collect()).collect()
}

/// The normalised, space-separated parts of a query. A message must contain all of them.
pub struct SearchTerms {
    parts: Vec<String>,
}

impl SearchTerms {
    /// Parses a query. `None` if it has no letter or digit.
    pub fn read(text: &str) -> Option<Self> {
        let parts = text.split_whitespace().map(|part| words::folded(part).trim().to_owned());
        let parts: Vec<String> = parts.filter(|part| !part.is_empty()).collect();
        (!parts.is_empty()).then_some(Self { parts })
    }

    pub fn terms(&self, conversations: impl Iterator<Item = ConversationId>) -> String {
        let any: Vec<String> = conversations.map(|id| id.to_string()).collect();
        let mut all: Vec<String> = self.parts.iter().flat_map(|part| trigrams(part)).take(TERMS_MAX).collect();
        all.push(format!("({})", any.join("|")));
        all.join("&")
    }

    /// The `LIKE` patterns that must match. Normalised words have no `%`, `_` or `\`, so nothing needs escaping.
    pub fn parts(&self) -> Vec<String> {
        self.parts.iter().map(|part| format!("%{part}%")).collect()
    }

    /// The `LIKE` patterns that raise the score: each part as a word's prefix and as a whole word, and the full phrase.
    pub fn ranking_patterns(&self) -> Vec<String> {
        let each = self.parts.iter().flat_map(|part| [format!("% {part}%"), format!("% {part} %")]);
        each.chain([format!("%{}%", self.parts.join(" "))]).collect()
    }

    /// An excerpt around the first match. `None` unless `text` contains all parts of the query.
    pub fn excerpt(&self, text: &str) -> Option<Vec<ExcerptPart>> {
        let found = self.found_in(text)?;
        let first = found.first()?.start;
        let start = text[..first].char_indices().nth_back(EXCERPT_CHARACTERS_BEFORE).map_or(0, |(at, _)| at);
        let end = text[start..].char_indices().nth(EXCERPT_CHARACTERS).map_or(text.len(), |(at, _)| start + at);
        let mut parts: Vec<ExcerptPart> = Vec::new();
        let mut push = |letter: char, found| match parts.last_mut() {
            Some(last) if last.found == found => last.text.push(letter),
            _ => parts.push(ExcerptPart { text: letter.into(), found }),
        };
        if start > 0 {
            push('…', false);
        }
        for (at, letter) in text[start..end].char_indices() {
            let next = found.partition_point(|word| word.end <= start + at);
            push(letter, found.get(next).is_some_and(|word| word.start <= start + at));
        }
        if end < text.len() {
            push('…', false);
        }
        Some(parts)
    }

    /// The byte ranges of the matching words, in order.
    fn found_in(&self, text: &str) -> Option<Vec<Range<usize>>> {
        let (mut all, mut places) = (String::new(), Vec::new());
        for Word { at, folded } in words::words(text) {
            places.push((at, all.len()..all.len() + folded.len()));
            all.extend([&folded, " "]);
        }
        let mut is_found = vec![false; all.len()];
        for part in &self.parts {
            all.find(part)?;
            for (at, _) in all.match_indices(part).take(EXCERPT_CHARACTERS) {
                is_found[at..at + part.len()].fill(true);
            }
        }
        Some(places.into_iter().filter_map(|(at, folded)| is_found[folded].contains(&true).then_some(at)).collect())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn excerpt(wanted: &str, text: &str) -> Option<String> {
        let shown = |it: ExcerptPart| if it.found { format!("[{}]", it.text) } else { it.text };
        Some(SearchTerms::read(wanted)?.excerpt(text)?.into_iter().map(shown).collect())
    }

    #[test]
    fn an_excerpt_marks_the_words_that_were_found_and_is_short() {
        assert_eq!(excerpt("ENO dia", "Buenos días, señor.").unwrap(), "[Buenos] [días], [señor].");
        assert_eq!(excerpt("上海", "我家在上海东边。").unwrap(), "我家在[上海]东边。");
        assert_eq!(excerpt("buenos noches", "Buenos días"), None);
        let long = excerpt("needle", &format!("{0} needle {0}", "é".repeat(500))).unwrap();
        assert!(long.starts_with("…é") && long.contains(" [needle] ") && long.ends_with("é…"), "{long}");
        assert_eq!(long.chars().count(), EXCERPT_CHARACTERS + 4);
    }

    #[test]
    fn a_place_is_found_by_its_name_and_not_by_its_link() {
        let content = Some("📍 North gate\nhttps://www.openstreetmap.org/?mlat=40.4&mlon=-3.7".to_owned());
        let custom = serde_json::from_str(r#"{"type":"tertulia.place"}"#).unwrap();
        let place = tertulia_wire::MessageBody { content, custom, ..Default::default() };
        assert_eq!(of_body(&tertulia_wire::encode_message(&place)).unwrap(), "📍 North gate");
    }

    #[test]
    fn folding_never_yields_an_sql_like_metacharacter() {
        let letters: String = ('\0'..='\u{1ffff}').collect();
        assert!(!words::folded(&letters).contains(['%', '_', '\\', '\0']));
    }

    proptest! {
        #[test]
        fn any_searchable_text_matches_itself_as_a_query(text in "[^\\s]{1,80}") {
            prop_assert_eq!(excerpt(&text, &text).is_some(), SearchTerms::read(&text).is_some());
        }
    }
}
