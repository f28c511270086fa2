//! Rooms whose nodes die, or whose viewers do not keep up.

use super::*;

#[tokio::test]
async fn room_viewers_keep_receiving_messages_after_each_node_is_killed() {
    let cluster =
        &Cluster::builder().nodes(3).routers(2).slots(8).set("auth.api_keys.test", API_KEY_HASH).start().await;
    let (room, ana) = (Room::public(cluster).await, Caller::user(cluster, "ana").await);
    let mut viewers = [room.watch(1, &ana.token).await, room.watch(2, &room.visitor_token().await).await];
    for node in (1..=3).map(Member::Node) {
        cluster.kill(node);
        room.write(&node.to_string()).await;
        for viewer in &mut viewers {
            viewer.sees(&node.to_string()).await;
        }
        cluster.start(node);
        cluster.wait_ready(node).await;
    }
    assert!(viewers.iter().all(|it| it.texts().len() == 3));
}

#[tokio::test]
async fn a_viewer_who_does_not_read_is_reset_to_the_newest_page() {
    let cluster = &small().without_pings().start().await;
    let room = Room::public(cluster).await;
    let mut viewer = room.watch(1, &room.visitor_token().await).await;
    eventually("a reset", async || {
        for _ in 0..20 {
            room.write(&"\"".repeat(16_000)).await;
        }
        let metrics = cluster.metrics(Member::Router(1)).await;
        metrics.contains(r#"tertulia_router_room_resets_total{reason="slow"}"#).then_some(())
    })
    .await;
    room.write("last").await;
    viewer.sees("last").await;
    assert!(viewer.pages.len() > 1 && viewer.events.len() < 5);
}
