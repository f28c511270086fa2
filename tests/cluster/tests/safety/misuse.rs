//! An ordinary account misuses the commands, on a cluster with the built-in defaults. The test is in `tests/misuse`.

use std::fs;

use tertulia_test_support::{Cluster, Member};
use tokio::process::Command;

use crate::messaging::cache::{API_KEY, API_KEY_HASH};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../misuse");
const TOKEN_SECRET: &str = "the secret with which the test's app signs";

/// The sections of the harness's configuration that say where things are. The others would change defaults.
const ADDRESSES: [&str; 6] = ["[cluster]", "[tls]", "[redis]", "[stores.", "[nodes.", "[routers."];

type Settings = &'static [(&'static str, &'static str)];

const SHORT_WAITS: Settings = &[("retention.file_grace_ms", "1000"), ("attachments.sweep_interval_ms", "1000")];
/// The limits of a minute let a day's requests through within seconds.
const SHORT_MINUTES: Settings = &[("limits.window_ms", "1000")];

/// A name that the test knows, and its settings.
type Variant = (&'static str, Settings);

const DEFAULTS: Variant = ("defaults", &[]);
const TEAMS: Variant = ("teams", &[("conversations.teams", "from_token"), ("auth.issuers.app.team_claim", "team")]);
const CLOSED: Variant = ("closed", &[("conversations.users_open_direct", "false")]);
const WITHOUT_REDIS: Variant = ("defaults", &[("redis.url", "none")]);

async fn run((variant, settings): Variant, waits: Settings, arguments: &str) {
    let builder =
        Cluster::builder().with_default_privacy().nodes(1).routers(1).stores(1).slots(4).long_timeouts().with_bucket();
    let app = [("auth.issuers.app.secret", TOKEN_SECRET), ("auth.api_keys.app", API_KEY_HASH)];
    let builder =
        app.iter().chain(settings).chain(waits).fold(builder, |builder, (key, value)| builder.set(key, value));
    let cluster = builder.start_servers().await;

    let config = fs::read_to_string(cluster.config_path()).unwrap();
    let sections = config.split("\n\n").filter(|section| ADDRESSES.iter().any(|it| section.starts_with(it)));
    fs::write(cluster.config_path(), Vec::from_iter(sections).join("\n\n")).unwrap();
    cluster.start(Member::Node(1));
    cluster.start(Member::Router(1));
    cluster.initialise().await;
    cluster.wait_ready(Member::Node(1)).await;
    cluster.wait_ready(Member::Router(1)).await;

    let mut node = Command::new("node");
    node.current_dir(FOLDER).args(arguments.split(' ')).kill_on_drop(true);
    node.env("TERTULIA_URL", cluster.router_url(1)).env("VARIANT", variant);
    node.env("TERTULIA_API_KEY", API_KEY).env("TERTULIA_TOKEN_SECRET", TOKEN_SECRET);
    assert!(
        node.status().await.expect("node starts").success(),
        "`node {arguments}` failed with the variant {variant}"
    );
    cluster.assert_no_errors();
}

async fn assert_bounded(variant: Variant) {
    run(variant, &[], "bounds.mjs minute").await;
    run(variant, SHORT_MINUTES, "bounds.mjs day").await;
}

#[tokio::test]
async fn a_few_seeds_of_misuse_do_no_harm_with_the_defaults() {
    run(DEFAULTS, SHORT_WAITS, "seeds.mjs 1 2").await;
}

#[tokio::test]
async fn a_few_seeds_of_misuse_do_no_harm_with_teams() {
    run(TEAMS, SHORT_WAITS, "seeds.mjs 3 2").await;
}

#[tokio::test]
async fn a_few_seeds_of_misuse_do_no_harm_where_users_open_no_conversations() {
    run(CLOSED, SHORT_WAITS, "seeds.mjs 5 2").await;
}

#[tokio::test]
async fn many_seeds_of_misuse_do_no_harm_with_the_defaults() {
    run(DEFAULTS, SHORT_WAITS, "seeds.mjs 101 40").await;
}

#[tokio::test]
async fn many_seeds_of_misuse_do_no_harm_with_teams() {
    run(TEAMS, SHORT_WAITS, "seeds.mjs 141 30").await;
}

#[tokio::test]
async fn many_seeds_of_misuse_do_no_harm_where_users_open_no_conversations() {
    run(CLOSED, SHORT_WAITS, "seeds.mjs 171 30").await;
}

#[tokio::test]
async fn what_one_user_can_cause_is_bounded_in_every_variant() {
    for variant in [DEFAULTS, TEAMS, CLOSED] {
        assert_bounded(variant).await;
    }
}

#[tokio::test]
async fn what_one_user_can_cause_is_bounded_without_redis() {
    assert_bounded(WITHOUT_REDIS).await;
}
