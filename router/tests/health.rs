//! What a router answers over plain HTTP: its readiness, and the other pages of the client port.

use std::{assert_matches, net::SocketAddr};

use tertulia_shard_map::{Change, Level, apply};
use tertulia_test_support::{HttpResponse, eventually};
use tertulia_wire::{
    client::{Format, Reply},
    cluster::OLDEST,
};

use crate::fake::{
    self, Cluster,
    client::{TestClient, get, hello, token, user},
};

/// The answer about readiness that has `text` in it.
async fn health(address: SocketAddr, text: &str) -> HttpResponse {
    eventually(&format!("an answer with {text}"), async || {
        Some(get(address, "/health/ready").await).filter(|answer| answer.body.contains(text))
    })
    .await
}

#[tokio::test]
async fn a_router_stays_ready_while_it_reaches_any_node_and_warns_of_those_that_are_away() {
    let cluster = Cluster::start(&[]).await;
    let owner = cluster.node(1).await;
    let _other = cluster.node(2).await;
    let address = cluster.router.address;
    let well = health(address, r#""reasons":[],"warnings":[]"#).await;
    assert_eq!(well.status, 200, "{well:?}");
    owner.die().await;
    let away = health(address, r#""warnings":["node 1 is not connected"]"#).await;
    assert!(away.status == 200 && away.body.contains(r#""reasons":[]"#), "{away:?}");
    cluster.stop().await;
}

#[tokio::test]
async fn a_router_is_not_ready_and_welcomes_nobody_until_the_cluster_has_the_oldest_supported_level() {
    let mut cluster = Cluster::start(&["router.hold_ms=500"]).await;
    cluster.map = fake::map(&cluster.addresses, Level::new(OLDEST.get() - 1));
    let node = cluster.node(1).await;
    node.until("the router asks for the map", |memory| !memory.watchers.is_empty()).await;
    let address = cluster.router.address;
    let mut client = TestClient::connect(address, Format::Json).await;
    let id = client.send(&hello(Some(token(address, "ana").await))).await;
    assert_matches!(client.reply(id).await, Reply::Error(error) if error.retryable);
    assert_eq!(get(address, "/health/ready").await.status, 503);

    node.publish(apply(Some(&cluster.map), &Change::RaiseLevel { to: OLDEST }).unwrap());
    health(address, r#""status":"ready""#).await;
    assert_eq!(TestClient::sign_in(address, "ana", Format::Json).await.1.level, Some(OLDEST));
    cluster.stop().await;
}

#[tokio::test]
async fn the_client_port_serves_the_chat_page_health_checks_and_dev_sign_in() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let address = cluster.router.address;
    let page = get(address, "/").await;
    assert_eq!(page.status, 200, "{page:?}");
    assert!(page.header("content-security-policy").unwrap().starts_with("default-src 'self'"), "{page:?}");
    assert_eq!(get(address, "/health/live").await.status, 200);
    health(address, r#""status":"ready""#).await;
    node.die().await;
    let away = health(address, "node 1 is not connected").await;
    assert!(away.status == 503 && away.body.contains(r#""reasons":["no node is connected"]"#), "{away:?}");
    assert!(get(address, "/v1/dev/users/Bob").await.body.contains(&user("bob").to_string()));
    assert_eq!(get(address, "/v1/dev/users/b!b").await.status, 400);
    assert_eq!(get(address, "/nothing").await.status, 404);
    assert_eq!(get(address, "/v1/ws").await.status, 426);
    let no_subprotocol = [
        "upgrade: websocket",
        "connection: upgrade",
        "sec-websocket-version: 13",
        "sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==",
    ];
    let refused = fake::rest::raw(address, "GET", "/v1/ws", &no_subprotocol, "").await;
    assert!(refused.status == 400 && refused.body.contains("tertulia.v1.json"), "{refused:?}");
    cluster.stop().await;
}
