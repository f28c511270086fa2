use std::time::{Duration, Instant};

use serde_json::Value;

use super::{Node, Tag, parse, plain_text};

/// Formats nodes in the notation of `client/vectors/README.md`.
fn outline(nodes: &[Node]) -> String {
    let of = |node: &Node| {
        let Node::Element(tag, children) = node else { return node.text() };
        let start = match tag {
            Tag::Paragraph => "p".to_owned(),
            Tag::Quote => "blockquote".to_owned(),
            Tag::Item { marker } => format!("li {marker}"),
            Tag::CodeBlock { language: None } => "pre".to_owned(),
            Tag::CodeBlock { language: Some(language) } => format!("pre {language}"),
            Tag::Strong => "strong".to_owned(),
            Tag::Emphasis => "em".to_owned(),
            Tag::Strikethrough => "del".to_owned(),
            Tag::Code => "code".to_owned(),
            Tag::Link { url } => format!("a {url}"),
            Tag::Host => return node.text(),
            Tag::Mention { name } => format!("mention {name}"),
        };
        format!("<{start}>{}</>", outline(children))
    };
    nodes.iter().map(of).collect()
}

fn strings(list: &Value) -> Vec<String> {
    serde_json::from_value(list.clone()).unwrap()
}

fn mentioned(nodes: &[Node]) -> Vec<String> {
    let of = |node: &Node| match node {
        Node::Text(_) => Vec::new(),
        Node::Element(Tag::Mention { name }, _) => vec![name.clone()],
        Node::Element(_, children) => mentioned(children),
    };
    nodes.iter().flat_map(of).collect()
}

#[test]
fn markup_and_plain_text_are_those_of_the_vectors() {
    let vectors: Value = serde_json::from_str(include_str!("../../../../client/vectors/markup.json")).unwrap();
    for text in strings(&vectors["as_typed"]) {
        assert_eq!(outline(&parse(&text, &[])), format!("<p>{text}</>"));
        assert_eq!(plain_text(&text), text.replace('\n', " "));
    }
    for case in vectors["formatted"].as_array().unwrap() {
        let [text, tree, plain] = <[String; 3]>::try_from(strings(case)).unwrap();
        assert_eq!(outline(&parse(&text, &[])), tree);
        assert_eq!(plain_text(&text), plain);
    }
}

#[test]
fn mentions_are_those_of_the_vectors() {
    let vectors: Value = serde_json::from_str(include_str!("../../../../client/vectors/mentions.json")).unwrap();
    let names = strings(&vectors["names"]);
    for (text, expected) in vectors["mentioned"].as_object().unwrap() {
        assert_eq!(mentioned(&parse(text, &names)), strings(expected), "{text}");
    }
}

#[test]
fn a_hostile_text_takes_linear_time() {
    for piece in ["*a **b ", "> ", "- ", "[a](http://x", "[", "` ``", "```a\n", "www.", "@a", "-\n\n", "**/a/"] {
        let text = piece.repeat(200_000 / piece.len());
        let start = Instant::now();
        assert!(!parse(&text, &["a".to_owned()]).is_empty());
        // Quadratic time would take minutes.
        assert!(start.elapsed() < Duration::from_secs(20), "{piece}");
    }
}
