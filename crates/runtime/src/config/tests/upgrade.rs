//! A copy of the previous release's `cluster.toml`.

use super::{SMALLEST, read, refused};

const RELEASED_FILE: &str = include_str!("../../../../../tests/releases/0.6.0/cluster.toml");
/// Its lines whose values are gone, in the order in which they are refused.
const GONE: [&str; 4] = [
    "forwards_need_source = false",
    "strict_teams = false",
    "users_use_pseudonyms = true",
    "hide_user_streams = false",
];
const SECRET: &str = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

fn upgraded_file() -> String {
    GONE.iter().fold(RELEASED_FILE.to_owned(), |text, line| text.replace(line, ""))
}

#[test]
fn each_value_that_is_gone_is_refused_with_its_line_and_the_upgrade_step() {
    let mut text = RELEASED_FILE.to_owned();
    for line in GONE {
        let number = text.lines().position(|it| it == line).unwrap() + 1;
        let error = refused(&text, &[], &[]);
        assert!(error.starts_with(&format!("cluster.toml:{number}: ")) && error.contains("remove the key"), "{error}");
        text = text.replace(line, "");
    }
    read(&text, &[], &[]).unwrap();
}

#[test]
fn a_removed_key_is_accepted_with_the_value_that_remains() {
    let text = format!("{SMALLEST}[conversations]\nstrict_teams = true\n");
    let variable = ("TERTULIA__MODERATION__HIDE_USER_STREAMS", "true");
    let config = read(&text, &[variable], &["conversations.users_use_pseudonyms=false"]).unwrap();
    assert_eq!(config, read(SMALLEST, &[], &[]).unwrap());
    assert!(refused(SMALLEST, &[(variable.0, "false")], &[]).contains("now always true"));
}

#[test]
fn the_former_defaults_that_a_copy_keeps_are_named() {
    let sets = [
        "moderation.hook.url=https://app.example/check",
        &format!("moderation.hook.secret={SECRET}"),
        "webhooks.url=https://app.example/events",
        &format!("webhooks.secret={SECRET}"),
        "conversations.users_open_direct=false",
    ];
    let named = |text: &str| format!("{:?}", read(text, &[], &sets).unwrap().former_defaults());
    assert_eq!(named(SMALLEST), "[]");
    let found = named(&upgraded_file());
    for key in ["moderation.hook.unanswered", "conversations.users_create_groups", "webhooks.events"] {
        assert!(found.contains(key), "{key}: {found}");
    }
}
