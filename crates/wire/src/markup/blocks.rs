//! Splits a text into paragraphs, headings, quotes, list items and code blocks.

use super::{
    Node, Tag,
    characters::{is_blank, is_space, without_controls},
    inline, joined,
};

/// The deepest nesting of quotes and lists. Deeper markers stay as typed.
const DEPTH_MAX: usize = 5;
const LANGUAGE_BYTES_MAX: usize = 20;

/// A block, and the index of the first line after it.
struct Found {
    block: Node,
    end: usize,
}

pub fn parse(text: &str) -> Vec<Node> {
    let text = without_controls(text).replace("\r\n", "\n");
    let lines: Vec<&str> = text.split(['\n', '\r']).collect();
    let mut parser = Parser::default();
    let mut blocks = parser.blocks(&lines, 0);
    // A lone `-` or `*` is a dash or a correction. Beside amounts or `+`, a `-` is a minus.
    if parser.bullets > 1 {
        let has_signs = parser.has_amounts || lines.iter().any(|line| line[indent_of(line)..].starts_with("+ "));
        show_as_bullets(&mut blocks, if has_signs { &["*"] } else { &["*", "-"] });
    }
    blocks
}

fn show_as_bullets(nodes: &mut [Node], markers: &[&str]) {
    for node in nodes {
        let Node::Element(tag, children) = node else { continue };
        if let Tag::Item { marker } = tag
            && markers.contains(&marker.as_str())
        {
            *marker = "•".to_owned();
        }
        show_as_bullets(children, markers);
    }
}

#[derive(Default)]
struct Parser {
    /// The number of bulleted list items.
    bullets: usize,
    has_amounts: bool,
}

impl Parser {
    fn blocks(&mut self, lines: &[&str], depth: usize) -> Vec<Node> {
        let (mut blocks, mut paragraph) = (Vec::new(), Vec::new());
        // After an unclosed code fence, stop looking for fences. This keeps the time linear.
        let mut has_fences = true;
        let mut at = 0;
        while at < lines.len() {
            let mut found = match Fence::of(lines[at]).filter(|_| has_fences) {
                Some(fence) => {
                    let found = fence.block(lines, at);
                    has_fences = found.is_some();
                    found
                }
                None => heading(lines, at),
            };
            if found.is_none() && depth < DEPTH_MAX {
                found = self.quote(lines, at, depth).or_else(|| self.item(lines, at, depth));
            }
            if found.is_some() || is_blank(lines[at]) {
                end_paragraph(&mut paragraph, &mut blocks);
            } else {
                if !paragraph.is_empty() {
                    paragraph.push(Node::Text("\n".to_owned()));
                }
                paragraph.extend(inline::parse(lines[at]));
            }
            at = found.as_ref().map_or(at + 1, |found| found.end);
            blocks.extend(found.map(|found| found.block));
        }
        end_paragraph(&mut paragraph, &mut blocks);
        blocks
    }

    fn quote(&mut self, lines: &[&str], start: usize, depth: usize) -> Option<Found> {
        let first = lines[start].strip_prefix("> ")?;
        if is_blank(first) || (is_amount(first) && split_item(first).is_none()) {
            return None;
        }
        let quoted: Vec<&str> = lines[start..]
            .iter()
            .map_while(|line| if *line == ">" { Some("") } else { line.strip_prefix("> ") })
            .collect();
        Some(Found { block: Node::Element(Tag::Quote, self.blocks(&quoted, depth + 1)), end: start + quoted.len() })
    }

    /// An item, with the lines after it that are indented further.
    fn item(&mut self, lines: &[&str], start: usize, depth: usize) -> Option<Found> {
        let line = lines[start];
        // `* * *` is a separator.
        let (marker, first) = split_item(line).filter(|(_, first)| first.contains(|it| !"-* ".contains(it)))?;
        let (indent, width) = (indent_of(line), line[..line.len() - first.len()].chars().count());
        let following = lines[start + 1..].iter().take_while(|line| is_blank(line) || indent_of(line) > indent);
        let mut content: Vec<&str> = [first].into_iter().chain(following.map(|line| dedent(line, width))).collect();
        while content.pop_if(|line| is_blank(line)).is_some() {}
        self.bullets += usize::from(marker.chars().count() == 1);
        self.has_amounts |= marker == "-" && is_amount(first);
        let block = Node::Element(Tag::Item { marker: marker.to_owned() }, self.blocks(&content, depth + 1));
        Some(Found { block, end: start + content.len() })
    }
}

fn end_paragraph(paragraph: &mut Vec<Node>, blocks: &mut Vec<Node>) {
    if !paragraph.is_empty() {
        blocks.push(Node::Element(Tag::Paragraph, joined(paragraph.drain(..))));
    }
}

fn indent_of(line: &str) -> usize {
    line.len() - line.trim_start_matches([' ', '\t']).len()
}

fn dedent(line: &str, most: usize) -> &str {
    &line[indent_of(line).min(most)..]
}

/// The text after one or more spaces, if there is any.
fn after_spaces(text: &str) -> Option<&str> {
    Some(text.strip_prefix(' ')?.trim_start_matches(' ')).filter(|rest| rest.starts_with(|letter| !is_space(letter)))
}

/// A list item's marker, and its text.
fn split_item(line: &str) -> Option<(&str, &str)> {
    let line = &line[indent_of(line)..];
    let rest = match line.bytes().take_while(u8::is_ascii_digit).count() {
        0 => line.strip_prefix(['-', '*', '•'])?,
        digits @ 1..=3 => line[digits..].strip_prefix(['.', ')'])?,
        _ => return None,
    };
    Some((&line[..line.len() - rest.len()], after_spaces(rest)?))
}

/// Whether the text starts with an amount. A `-` or `>` before an amount is a mathematical sign, not markup.
fn is_amount(text: &str) -> bool {
    text.trim_start_matches([' ', '*', '_', '~', '`', '.', ','])
        .starts_with(|letter: char| letter.is_numeric() || matches!(letter, '$' | '£' | '¥' | '\u{20a0}'..='\u{20bf}'))
}

/// Parses a heading, which is shown as a bold paragraph. One `#` can also mean "number", as in `# of guests` or `# 1`.
fn heading(lines: &[&str], at: usize) -> Option<Found> {
    let level = lines[at].bytes().take_while(|byte| *byte == b'#').count();
    let title =
        after_spaces(&lines[at][level..]).filter(|title| (1..=6).contains(&level) && !title.starts_with('#'))?;
    let is_number_sign = level == 1
        && (at + 1 == lines.len() || title.starts_with(|it: char| it.is_ascii_lowercase() || it.is_ascii_digit()));
    if is_number_sign {
        return None;
    }
    let title = Node::Element(Tag::Strong, inline::parse(title));
    Some(Found { block: Node::Element(Tag::Paragraph, vec![title]), end: at + 1 })
}

/// The line that opens a code block.
struct Fence<'a> {
    indent: usize,
    backticks: &'a str,
    /// The language, or the first line of the code.
    info: &'a str,
}

impl<'a> Fence<'a> {
    fn of(line: &'a str) -> Option<Self> {
        let indent = indent_of(line);
        let info = line[indent..].trim_start_matches('`');
        let backticks = &line[indent..line.len() - info.len()];
        (backticks.len() >= 3 && !info.contains('`')).then_some(Self { indent, backticks, info })
    }

    /// Code may begin on the line of the opening fence, and end on that of the closing one.
    fn block(&self, lines: &[&str], start: usize) -> Option<Found> {
        let (last, tail) = lines.iter().enumerate().skip(start + 1).find_map(|(at, line)| {
            Some((at, dedent(line, self.indent).trim_end_matches(is_space).strip_suffix(self.backticks)?))
        })?;
        let mut code: Vec<&str> = lines[start + 1..last].iter().map(|line| dedent(line, self.indent)).collect();
        if !is_blank(tail) {
            code.push(tail);
        }
        let is_empty = |code: &[&str]| code.iter().all(|line| is_blank(line));
        let language = Some(self.info.trim_matches(is_space)).filter(|name| is_language(name) && !is_empty(&code));
        if language.is_none() && !is_blank(self.info) {
            code.insert(0, self.info);
        }
        if is_empty(&code) {
            return None;
        }
        let tag = Tag::CodeBlock { language: language.map(str::to_owned) };
        Some(Found { block: Node::Element(tag, vec![Node::Text(code.join("\n"))]), end: last + 1 })
    }
}

fn is_language(name: &str) -> bool {
    name.len() <= LANGUAGE_BYTES_MAX
        && name.starts_with(|letter: char| letter.is_ascii_lowercase())
        && name.chars().all(|letter| matches!(letter, 'a'..='z' | '0'..='9' | '+' | '#' | '-'))
}
