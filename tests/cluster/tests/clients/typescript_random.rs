//! The TypeScript client with its views and the composer, on two devices that act at random. The test is
//! `client/typescript/tests/cluster/random/random.mjs`.

use tertulia_test_support::Cluster;
use tokio::process::Command;

const TEST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../client/typescript/tests/cluster/random/random.mjs");

async fn run_seeds(first: u32, count: u32) {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    let cluster = builder.set("limits.enabled", false).start().await;
    let mut node = Command::new("node");
    node.arg(TEST).args([first.to_string(), count.to_string()]);
    node.env("TERTULIA_URL", cluster.router_url(1)).kill_on_drop(true);
    assert!(node.status().await.expect("node starts").success());
    cluster.assert_no_errors();
}

#[tokio::test]
async fn three_seeds_of_random_actions_leave_clients_consistent_and_lose_no_text() {
    run_seeds(1, 3).await;
}

#[tokio::test]
async fn more_seeds_of_random_actions_leave_clients_consistent_and_lose_no_text() {
    run_seeds(4, 13).await;
}
