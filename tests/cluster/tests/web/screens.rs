//! The React Native screens, exported for the web. The cases are in `tests/browser/screens.test.mjs`.

use tertulia_test_support::{Cluster, browser};

use crate::messaging::cache::{API_KEY, API_KEY_HASH};

#[tokio::test]
async fn every_screen_works_at_the_size_of_a_phone() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).with_bucket().long_timeouts();
    let builder = builder.set("search.people", true).set("limits.enabled", false);
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let url = cluster.router_url(1);
    browser::run_tests("screens.test.mjs", &[("TERTULIA_URL", url.as_str()), ("TERTULIA_API_KEY", API_KEY)]).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_phone_browses_a_teams_groups() {
    super::app_rules::run_with_teams("teams-screens.test.mjs").await;
}

#[tokio::test]
async fn the_phones_gallery_is_readable_and_follows_the_message_visibility_rules() {
    browser::run_tests("gallery/phone.test.mjs", &[("TERTULIA_EXPORT", "gallery-app")]).await;
}
