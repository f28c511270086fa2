//! The app of docs/start/mobile.md, and the React Native provider. The cases are in `tests/mobile`.

use std::fs;

use tertulia_test_support::{Cluster, apns::FakeApns, browser, expo::FakeExpo};

use crate::clients::backend::{API_KEY, API_KEY_HASH};

async fn run(file: &str) {
    let (apns, expo) = (FakeApns::start().await, FakeExpo::start().await);
    let builder = (Cluster::builder().nodes(1).routers(1).workers(1).stores(1).slots(4).with_bucket().long_timeouts())
        .set("auth.api_keys.test", API_KEY_HASH)
        .set("router.allowed_origins", "*")
        .set("search.people", true);
    let settings = apns.settings().into_iter().chain(expo.settings());
    let cluster = settings.fold(builder, |builder, (key, value)| builder.set(&key, value)).start().await;

    let (url, expo_url) = (cluster.router_url(1), expo.url());
    let private_key = fs::read_to_string(cluster.folder().join("pki/jwt.key.pem")).unwrap();
    let variables = [
        ("TERTULIA_URL", url.as_str()),
        ("TERTULIA_EXPO_URL", &expo_url),
        ("TERTULIA_API_KEY", API_KEY),
        ("TERTULIA_PRIVATE_KEY", &private_key),
        ("TERTULIA_ISSUER", "tertulia-test"),
    ];
    browser::run_tests(&format!("../mobile/{file}"), &variables).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_guide_makes_an_app_that_chats_offline_and_is_notified() {
    run("guide.test.mjs").await;
}

#[tokio::test]
async fn the_provider_and_the_matching_phone_app_work_against_a_cluster() {
    run("provider.test.mjs").await;
}

#[tokio::test]
async fn the_marketplace_example_supports_guests_offers_voice_and_video() {
    run("marketplace.test.mjs").await;
}
