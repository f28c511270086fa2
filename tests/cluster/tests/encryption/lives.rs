//! Random lives of users with Rust and JavaScript devices: what was shown as sent can be read, and a directory that lies gets
//! no key that the threat model denies it. The test is `lives/run.mjs`. In `lives/reading`, what is marked as read was shown.

use std::{ops::RangeInclusive, process::Stdio};

use tertulia_test_support::{Cluster, bindings::python_with_the_package};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    process::Command,
};

use super::trust::{API_KEY, API_KEY_HASH};

const TEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/encryption/lives/run.mjs");
const READING_TEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/encryption/lives/reading/run.mjs");

/// As `scripts/restore` does it.
async fn restore(cluster: &Cluster, put_stores_back: impl Future<Output = ()>) {
    let servers = Vec::from_iter(cluster.members().into_iter().filter(|it| it.is_ours()));
    servers.iter().for_each(|it| cluster.kill(*it));
    put_stores_back.await;
    std::fs::remove_dir_all(cluster.folder().join("data")).expect("it can be removed");
    servers.iter().for_each(|it| cluster.start(*it));
    cluster.ctl_ok(&["init", "--adopt"]);
    for server in servers {
        cluster.wait_ready(server).await;
    }
}

/// `READING_SEEDS` chooses others, as in `7 9`.
async fn run_reading_seeds(seeds: &str) {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    let cluster = builder.set("limits.enabled", false).set("auth.api_keys.test", API_KEY_HASH).start().await;
    let mut node = Command::new("node");
    node.arg(READING_TEST).args(std::env::var("READING_SEEDS").as_deref().unwrap_or(seeds).split(' '));
    node.env("TERTULIA_URL", cluster.router_url(1)).env("TERTULIA_API_KEY", API_KEY).env("TMPDIR", cluster.folder());
    node.env("TERTULIA_PYTHON", python_with_the_package(cluster.folder()));
    let mut node = node.stdin(Stdio::piped()).stdout(Stdio::piped()).kill_on_drop(true).spawn().expect("node starts");
    let (mut answers, mut requests) = (node.stdin.take().unwrap(), BufReader::new(node.stdout.take().unwrap()).lines());
    let mut copy = None;
    while let Some(request) = requests.next_line().await.unwrap() {
        match request.as_str() {
            "copy" => copy = Some(cluster.copy_stores().await),
            "restore" => restore(&cluster, cluster.put_stores_back(copy.take().expect("a copy"))).await,
            other => panic!("an unknown request: {other}"),
        }
        answers.write_all(b"done\n").await.unwrap();
    }
    assert!(node.wait().await.expect("node ends").success());
}

/// Each run is a mode of the test, with its seeds.
async fn run_seeds(runs: &[(&str, RangeInclusive<u32>)]) {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    let cluster = builder.set("limits.enabled", false).start().await;
    let python = python_with_the_package(cluster.folder());
    // All at once: a life mostly waits.
    let lives = runs.iter().map(|(mode, seeds)| {
        let mut node = Command::new("node");
        node.arg(TEST).arg(mode).args([seeds.start(), seeds.end()].map(u32::to_string)).kill_on_drop(true);
        node.env("TERTULIA_URL", cluster.router_url(1)).env("TERTULIA_PYTHON", &python).env("TMPDIR", cluster.folder());
        node.spawn().expect("node starts")
    });
    for mut life in lives.collect::<Vec<_>>() {
        assert!(life.wait().await.expect("node ends").success());
    }
    cluster.assert_no_errors();
}

#[tokio::test]
async fn encryption_invariants_hold_for_a_few_random_seeds() {
    run_seeds(&[("honest", 1..=2), ("lying", 1..=1)]).await;
}

#[tokio::test]
async fn sent_messages_can_be_decrypted_in_random_scenarios() {
    run_seeds(&[("honest", 3..=22), ("honest", 23..=41), ("honest", 42..=60)]).await;
}

#[tokio::test]
async fn a_malicious_key_directory_obtains_no_key_that_it_is_denied() {
    run_seeds(&[("lying", 2..=11), ("lying", 12..=20)]).await;
}

#[tokio::test]
async fn read_marks_match_what_was_displayed_for_a_few_random_seeds() {
    run_reading_seeds("1 3").await;
}

#[tokio::test]
async fn read_marks_match_what_was_displayed_for_fifty_random_seeds() {
    run_reading_seeds("4 53").await;
}

#[tokio::test]
async fn read_marks_match_what_was_displayed_for_fifty_more_random_seeds() {
    run_reading_seeds("54 103").await;
}
