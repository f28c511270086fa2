//! The manual's table of contents is complete: mdBook leaves out a page that it does not list.

use crate::page::{Page, checkout_files};

const SUMMARY: &str = "docs/SUMMARY.md";

#[test]
fn every_page_is_in_the_summary() {
    let listed: Vec<String> = Page::read(SUMMARY).links.iter().map(|link| format!("docs/{}", link.text)).collect();
    let mut pages = checkout_files();
    pages.retain(|path| path.starts_with("docs/") && path.ends_with(".md") && path != SUMMARY);
    assert!(!pages.is_empty(), "no page to check");
    pages.retain(|path| !listed.contains(path));
    assert!(pages.is_empty(), "add these pages to {SUMMARY}: {pages:?}");
}
