//! No limit goes untried without a reason.

use std::{collections::BTreeSet, fs, path::Path};

use super::stage::Stage;

enum Untried {
    /// By this test, in this file.
    Tested(&'static str, &'static str),
    Because(&'static str),
}

use Untried::{Because, Tested};

const DEFAULT: Untried = Because("a default, which no request can exceed");
const WINDOW: Untried = Because("how far back the server looks: nothing is refused");
const TIME: Untried = Because("a setting of the rate limits, and no limit");
const DAILY: Untried =
    Tested("people_and_uploads_have_daily_limits_with_and_without_redis", "tests/cluster/tests/app/direct/contacts.rs");
const STREAMS: Untried = Tested("streams_are_bounded_and_expire", "node/src/log/append/tests/live.rs");

/// Constants of `crates/wire/src/limits.rs` and keys of `[limits]`.
const UNTRIED: [(&str, Untried); 33] = [
    ("CLIENT_LIMITS", Because("the list of the others")),
    ("SERVER_FRAME_BYTES", Because("bounds what the server sends; asserted at compile time")),
    ("HISTORY_PAGE_BYTES", Because("ends a page of history early: nothing is refused")),
    ("ERROR_MESSAGE_BYTES", Because("cuts the server's own texts")),
    ("TYPING_EXPIRES_MS", Because("a time that the server tells clients")),
    ("STREAM_EXPIRES_MS", STREAMS),
    ("STREAMS_MAX", STREAMS),
    ("STREAMS_PER_USER_MAX", STREAMS),
    ("HISTORY_PAGE_DEFAULT", DEFAULT),
    ("SYNC_PAGE_DEFAULT", DEFAULT),
    ("PREVIEWS_DEFAULT", DEFAULT),
    ("PREVIEW_PAGE_BYTES", Because("ends a page of previews early: nothing is refused")),
    ("PREVIEW_TEXT_BYTES", Because("cuts a text in a reply: nothing is refused")),
    ("MEMBERS_PAGE_DEFAULT", DEFAULT),
    ("BLOCKS_PAGE_DEFAULT", DEFAULT),
    ("DEVICE_QUEUE_PAGE_DEFAULT", DEFAULT),
    ("BACKUP_PAGE_DEFAULT", DEFAULT),
    ("SEARCH_PAGE_DEFAULT", DEFAULT),
    ("THREADS_EVENTS_MAX", WINDOW),
    ("RECEIPT_EVENTS", WINDOW),
    ("POLL_OPTIONS_MAX", Because("a text with more options is no poll: nothing is refused")),
    ("UNREADABLE_MAX", Because("old ranges give way: nothing is refused")),
    ("UNREADABLE_OF_PAIR_MAX", Because("old ranges give way: nothing is refused")),
    ("SEARCH_CONVERSATIONS_MAX", WINDOW),
    ("people_per_day", DAILY),
    ("upload_mib_per_day", DAILY),
    ("window_ms", TIME),
    ("redis_patience_ms", TIME),
    (
        "CLUSTER_FRAME_BYTES",
        Tested("a_frame_above_the_limit_is_refused_by_its_length_alone", "crates/wire/src/cluster/codec/tests.rs"),
    ),
    (
        "ENCRYPTED_MEMBERS_MAX",
        Tested("an_encrypted_group_has_a_member_limit", "tests/cluster/tests/app/direct/encrypted.rs"),
    ),
    (
        "TEAM_BYTES",
        Tested(
            "user_per_team_prefixes_the_user_id_with_the_team_and_the_apps_own_tokens_give_a_locked_name",
            "router/src/auth/tests/issuers.rs",
        ),
    ),
    ("BACKUP_ENTRIES_MAX", Tested("a_backup_is_read_as_it_was_put_and_can_be_emptied", "node/tests/store_keys.rs")),
    (
        "SCHEDULED_BYTES",
        Tested(
            "scheduled_messages_have_count_and_byte_limits_and_cancelling_frees_quota",
            "node/tests/store_schedule.rs",
        ),
    ),
];

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)).unwrap()
}

fn stated() -> BTreeSet<String> {
    let is_constant =
        |name: &&str| name.chars().all(|letter| letter.is_ascii_uppercase() || "_0123456789".contains(letter));
    let source = read("crates/wire/src/limits.rs");
    let names =
        source.lines().filter_map(|line| Some(line.trim().trim_start_matches("pub const ").split_once(": ")?.0));
    let config = read("cluster.toml");
    let limits = config.lines().skip_while(|line| *line != "[limits]").take_while(|line| !line.is_empty());
    let defaults = limits.filter_map(|line| line.strip_prefix('#')?.split_once(" = "));
    let keys = defaults.filter(|(_, value)| value.parse::<u64>().is_ok()).map(|(key, _)| key.trim_start());
    names.filter(is_constant).chain(keys).map(str::to_owned).collect()
}

pub fn assert_tried(stage: &Stage) {
    let (mut stated, tried) = (stated(), stage.tried.borrow());
    for (name, reason) in UNTRIED {
        assert!(stated.remove(name), "there is no limit {name}");
        match reason {
            Tested(test, file) => assert!(read(file).contains(&format!("fn {test}(")), "{file} has no test {test}"),
            Because(reason) => assert!(!tried.contains(name), "{name} is tried, although: {reason}"),
        }
    }
    stated.retain(|name| !tried.contains(name.as_str()));
    assert!(stated.is_empty(), "neither a case nor a reason: {stated:?}");
}
