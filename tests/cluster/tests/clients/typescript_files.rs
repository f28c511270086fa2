//! Files and devices in the TypeScript client. The cases are in `client/typescript/tests/cluster/files.mjs`.

use tertulia_test_support::{Cluster, expo::FakeExpo};
use tokio::process::Command;

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../client/typescript/tests/cluster/files.mjs");

#[tokio::test]
async fn the_typescript_client_sends_and_caches_files_and_registers_devices() {
    let expo = FakeExpo::start().await;
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).with_bucket().long_timeouts();
    let cluster = builder.set_all(expo.settings()).start().await;
    let mut node = Command::new("node");
    node.arg(CASES).env("TERTULIA_URL", cluster.router_url(1)).kill_on_drop(true);
    assert!(node.status().await.expect("node starts").success());
    cluster.assert_no_errors();
}
