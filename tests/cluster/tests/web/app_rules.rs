//! The chat page under an app's rules. The cases are in `tests/browser/app.test.mjs` and `teams.test.mjs`.

use tertulia_test_support::{Cluster, browser};

use crate::messaging::cache::{API_KEY, API_KEY_HASH};

#[tokio::test]
async fn the_page_follows_the_conversation_rules_set_by_the_back_end() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    let builder = builder.set("conversations.users_open_direct", false);
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let url = cluster.router_url(1);
    browser::run_tests("app.test.mjs", &[("TERTULIA_URL", url.as_str()), ("TERTULIA_API_KEY", API_KEY)]).await;
    cluster.assert_no_errors();
}

/// Runs a file of browser tests on a cluster with teams, whose app owns names and pictures.
pub async fn run_with_teams(file: &str) {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    let builder = builder.set("conversations.teams", "from_token").set("profiles.users_edit", "custom");
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let url = cluster.router_url(1);
    let variables = [("TERTULIA_URL", url.as_str()), ("TERTULIA_API_KEY", API_KEY), ("TERTULIA_EXPORT", "teams-app")];
    browser::run_tests(file, &variables).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_page_browses_a_teams_groups() {
    run_with_teams("teams.test.mjs").await;
}
