//! The manual's table of contents is complete: mdBook leaves out a page that it does not list.

use crate::page::{Page, checkout_files};

const SUMMARY: &str = "docs/SUMMARY.md";
/// The index of the decisions, which the book adds below it.
const DECISIONS: &str = "docs/adr/README.md";

#[test]
fn every_page_is_in_the_summary() {
    let mut listed: Vec<String> = Page::read(SUMMARY).links.iter().map(|link| format!("docs/{}", link.text)).collect();
    listed.extend(Page::read(DECISIONS).links.iter().map(|link| format!("docs/adr/{}", link.text)));
    let mut pages = checkout_files();
    pages.retain(|path| path.starts_with("docs/") && path.ends_with(".md") && path != SUMMARY);
    assert!(!pages.is_empty(), "no page to check");
    pages.retain(|path| !listed.contains(path));
    assert!(pages.is_empty(), "add these pages to {SUMMARY}, or decisions to {DECISIONS}: {pages:?}");
}
