//! `cluster.toml` describes every key, and `docs/reference/configuration.md` is generated from it.

mod page;

use std::{env, fs};

use super::{REPOSITORY_FILE, SMALLEST, read};
use crate::config::{Problem, secret_files::SECRETS};

/// Sections that are read as maps, so serde does not know their keys.
const MAPS: [&str; 3] = ["auth.api_keys", "router.min_client_version", "push.templates.LANGUAGE.TYPE"];

/// The keys that the code accepts after `prefix`, taken from the error for an unknown one.
fn accepted_keys(prefix: &str) -> &'static [&'static str] {
    match read(SMALLEST, &[], &[&format!("{prefix}!=1")]).unwrap_err().problem {
        Problem::UnknownKey { key, allowed, .. } if key == "!" => allowed,
        other => panic!("{prefix}: {other}"),
    }
}

#[test]
fn the_configuration_reference_has_exactly_the_keys_of_the_code() {
    let sections = page::parse(REPOSITORY_FILE, SECRETS);
    let has_section = |name: &str| sections.iter().any(|it| format!("{}.", it.name).starts_with(&format!("{name}.")));
    for name in accepted_keys("") {
        assert!(has_section(name), "cluster.toml lacks [{name}]");
    }
    for section in sections.iter().filter(|it| !MAPS.contains(&it.name)) {
        let prefix = format!("{}.", section.name);
        let mut accepted = accepted_keys(&prefix).to_vec();
        accepted.retain(|key| !has_section(&format!("{prefix}{key}")));
        accepted.sort_unstable();
        let mut described: Vec<&str> = section.keys.iter().map(|key| key.secret.unwrap_or(key.name)).collect();
        described.sort_unstable();
        assert_eq!(described, accepted, "[{}] in cluster.toml (left) and in the code (right)", section.name);
    }
}

#[test]
fn each_default_that_the_repositorys_file_shows_is_the_built_in_one() {
    let (built_in, sections) = (read(REPOSITORY_FILE, &[], &[]).unwrap(), page::parse(REPOSITORY_FILE, SECRETS));
    assert!(page::defaults(&sections).count() > 100);
    for (section, line) in page::defaults(&sections) {
        let header = format!("\n[{section}]\n");
        assert!(REPOSITORY_FILE.contains(&header), "{line}: [{section}] is commented out");
        let set = read(&REPOSITORY_FILE.replace(&header, &format!("{header}{line}\n")), &[], &[]).unwrap();
        assert!(set == built_in, "[{section}] {line} is not the default");
    }
}

#[test]
fn the_configuration_reference_is_current() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/configuration.md");
    let page = page::render(&page::parse(REPOSITORY_FILE, SECRETS));
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(file, &page).unwrap();
    }
    assert!(
        fs::read_to_string(file).is_ok_and(|text| text == page),
        "docs/reference/configuration.md is out of date: run UPDATE_DOCS=1 scripts/test reference_is_current"
    );
}
