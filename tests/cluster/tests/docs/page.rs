//! A Markdown page, parsed into what the tests look at.

use std::{
    fmt::Display,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

#[derive(Debug, Default)]
pub struct Page {
    /// From the root of the checkout.
    pub path: String,
    pub blocks: Vec<Block>,
    /// Code in running text.
    pub spans: Vec<Located>,
    /// Targets of links and images.
    pub links: Vec<Located>,
    pub headings: Vec<String>,
    /// `id` and `name` attributes in HTML.
    pub html_anchors: Vec<String>,
    /// Lines of markers that no block follows.
    pub stray_markers: Vec<usize>,
}

#[derive(Debug)]
pub struct Located {
    pub line: usize,
    pub text: String,
}

/// A fenced code block.
#[derive(Debug)]
pub struct Block {
    /// Of the opening fence, from 1.
    pub line: usize,
    pub language: String,
    pub marker: Option<Marker>,
    pub text: String,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Marker {
    File(String),
    Tested(String),
    NotRun(String),
}

impl Marker {
    fn parse(html: &str) -> Option<Self> {
        let (kind, value) = html.trim().strip_prefix("<!--")?.strip_suffix("-->")?.split_once(':')?;
        let value = value.trim().to_owned();
        match kind.trim() {
            "file" => Some(Self::File(value)),
            "tested" => Some(Self::Tested(value)),
            "not run" => Some(Self::NotRun(value)),
            _ => None,
        }
    }
}

impl Block {
    pub fn is_run(&self) -> bool {
        self.language == "sh" && self.marker.is_none()
    }
}

impl Page {
    pub fn read(path: &str) -> Self {
        Self::parse(path, &fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}")))
    }

    pub fn parse(path: &str, text: &str) -> Self {
        let mut page = Self { path: path.to_owned(), ..Self::default() };
        let line_ends: Vec<usize> = text.match_indices('\n').map(|(at, _)| at).collect();
        let (mut marker, mut block, mut heading) = (None, None::<Block>, None::<String>);
        for (event, range) in Parser::new_ext(text, Options::ENABLE_TABLES).into_offset_iter() {
            let line = line_ends.partition_point(|end| *end < range.start) + 1;
            match event {
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
                    let language = info.split([' ', ',']).next().unwrap_or_default().to_owned();
                    let marker = marker.take().map(|(_, marker)| marker);
                    block = Some(Block { line, language, marker, text: String::new() });
                }
                Event::End(TagEnd::CodeBlock) => page.blocks.extend(block.take()),
                Event::Start(Tag::Heading { .. }) => heading = Some(String::new()),
                Event::End(TagEnd::Heading(_)) => page.headings.extend(heading.take()),
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    page.links.push(Located { line, text: dest_url.into_string() });
                }
                Event::Text(text) => {
                    page.stray_markers.extend(marker.take().map(|(line, _)| line));
                    if let Some(open) = block.as_mut().map(|block| &mut block.text).or(heading.as_mut()) {
                        open.push_str(&text);
                    }
                }
                Event::Code(code) => {
                    if let Some(heading) = &mut heading {
                        heading.push_str(&code);
                    }
                    page.spans.push(Located { line, text: code.into_string() });
                }
                Event::Html(html) | Event::InlineHtml(html) => {
                    if let Some(next) = Marker::parse(&html) {
                        page.stray_markers.extend(marker.replace((line, next)).map(|(line, _)| line));
                    }
                    page.links.extend(attributes(&html, &["href", "src", "srcset"]).map(|text| Located { line, text }));
                    page.html_anchors.extend(attributes(&html, &["id", "name"]));
                }
                _ => {}
            }
        }
        page.stray_markers.extend(marker.map(|(line, _)| line));
        page
    }

    /// A line of a failure's message.
    pub fn fault(&self, line: usize, what: impl Display) -> String {
        format!("{}:{line}: {what}", self.path)
    }
}

fn attributes<'a>(html: &'a str, names: &'a [&str]) -> impl Iterator<Item = String> + 'a {
    let values = move |name: &&str| -> Vec<String> {
        let opening = format!(" {name}=\"");
        html.split(opening.as_str()).skip(1).filter_map(|rest| Some(rest.split_once('"')?.0.to_owned())).collect()
    };
    names.iter().flat_map(values)
}

pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap()
}

/// The files that a commit of everything would contain.
pub fn checkout_files() -> Vec<String> {
    let mut git = Command::new("git");
    let listed = git.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]).current_dir(root());
    let listed = listed.output().expect("git is installed");
    assert!(listed.status.success(), "git ls-files: {}", String::from_utf8_lossy(&listed.stderr));
    let (root, paths) = (root(), String::from_utf8(listed.stdout).unwrap());
    paths.split('\0').filter(|path| root.join(path).is_file()).map(str::to_owned).collect()
}

/// Fails with all faults that `check` finds in the checkout's Markdown files.
pub fn check_all(check: impl FnMut(&Page) -> Vec<String>) {
    let only = std::env::var("TERTULIA_DOCS_PAGE").ok();
    let is_wanted = |path: &&String| path.ends_with(".md") && only.as_ref().is_none_or(|only| only == *path);
    let pages: Vec<Page> = checkout_files().iter().filter(is_wanted).map(|path| Page::read(path)).collect();
    assert!(!pages.is_empty(), "no page to check");
    let faults: Vec<String> = pages.iter().flat_map(check).collect();
    assert!(faults.is_empty(), "\n{}\n", faults.join("\n"));
}

/// The lines that faults name: for the tests of the checks themselves.
pub fn lines_of(faults: &[String]) -> Vec<usize> {
    faults.iter().map(|fault| fault.split(':').nth(1).unwrap().parse().unwrap()).collect()
}
