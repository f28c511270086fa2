//! The markup within one line: code, labelled links and emphasis.

use std::collections::HashMap;

use super::{
    Node, Tag,
    characters::{Letters, is_blank, is_space, is_spaced_word, is_word},
    emphasis::{Token, cluster, emphasize},
};

pub fn parse(text: &str) -> Vec<Node> {
    let line = Letters::new(text);
    let partners = backtick_partners(&line);
    let mut tokens = Vec::new();
    // Where the `[` of a possible label is among the tokens.
    let mut bracket = None;
    let mut end = 0;
    while end < line.0.len() {
        let (at, before) = (end, line.before(end));
        end += 1;
        match line.at(at) {
            '*' | '_' | '~' => {
                end = end_of_run(&line, at, "*_~");
                tokens.push(cluster(&line, at, end));
                continue;
            }
            '`' => {
                end = end_of_run(&line, at, "`");
                // People also type a backtick as an apostrophe, so one directly after a word opens no code span.
                if let Some(&closing) = partners.get(&at).filter(|_| before != '\\' && !is_spaced_word(before)) {
                    let (code, after) = (line.slice(end, closing), closing + end - at);
                    let is_in_word = is_spaced_word(line.before(closing)) && is_spaced_word(line.at(after));
                    if !is_blank(&code) && !is_in_word {
                        tokens.push(Token::Node(Node::Element(Tag::Code, vec![Node::Text(code)])));
                        end = after;
                        continue;
                    }
                }
            }
            '[' => bracket = (!"!\\".contains(before) && !is_spaced_word(before)).then_some(tokens.len()),
            ']' => {
                if let Some(start) = bracket.take()
                    && let Some(closing) = closing_parenthesis(&line, end)
                    && push_link(&mut tokens, start, line.slice(end + 1, closing))
                {
                    end = closing + 1;
                    continue;
                }
            }
            'h' | 'H' | 'w' | 'W' if !is_spaced_word(before) => {
                let start = line.slice(at, at + 8);
                if ["http://", "https://", "www."].iter().any(|prefix| after_prefix(&start, prefix).is_some()) {
                    end = end_of_address(&line, at);
                }
            }
            _ => {}
        }
        tokens.push(Token::Node(Node::Text(line.slice(at, end))));
    }
    emphasize(tokens)
}

/// Makes a link of the tokens after the `[` at `start`. Returns whether they and the address allow it.
fn push_link(tokens: &mut Vec<Token>, start: usize, url: String) -> bool {
    let Some(host) = host_of(&url) else { return false };
    if tokens[start + 1..].iter().all(|token| matches!(token, Token::Node(Node::Text(text)) if is_blank(text))) {
        return false;
    }
    let label = emphasize(tokens.drain(start..).skip(1).collect());
    let text: String = label.iter().map(Node::text).collect();
    // A label can claim anything, so the host is shown too.
    let shows_host = text != url && text != host;
    tokens.push(Token::Node(Node::Element(Tag::Link { url }, label)));
    if shows_host {
        tokens.push(Token::Node(Node::Element(Tag::Host, vec![Node::Text(format!(" ({host})"))])));
    }
    true
}

/// The host of `http` and `https` if it is in ASCII, the address of `mailto`, or the number of `tel`.
fn host_of(url: &str) -> Option<String> {
    let consists_of = |text: &str, others: &str| {
        !text.is_empty() && text.chars().all(|letter| letter.is_ascii_alphanumeric() || others.contains(letter))
    };
    if let Some(rest) = after_prefix(url, "http://").or_else(|| after_prefix(url, "https://")) {
        let host = rest.split(['/', '?', '#']).next()?;
        let begins_well = host.starts_with(|letter: char| letter.is_ascii_alphanumeric() || letter == '[');
        return (begins_well && consists_of(host, "_.:[]-")).then(|| host.to_ascii_lowercase());
    }
    if let Some(rest) = after_prefix(url, "mailto:") {
        let address = rest.split('?').next()?;
        let (name, domain) = address.split_once('@')?;
        return (consists_of(name, "_.+'-") && consists_of(domain, ".-")).then(|| address.to_owned());
    }
    let number = after_prefix(url, "tel:")?;
    let digits = number.trim_prefix('+');
    (!digits.is_empty() && digits.chars().all(|letter| letter.is_ascii_digit() || letter == '-'))
        .then(|| number.to_owned())
}

fn after_prefix<'a>(text: &'a str, prefix: &str) -> Option<&'a str> {
    let (start, rest) = text.split_at_checked(prefix.len())?;
    start.eq_ignore_ascii_case(prefix).then_some(rest)
}

fn end_of_run(line: &Letters, start: usize, set: &str) -> usize {
    start + line.0[start..].iter().take_while(|letter| set.contains(**letter)).count()
}

/// For each run of backticks, where the next one of the same length starts.
fn backtick_partners(line: &Letters) -> HashMap<usize, usize> {
    let (mut partners, mut last_of_length) = (HashMap::new(), HashMap::new());
    let mut at = 0;
    for run in line.0.chunk_by(|one, other| one == other) {
        if run[0] == '`'
            && let Some(last) = last_of_length.insert(run.len(), at)
        {
            partners.insert(last, at);
        }
        at += run.len();
    }
    partners
}

/// Where the parenthesis at `start` closes. An address has no spaces, and one level of parentheses at most.
fn closing_parenthesis(line: &Letters, start: usize) -> Option<usize> {
    let mut depth = 0;
    for at in start.. {
        match (line.at(at), depth) {
            ('(', 0 | 1) => depth += 1,
            (')', 1) => return Some(at),
            (')', 2) => depth -= 1,
            ('(', _) | (_, 0) => break,
            (letter, _) if is_space(letter) => break,
            _ => {}
        }
    }
    None
}

/// Marks inside an address are part of it. Those after its last letter or digit may end an emphasis.
fn end_of_address(line: &Letters, start: usize) -> usize {
    let mut end = start;
    for at in start.. {
        let letter = line.at(at);
        let is_end = matches!(letter, '`' | ']' | '<' | '>' | '"' | '\u{3000}'..='\u{303f}' | '\u{ff00}'..='\u{ff65}');
        if is_end || is_space(letter) || (letter, line.at(at + 1)) == ('*', '*') {
            break;
        }
        if is_word(letter) {
            end = at + 1;
        }
    }
    end
}
