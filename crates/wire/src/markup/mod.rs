//! The markup of a message's text: emphasis, code, lists, quotes, labelled links and mentions. It takes linear time.
//!
//! The rules are those of `client/typescript/src/text`; both pass `markup.json` and `mentions.json` in `client/vectors`.
//! Bare links are not found here: they hide nothing.

mod blocks;
mod characters;
mod emphasis;
mod inline;
mod mentions;
#[cfg(test)]
mod tests;

/// A part of a parsed text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Node {
    Text(String),
    Element(Tag, Vec<Node>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Tag {
    Paragraph,
    /// Its children are blocks.
    Quote,
    /// Its children are blocks.
    Item {
        marker: String,
    },
    CodeBlock {
        language: Option<String>,
    },
    Strong,
    Emphasis,
    Strikethrough,
    Code,
    Link {
        url: String,
    },
    /// Follows a link's label, and shows where it leads.
    Host,
    Mention {
        name: String,
    },
}

impl Node {
    /// The text that it shows, with the markers of list items. Blocks are separated by line ends.
    pub fn text(&self) -> String {
        let of =
            |children: &[Self], separator: &str| children.iter().map(Self::text).collect::<Vec<_>>().join(separator);
        match self {
            Self::Text(text) => text.clone(),
            Self::Element(Tag::Item { marker }, children) => format!("{marker} {}", of(children, "\n")),
            Self::Element(Tag::Quote, children) => of(children, "\n"),
            Self::Element(_, children) => of(children, ""),
        }
    }
}

/// The blocks of a text. `mentioned` are the names to mark where they follow an `@`, with "all" for everybody.
pub fn parse(text: &str, mentioned: &[String]) -> Vec<Node> {
    let mut blocks = blocks::parse(text);
    if !mentioned.is_empty() {
        blocks = mentions::Names::new(mentioned).mark(blocks);
    }
    blocks
}

/// The text as it is read, on one line: for a notification or a preview.
pub fn plain_text(text: &str) -> String {
    let shown = blocks::parse(text).iter().map(Node::text).collect::<Vec<_>>().join(" ");
    shown.split(characters::is_space).filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

/// Joins adjacent texts, and drops empty ones.
fn joined(nodes: impl IntoIterator<Item = Node>) -> Vec<Node> {
    let mut result = Vec::new();
    for node in nodes {
        match (result.last_mut(), node) {
            (Some(Node::Text(last)), Node::Text(text)) => last.push_str(&text),
            (_, Node::Text(text)) if text.is_empty() => {}
            (_, node) => result.push(node),
        }
    }
    result
}
