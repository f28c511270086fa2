//! A short tour of the elements in Firefox and in WebKit. The other tests use Chromium.

use tertulia_test_support::{Cluster, PortBlock, browser};

use crate::clients::backend::{API_KEY, API_KEY_HASH};

async fn tour(name: &str) {
    let mut ports = PortBlock::reserve();
    let port = ports.take().to_string();
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).with_bucket().long_timeouts();
    let cluster = builder.set("limits.enabled", false).set("auth.api_keys.test", API_KEY_HASH).start().await;
    let url = cluster.router_url(1);
    let variables = [
        ("TERTULIA_URL", url.as_str()),
        ("TERTULIA_BROWSER", name),
        ("TERTULIA_DRIVER_PORT", &port),
        ("TERTULIA_API_KEY", API_KEY),
    ];
    browser::run_tests("other-browsers.test.mjs", &variables).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn two_people_chat_in_firefox() {
    tour("firefox").await;
}

#[tokio::test]
async fn two_people_chat_in_webkit() {
    tour("webkit").await;
}
