//! `tertulia-react-native-encryption`: its engines, Hermes, and the provider beside the terminal chat and the page.

use std::process::Command;

use tertulia_test_support::{Cluster, binary, browser, expo::FakeExpo, terminal::run};

use super::messages::{files_with, save_redis};
use crate::fixtures::tables::tables_with;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// In every text, file and file name that the story encrypts.
const CANARY: &str = "nightjar4711";

async fn node(arguments: &[&str]) {
    let mut node = Command::new("node");
    node.args(arguments).current_dir(ROOT);
    let output = run(node).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
}

#[tokio::test]
async fn both_crypto_engines_match_the_test_vectors() {
    node(&["--test", "client/react/encryption/tests/engines.test.mjs"]).await;
}

#[tokio::test]
async fn an_app_that_is_killed_at_any_write_loses_nothing() {
    node(&["--test", "client/react/encryption/tests/kills.test.mjs"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_engines_run_in_hermes_with_the_same_keys() {
    let cluster = Cluster::builder().nodes(1).routers(1).long_timeouts().start().await;
    node(&["client/react/tests/hermes/encryption.mjs", &cluster.router_url(1)]).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_phone_and_terminals_share_a_group_and_the_cluster_has_none_of_its_text() {
    leaves_no_text("encryption.test.mjs").await;
}

#[tokio::test]
async fn the_example_app_the_chat_page_and_terminals_share_a_group() {
    leaves_no_text("encrypted-example.test.mjs").await;
}

async fn leaves_no_text(story: &str) {
    let expo = FakeExpo::start().await;
    let builder = Cluster::builder().nodes(1).routers(1).workers(1).stores(1).slots(4).with_bucket().long_timeouts();
    let builder = builder.set("router.allowed_origins", "*");
    let cluster = expo.settings().into_iter().fold(builder, |it, (key, value)| it.set(&key, value)).start().await;

    let (url, expo_url, terminal) = (cluster.router_url(1), expo.url(), binary("tertulia").display().to_string());
    let variables = [
        ("TERTULIA_URL", url.as_str()),
        ("TERTULIA_EXPO_URL", &expo_url),
        ("TERTULIA_TERMINAL", &terminal),
        ("TERTULIA_CANARY", CANARY),
    ];
    browser::run_tests(&format!("../mobile/{story}"), &variables).await;

    assert!(!tables_with(&cluster, 1, "Trip").await.is_empty(), "the search finds what is not encrypted");
    let mut found = tables_with(&cluster, 1, CANARY).await;
    save_redis(&cluster).await;
    files_with(cluster.folder(), CANARY.as_bytes(), &mut found);
    found.extend(expo.accepted().iter().map(ToString::to_string).filter(|push| push.contains(CANARY)));
    assert_eq!(found, Vec::<String>::new());
    cluster.assert_no_errors();
}
