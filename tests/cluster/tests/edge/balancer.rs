//! Routers behind HAProxy, as `deploy/haproxy` configures it: they are restarted while people chat, and nobody notices.

use std::net::SocketAddr;

use crate::fixtures::talking::Talking;
use tertulia_test_support::{Balancer, Client, Cluster, Device, HttpResponse, Member, client::hello, eventually, http};
use tertulia_wire::client::Format;

const ROUTERS: u32 = 3;
const PAIRS: u32 = 4;

/// Waits until clients are on it.
async fn has_clients(cluster: &Cluster, router: Member) {
    eventually(&format!("clients to be on {router}"), async || {
        (cluster.metric(router, "active_websocket_connections").await > 0.0).then_some(())
    })
    .await;
}

#[tokio::test]
async fn all_routers_are_restarted_one_after_the_other_and_no_send_fails() {
    // Hold commands for longer than a loaded machine can stall.
    let cluster = Cluster::builder().routers(ROUTERS).set("router.hold_ms", 30_000).start().await;
    let balancer = Balancer::start(&cluster).await;
    let mut devices = Vec::new();
    for pair in 0..PAIRS {
        let a = Device::new(&cluster, 1, &format!("a{pair}"), pair.into()).await.through(balancer.ws_url());
        let b = Device::new(&cluster, 1, &format!("b{pair}"), (PAIRS + pair).into()).await.through(balancer.ws_url());
        devices.push([a, b]);
    }
    let talking = Talking::between(devices);
    for router in (1..=ROUTERS).map(Member::Router) {
        has_clients(&cluster, router).await;
        let status = cluster.terminate(router).await;
        assert!(status.success(), "a stop that was asked for: {status}");
        cluster.start(router);
        cluster.wait_ready(router).await;
        eventually("the balancer to have it back", async || balancer.sends_to(router).await.then_some(())).await;
    }
    // The last router has no client yet, so the balancer sends the next one there.
    let mut late = Client::connect(&balancer.ws_url(), Format::Json).await;
    late.hello(hello(&cluster.token("late").await)).await;
    for router in (1..=ROUTERS).map(Member::Router) {
        has_clients(&cluster, router).await;
    }
    late.close().await;

    for device in talking.end(&cluster, 1).await.into_iter().flatten() {
        assert!(device.goaways() > 0 && device.welcomes() > 1, "everybody was told to go, and came back");
        assert_eq!(device.turned_away(), 0, "whoever came was welcome at once");
        assert_eq!(device.put_off(), [], "a router answers what it has taken, also while it stops");
    }
    cluster.assert_no_errors();
}

/// The answer to a client that says it is at another address.
async fn ask(address: SocketAddr, path: &str) -> HttpResponse {
    http::with_headers(address, &[("X-Forwarded-For", "192.0.2.7")], "GET", path, None).await.expect("a response")
}

#[tokio::test]
async fn the_balancer_ignores_spoofed_client_addresses_and_hides_metrics_and_health() {
    let cluster = Cluster::builder()
        .nodes(1)
        .routers(1)
        .set("limits.enabled", true)
        .set("limits.requests_per_address", 1)
        .set("router.trusted_proxies", "127.0.0.1")
        .start()
        .await;
    let balancer = Balancer::start(&cluster).await;
    let (behind, before) = (cluster.address(Member::Router(1)), balancer.address());
    for _ in 0..3 {
        // This machine itself is not limited.
        assert_eq!(ask(before, "/v1/openapi.json").await.status, 200);
    }
    assert_eq!(ask(behind, "/v1/openapi.json").await.status, 200);
    assert_eq!(ask(behind, "/v1/openapi.json").await.status, 429, "a proxy's word counts");
    for path in ["/metrics", "/health/ready"] {
        assert_eq!(ask(before, path).await.status, 404, "{path}");
    }
    assert_eq!(ask(behind, "/health/ready").await.status, 200);
}
