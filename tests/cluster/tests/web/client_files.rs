//! The TypeScript client's file store for browsers. The case is in `tests/browser/files.test.mjs`.

use tertulia_test_support::{Cluster, browser};

#[tokio::test]
async fn a_browser_keeps_files_across_reloads() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).with_bucket().long_timeouts().start().await;
    browser::run_tests("files.test.mjs", &[("TERTULIA_URL", &cluster.router_url(1))]).await;
    cluster.assert_no_errors();
}
