//! `tertulia-client/rooms`, on Node.

use super::*;

#[tokio::test]
async fn the_typescript_client_passes_its_room_tests_against_a_cluster() {
    let cluster = &small().start().await;
    let room = Room::public(cluster).await;
    assert_eq!(room.app.code("POST", &room.at("members"), json!({ "user_ids": ["host"] })).await, "ok");
    assert_eq!(room.app.code("PATCH", &room.at("members/host"), json!({ "role": "admin" })).await, "ok");
    let tokens = json!({
        "host": cluster.token("id:host").await, "fan": cluster.token("id:fan").await, "voter": cluster.token("id:voter").await,
        "visitor": room.visitor_token().await,
    });
    let stage = json!({ "url": cluster.router_url(1), "roomId": room.id, "tokens": tokens });
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../client/typescript/tests/cluster/rooms.mjs");
    let status = tokio::process::Command::new("node").arg(script).env("STAGE", stage.to_string()).status().await;
    assert!(status.unwrap().success());
    cluster.assert_no_errors();
}
