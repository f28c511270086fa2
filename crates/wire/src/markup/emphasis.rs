//! Decides which of `*`, `_` and `~` are delimiters, and pairs them. In doubt they stay as typed.

use super::{
    Node, Tag,
    characters::{Letters, is_space, is_unspaced, is_word},
    joined,
};

/// The punctuation allowed around a single emphasis delimiter such as `*`: before an opening one, after an opening one,
/// and after a closing one.
const BEFORE_OPENING: &str = "([\"'¿¡«»“‘„—–、。「『（，：；！？";
const AFTER_OPENING: &str = "([\"'`@#$¿¡«“‘„「『（";
const AFTER_CLOSING: &str = ".,;:!?)]\"'-";

pub enum Token {
    Node(Node),
    /// Adjacent marks, such as `**_`, and whether the characters around them let them open or close emphasis.
    Cluster {
        marks: String,
        opens: bool,
        closes: bool,
    },
}

pub fn cluster(line: &Letters, start: usize, end: usize) -> Token {
    let (marks, before, after) = (line.slice(start, end), line.before(start), line.at(end));
    let (opens, closes) = if before == '\\' || after == '\u{fe0f}' || (before == after && !is_word(before)) {
        // Escaped, a keycap emoji, or quoted as in `"*"`.
        (false, false)
    } else if marks.contains("**") && (is_unspaced(before) || is_unspaced(after)) {
        // Only for bold: `长*宽*高` is a product, and `好~~` a tone of voice.
        (true, true)
    } else if marks.contains("**") || marks.contains("~~") {
        let opens = !is_word(before) && !")]".contains(before) && !")]”,".contains(after);
        (opens, !is_word(after) || ":：）。".contains(before))
    } else {
        let opens =
            (is_space(before) || BEFORE_OPENING.contains(before)) && (is_word(after) || AFTER_OPENING.contains(after));
        let is_punctuation = if after > '~' {
            !is_word(after)
        } else {
            AFTER_CLOSING.contains(after) && !line.at(end + 1).is_ascii_digit()
        };
        (opens, is_space(after) || is_punctuation)
    };
    Token::Cluster { marks, opens: opens && !is_space(after), closes: closes && !is_space(before) }
}

/// Pairs the delimiters among the tokens of a line or a label. Marks without a partner become text.
pub fn emphasize(tokens: Vec<Token>) -> Vec<Node> {
    let mut pairing = Pairing::default();
    for token in tokens {
        match token {
            Token::Node(node) => pairing.nodes.push(node),
            Token::Cluster { marks, opens, mut closes } => {
                for run in marks.as_bytes().chunk_by(|one, other| one == other) {
                    let parts = match run {
                        b"***" if closes && pairing.depth_of("*") > pairing.depth_of("**") => vec!["*", "**"],
                        b"***" => vec!["**", "*"],
                        _ => vec![str::from_utf8(run).expect("marks are ASCII")],
                    };
                    for mark in parts {
                        if closes && pairing.close(mark) {
                            continue;
                        }
                        if opens && tag_of(mark).is_some() {
                            pairing.open.retain(|opener| opener.mark != mark);
                            pairing.open.push(Opener { mark: mark.to_owned(), at: pairing.nodes.len() });
                            closes = false;
                        }
                        pairing.nodes.push(Node::Text(mark.to_owned()));
                    }
                }
            }
        }
    }
    joined(pairing.nodes)
}

fn tag_of(mark: &str) -> Option<Tag> {
    match mark {
        "**" => Some(Tag::Strong),
        "*" | "_" => Some(Tag::Emphasis),
        "~~" => Some(Tag::Strikethrough),
        _ => None,
    }
}

struct Opener {
    mark: String,
    /// Its index among the nodes.
    at: usize,
}

#[derive(Default)]
struct Pairing {
    nodes: Vec<Node>,
    /// The unclosed marks. There is at most one of each kind, which bounds the depth and the time.
    open: Vec<Opener>,
}

impl Pairing {
    fn depth_of(&self, mark: &str) -> Option<usize> {
        self.open.iter().position(|opener| opener.mark == mark)
    }

    /// Returns whether the mark has ended an emphasis.
    fn close(&mut self, mark: &str) -> bool {
        let (Some(tag), Some(mut depth)) = (tag_of(mark), self.depth_of(mark)) else { return false };
        if let [outer, inner, ..] = &mut self.open[depth..]
            && (mark, inner.mark.as_str(), inner.at) == ("**", "*", outer.at + 1)
        {
            // `***` was read as bold around italic, but the bold ends first.
            self.nodes.swap(outer.at, inner.at);
            std::mem::swap(&mut outer.mark, &mut inner.mark);
            depth += 1;
        }
        let at = self.open[depth].at;
        self.open.truncate(depth);
        // A pattern of file names, such as `**/tests/**`.
        if let (Some(Node::Text(first)), Some(Node::Text(last))) = (self.nodes.get(at + 1), self.nodes.last())
            && first.starts_with('/')
            && last.ends_with('/')
        {
            return false;
        }
        let children = joined(self.nodes.drain(at..).skip(1));
        self.nodes.push(Node::Element(tag, children));
        true
    }
}
