//! Marks names where they follow an `@` in prose: not in code, links or e-mail addresses.

use std::collections::{BTreeSet, HashMap};

use unicode_normalization::UnicodeNormalization;

use super::{
    Node, Tag,
    characters::{Letters, is_space, is_spaced_word, is_unspaced, is_word, without_controls},
    joined,
};

pub struct Names<'a> {
    by_key: HashMap<String, &'a str>,
    /// The lengths of the names in characters: as they are, composed and decomposed.
    lengths: BTreeSet<usize>,
}

impl<'a> Names<'a> {
    pub fn new(names: &'a [String]) -> Self {
        let lengths_of = |name: &String| {
            let name = without_controls(name);
            [name.chars().count(), name.nfc().count(), name.nfd().count()]
        };
        Self {
            by_key: names.iter().map(|name| (key_of(&without_controls(name)), name.as_str())).collect(),
            lengths: names.iter().flat_map(lengths_of).filter(|it| *it > 0).collect(),
        }
    }

    pub fn mark(&self, nodes: Vec<Node>) -> Vec<Node> {
        let marked = nodes.into_iter().flat_map(|node| match node {
            Node::Text(text) => self.split(&Letters::new(&text)),
            Node::Element(Tag::Code | Tag::CodeBlock { .. } | Tag::Link { .. } | Tag::Host, _) => vec![node],
            Node::Element(tag, children) => vec![Node::Element(tag, self.mark(children))],
        });
        joined(marked)
    }

    fn split(&self, text: &Letters) -> Vec<Node> {
        let mut nodes = Vec::new();
        let (mut has_domain, mut is_address) = (false, false);
        let (mut done, mut at) = (0, 0);
        while at < text.0.len() {
            let (before, letter) = (text.before(at), text.at(at));
            if "@＠".contains(letter) {
                if !is_address
                    && !is_spaced_word(before)
                    && let Some((name, end)) = self.longest(text, at)
                {
                    nodes.push(Node::Text(text.slice(done, at)));
                    let tag = Tag::Mention { name: name.to_owned() };
                    nodes.push(Node::Element(tag, vec![Node::Text(text.slice(at, end))]));
                    (done, at) = (end, end);
                    continue;
                }
            } else if letter <= ' ' || (letter > '~' && !is_word(letter)) {
                (has_domain, is_address) = (false, false);
            } else if before == '.' && is_spaced_word(letter) {
                has_domain = true;
            } else if (has_domain && "/?#".contains(letter)) || (before, letter) == ('/', '/') {
                is_address = true;
            }
            at += 1;
        }
        nodes.push(Node::Text(text.slice(done, at)));
        nodes
    }

    /// The longest name after the `@` at `start`, and where it ends.
    fn longest(&self, text: &Letters, start: usize) -> Option<(&'a str, usize)> {
        let ends = self.lengths.iter().rev().map(|length| start + 1 + length);
        ends.filter(|end| *end <= text.0.len() && is_whole_name(text, start, *end))
            .find_map(|end| Some((*self.by_key.get(&key_of(&text.slice(start + 1, end)))?, end)))
    }
}

/// Equal for names that differ only in case, or in the form of a letter, a space, a hyphen or an apostrophe.
fn key_of(name: &str) -> String {
    let usual_form = |letter| match letter {
        '\u{a0}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{3000}' => ' ',
        '\u{2010}'..='\u{2013}' => '-',
        '‘' | '’' | '\u{2bc}' | '´' | '`' => '\'',
        other => other,
    };
    name.to_lowercase().nfd().map(usual_form).collect()
}

fn is_whole_name(text: &Letters, start: usize, end: usize) -> bool {
    let (after, is_word_next) = (text.at(end), is_spaced_word(text.at(end + 1)));
    // The domain of an e-mail address, such as `田中@ana.example`.
    if after == '.' && is_word_next && !is_space(text.before(start)) {
        return false;
    }
    is_unspaced(text.before(end)) || !(is_spaced_word(after) || after == '_' || ("-@".contains(after) && is_word_next))
}
