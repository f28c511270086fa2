//! The tests that `docs/concepts/security.md` names as proof exist.

use std::fs;

use crate::page::{Page, checkout_files, root};

#[test]
fn every_test_that_the_security_page_names_exists() {
    let sources = checkout_files().into_iter().filter(|path| path.ends_with(".rs"));
    let code: String = sources.filter_map(|path| fs::read_to_string(root().join(path)).ok()).collect();
    let page = Page::read("docs/concepts/security.md");
    let sentences: Vec<_> = page.spans.iter().filter(|span| span.text.matches('_').count() >= 3).collect();
    assert!(sentences.len() > 20);
    let missing = sentences.iter().filter(|name| !code.contains(&format!("fn {}(", name.text)));
    assert_eq!(missing.map(|name| page.fault(name.line, &name.text)).collect::<Vec<_>>(), [""; 0]);
}
