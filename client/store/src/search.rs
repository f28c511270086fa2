//! Full-text search over the stored messages as they are displayed, including decrypted ones.

use std::ops::Range;

use tertulia_wire::words::{Word, words};

use crate::{Message, Reads, StoreError, query::PAGE_MAX};

/// A message that was found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hit {
    pub message: Message,
    /// The matching part, with `[` and `]` around the words.
    pub excerpt: String,
}

/// The most words in a query, and the most tokens in a word. The rest is ignored.
const WORDS_MAX: usize = 16;
const PARTS_MAX: usize = 32;
/// The number of words in an excerpt, and how many of them may precede the match.
const EXCERPT_WORDS: usize = 12;
const EXCERPT_BEFORE: usize = 4;

/// The subquery picks the newest matches by rowid, so that only those messages are read.
const FOUND: &str = "SELECT m.message_id, m.conversation_id, m.seq, m.event_id, m.kind, m.sender_id, m.temp_id, m.created_at_ms, \
        m.status, m.content, m.decrypt_state, m.reply_to, m.edited_at_ms, m.deleted_at_ms, m.target_id, m.extra, \
        c.others_delivered_seq, c.others_read_seq, c.kept ->> 'unreadable' AS unreadable, NULL AS error, m.timer_s, \
        m.message_no, m.silent, coalesce(m.seq < c.newcomer_seq, 0) AS before_joining, \
        CASE WHEN m.timer_state IS NOT 1 THEN m.disappears_at_ms END AS disappears_at_ms \
    FROM messages m LEFT JOIN conversations c ON c.conversation_id = m.conversation_id \
    WHERE m.message_id IN (SELECT f.rowid FROM message_text f \
        JOIN messages n ON n.message_id = f.rowid WHERE f.message_text MATCH ?1 ORDER BY n.created_at_ms DESC LIMIT ?2) \
    ORDER BY m.created_at_ms DESC";

impl Reads<'_> {
    /// Finds messages with all of these words, newest first. The last word may be a prefix. Case and accents are
    /// ignored.
    ///
    /// # Errors
    /// If the database fails.
    pub fn search(self, words: &str, limit: u32) -> Result<Vec<Hit>, StoreError> {
        let wanted = SearchTerms::read(words);
        if wanted.0.is_empty() {
            return Ok(Vec::new());
        }
        let mut statement = self.connection.prepare_cached(FOUND)?;
        let hits = statement.query_map((wanted.to_query(), limit.min(PAGE_MAX)), |row| {
            let message = Message::read(row)?;
            let excerpt = wanted.excerpt(message.content.text.as_deref().unwrap_or_default());
            Ok(Hit { message, excerpt })
        })?;
        Ok(hits.collect::<Result<_, _>>()?)
    }
}

/// A parsed query. Each word is a list of tokens that must match consecutively.
struct SearchTerms(Vec<Vec<String>>);

impl SearchTerms {
    fn read(text: &str) -> Self {
        let parts = |word| words(word).map(|part| part.folded).take(PARTS_MAX).collect::<Vec<_>>();
        Self(text.split_whitespace().map(parts).filter(|parts| !parts.is_empty()).take(WORDS_MAX).collect())
    }

    /// Formats the query for FTS5. Each word is quoted, so that nothing in it is an operator.
    fn to_query(&self) -> String {
        let quoted: Vec<String> = self.0.iter().map(|parts| format!("\"{}\"", parts.join(" "))).collect();
        format!("{}*", quoted.join(" "))
    }

    /// Returns a few words around the first match, with the matches in brackets.
    fn excerpt(&self, text: &str) -> String {
        let all: Vec<Word> = words(text).collect();
        let found: Vec<Range<usize>> = self.found(&all);
        let first = found.first().map_or(0, |it| it.start);
        let from = first.saturating_sub(EXCERPT_BEFORE).min(all.len().saturating_sub(EXCERPT_WORDS));
        let to = (from + EXCERPT_WORDS).min(all.len());
        let (Some(first), Some(last)) = (all.get(from), all.get(to.wrapping_sub(1))) else { return text.to_owned() };
        let (start, end) =
            (if from == 0 { 0 } else { first.at.start }, if to == all.len() { text.len() } else { last.at.end });
        let (mut excerpt, mut written) = (String::from(if from == 0 { "" } else { "…" }), start);
        for it in found.iter().filter(|it| it.start >= from && it.end <= to) {
            let at = all[it.start].at.start..all[it.end - 1].at.end;
            excerpt.push_str(&text[written..at.start]);
            excerpt.extend(["[", &text[at.clone()], "]"]);
            written = at.end;
        }
        excerpt.push_str(&text[written..end]);
        excerpt.push_str(if to == all.len() { "" } else { "…" });
        excerpt
    }

    /// Returns the ranges of words that match the query, in order.
    fn found(&self, all: &[Word]) -> Vec<Range<usize>> {
        let (mut found, mut place) = (Vec::new(), 0);
        while place < all.len() {
            let longest = self.0.iter().enumerate().filter_map(|(nth, parts)| {
                let is_last = nth + 1 == self.0.len();
                let here = all[place..].iter().zip(parts).enumerate().take_while(|(part, (word, wanted))| {
                    word.folded == **wanted || (is_last && part + 1 == parts.len() && word.folded.starts_with(*wanted))
                });
                (here.count() == parts.len()).then_some(parts.len())
            });
            match longest.max() {
                Some(words) => {
                    found.push(place..place + words);
                    place += words;
                }
                None => place += 1,
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::SearchTerms;

    #[test]
    fn search_input_is_never_parsed_as_a_query_operator() {
        let query = |text| SearchTerms::read(text).to_query();
        assert_eq!(query("  ¿Qué tal? "), "\"que\" \"tal\"*");
        assert_eq!(query("a\" OR b*"), "\"a\" \"or\" \"b\"*");
        assert_eq!(query("上海 well-known"), "\"上 海\" \"well known\"*");
        assert!(SearchTerms::read("-- ''").0.is_empty());
    }

    #[test]
    fn a_search_excerpt_puts_matches_in_brackets() {
        let excerpt = |words, text| SearchTerms::read(words).excerpt(text);
        assert_eq!(excerpt("上海", "我家在上海东边。"), "我家在[上海]东边。");
        assert_eq!(excerpt("SEN", "Buenos días, señor."), "Buenos días, [señor].");
        let long: Vec<String> = (1..=40).map(|number| format!("w{number}")).collect();
        assert_eq!(excerpt("w20 w22", &long.join(" ")), "…w16 w17 w18 w19 [w20] w21 [w22] w23 w24 w25 w26 w27…");
    }
}
