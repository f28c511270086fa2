//! The TypeScript client in Hermes, React Native's JavaScript engine, on a real cluster. The story is in
//! `client/react/tests/hermes`.

use std::process::Command;

use tertulia_test_support::{Cluster, terminal::run};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_client_with_sqlite_files_views_and_push_runs_in_hermes() {
    let cluster = Cluster::builder().nodes(1).routers(1).long_timeouts().with_bucket().start().await;
    let mut node = Command::new("node");
    node.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../../client/react/tests/hermes/run.mjs"))
        .arg(cluster.router_url(1));
    let output = run(node).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
    cluster.assert_no_errors();
}

#[tokio::test]
async fn hermes_parses_markdown_as_node_does() {
    let mut node = Command::new("node");
    node.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/../../client/react/tests/hermes/markdown.mjs"));
    let output = run(node).await;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
