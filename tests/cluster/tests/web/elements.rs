//! The custom elements, in pages of another origin than the router's. The cases are in `tests/browser/elements`.

use tertulia_test_support::{Cluster, PortBlock, browser};

use crate::clients::backend::{API_KEY, API_KEY_HASH};

/// `list` is the setting that has the site's origin.
async fn run(file: &str, list: &str) {
    let mut ports = PortBlock::reserve();
    let site = format!("http://127.0.0.1:{}", ports.take());
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).with_bucket().long_timeouts();
    let builder = builder.set("limits.enabled", false).set("auth.api_keys.test", API_KEY_HASH);
    let cluster = builder.set(list, &site).start().await;
    let url = cluster.router_url(1);
    let variables = [("TERTULIA_URL", url.as_str()), ("TERTULIA_SITE", &site), ("TERTULIA_API_KEY", API_KEY)];
    browser::run_tests(&format!("elements/{file}"), &variables).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_guides_page_chats_under_a_strict_content_security_policy() {
    run("guide.test.mjs", "router.allowed_origins").await;
}

#[tokio::test]
async fn elements_and_their_host_page_do_not_interfere_with_each_other() {
    run("host.test.mjs", "router.allowed_origins").await;
}

#[tokio::test]
async fn group_elements_support_polls_locations_pins_and_both_layouts() {
    run("groups.test.mjs", "router.allowed_origins").await;
}

#[tokio::test]
async fn an_agents_answer_is_drawn_stopped_and_approved() {
    run("answers.test.mjs", "router.allowed_origins").await;
}

#[tokio::test]
async fn the_npm_package_works_in_react_and_vue() {
    run("package.test.mjs", "router.allowed_origins").await;
}

#[tokio::test]
async fn elements_chat_with_the_default_origins_and_name_the_origins_setting() {
    run("default-origins.test.mjs", "router.dev_origins").await;
}

#[tokio::test]
async fn the_gallery_is_readable_in_every_layout() {
    browser::run_tests("gallery/elements.test.mjs", &[]).await;
}

#[tokio::test]
async fn the_gallery_follows_the_message_visibility_rules_and_keeps_unsent_input() {
    browser::run_tests("gallery/elements-rules.test.mjs", &[]).await;
}
