//! Rooms in the kits, and `examples/rooms`. The cases are in `tests/browser/rooms`.

use std::fs;

use tertulia_test_support::{Cluster, PortBlock, browser, expo::FakeExpo};

use crate::clients::backend::{API_KEY, API_KEY_HASH};

async fn run(file: &str, teams: Option<&str>) {
    let (mut ports, expo) = (PortBlock::reserve(), FakeExpo::start().await);
    let site = format!("http://127.0.0.1:{}", ports.take());
    let builder = (Cluster::builder().nodes(1).routers(1).workers(1).stores(1).slots(4).with_bucket().long_timeouts())
        .set("auth.api_keys.test", API_KEY_HASH)
        .set("router.allowed_origins", &site)
        .set("limits.enabled", false);
    let builder = teams.into_iter().fold(builder, |builder, teams| builder.set("conversations.teams", teams));
    let cluster = expo.settings().into_iter().fold(builder, |builder, (key, value)| builder.set(&key, value));
    let cluster = cluster.start().await;

    let (url, expo_url) = (cluster.router_url(1), expo.url());
    let private_key = fs::read_to_string(cluster.folder().join("pki/jwt.key.pem")).unwrap();
    let variables = [
        ("TERTULIA_URL", url.as_str()),
        ("TERTULIA_SITE", &site),
        ("TERTULIA_EXPO_URL", &expo_url),
        ("TERTULIA_API_KEY", API_KEY),
        ("TERTULIA_PRIVATE_KEY", &private_key),
        ("TERTULIA_ISSUER", "tertulia-test"),
        ("TERTULIA_EXPORT", "rooms-app"),
    ];
    browser::run_tests(&format!("rooms/{file}"), &variables).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_chat_element_shows_a_room_to_a_viewer_who_is_not_a_member() {
    run("element.test.mjs", None).await;
}

#[tokio::test]
async fn the_live_stream_example_supports_visitors_heart_reactions_and_bans() {
    run("live.test.mjs", None).await;
}

#[tokio::test]
async fn comments_on_tasks_notify_only_followers() {
    run("tasks.test.mjs", Some("from_token")).await;
}

#[tokio::test]
async fn a_phone_watches_follows_and_moderates_a_room() {
    run("screens.test.mjs", None).await;
}

#[tokio::test]
async fn a_phone_is_notified_of_a_clubs_announcements() {
    run("club.test.mjs", None).await;
}
