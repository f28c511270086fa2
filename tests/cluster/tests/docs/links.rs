//! Relative links, images and anchors resolve, as GitHub resolves them.

use std::collections::{HashMap, HashSet};

use crate::page::{Page, check_all, checkout_files, lines_of};

struct Targets {
    files: Vec<String>,
    /// By page, read when first linked to.
    anchors: HashMap<String, HashSet<String>>,
}

impl Targets {
    fn of_checkout() -> Self {
        Self { files: checkout_files(), anchors: HashMap::new() }
    }

    fn faults(&mut self, page: &Page) -> Vec<String> {
        self.anchors.insert(page.path.clone(), anchors(page));
        let dead = page.links.iter().filter(|link| !self.resolves(&page.path, &link.text));
        dead.map(|link| page.fault(link.line, format!("dead link: {}", link.text))).collect()
    }

    fn resolves(&mut self, from: &str, link: &str) -> bool {
        if link.contains("://") || link.starts_with("mailto:") {
            return true;
        }
        let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
        let Some(target) = (if path.is_empty() { Some(from.to_owned()) } else { join(from, path) }) else {
            return false;
        };
        let folder = format!("{target}/");
        if target != from && !self.files.iter().any(|file| *file == target || file.starts_with(&folder)) {
            return target.is_empty();
        }
        if anchor.is_empty() || !target.ends_with(".md") {
            return true;
        }
        self.anchors.entry(target).or_insert_with_key(|target| anchors(&Page::read(target))).contains(anchor)
    }
}

/// `None` if the path leaves the checkout.
fn join(from: &str, path: &str) -> Option<String> {
    let mut parts: Vec<&str> = if path.starts_with('/') { Vec::new() } else { from.split('/').collect() };
    parts.pop();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => _ = parts.pop()?,
            name => parts.push(name),
        }
    }
    Some(parts.join("/"))
}

fn anchors(page: &Page) -> HashSet<String> {
    let mut anchors: HashSet<String> = page.html_anchors.iter().cloned().collect();
    for heading in &page.headings {
        let mut slug = heading.to_lowercase().replace(' ', "-");
        slug.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));
        let (mut anchor, mut repeats) = (slug.clone(), 0);
        while !anchors.insert(anchor) {
            repeats += 1;
            anchor = format!("{slug}-{repeats}");
        }
    }
    anchors
}

#[test]
fn no_link_is_dead() {
    let mut targets = Targets::of_checkout();
    check_all(|page| targets.faults(page));
}

#[test]
fn dead_links_are_found() {
    let text = "# The `dm:send` command\n# Twice\n# Twice\n\
        [a](#the-dmsend-command) [b](#twice-1) [c](../README.md) [d](adr/) [e](https://example.org/x) `[f](none)`\n\
        [a](#twice-2)\n\
        ![a](none.png)\n\
        [a](../README.md#none)\n\
        [a](../../README.md)\n\
        a <img src=\"none.png\">\n";
    assert_eq!(lines_of(&Targets::of_checkout().faults(&Page::parse("docs/a.md", text))), [5, 6, 7, 8, 9]);
}
