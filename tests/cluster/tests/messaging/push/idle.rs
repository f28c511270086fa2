//! A session that nobody is using receives messages, and does not silence the user's devices.

use serde_json::json;
use tertulia_shard_map::Seq;
use tertulia_test_support::{Client, Member, eventually};
use tertulia_wire::client::{Command, Event, Mark, Reply, SetIdle};

use super::stage::{PUSH_AFTER, Stage};

async fn set_idle(client: &mut Client, is_idle: bool) {
    assert_eq!(client.call(Command::Idle(SetIdle::new(is_idle))).await, Reply::Ok);
}

/// Returns how far the conversation then counts as delivered.
async fn confirm(client: &mut Client, message: &Event) -> Seq {
    match client.call(Command::Delivered(Mark { conversation_id: message.conversation_id, seq: message.seq })).await {
        Reply::Marked(marked) => marked.delivered_seq,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn an_idle_sessions_delivery_receipt_counts_only_after_the_users_devices_are_notified() {
    let stage = Stage::new(PUSH_AFTER, |builder| builder).await;
    let cluster = &stage.cluster;
    let (mut ana, mut tab) = (cluster.connect(1, "ana").await, cluster.connect(2, "bea").await);
    set_idle(&mut tab, true).await;
    let first = ana.send(tab.user(), "1", "no device yet").await;
    assert_eq!(confirm(&mut tab, &first).await, first.seq);
    tab.new_message().await;

    let device = json!({ "token": "phone", "platform": "android", "app_version": "1" });
    assert_eq!(stage.rest(&cluster.login("bea").await, "POST", "/v1/devices/register", Some(device)).await.0, 200);
    cluster.kill(Member::Worker(1));
    let second = ana.send(tab.user(), "2", "to the phone").await;
    tab.new_message().await;
    assert_eq!(confirm(&mut tab, &second).await, first.seq);
    cluster.start(Member::Worker(1));
    assert_eq!(stage.wait_for(&["phone"], 1).await[0].body, "to the phone");
    eventually("the delivery to count", async || (confirm(&mut tab, &second).await == second.seq).then_some(())).await;
    let latency = async || {
        let seconds = cluster.try_metric(Member::Worker(1), "tertulia_worker_push_latency_seconds_sum").await;
        seconds.ok().filter(|seconds| *seconds > 0.0)
    };
    assert!(
        eventually("a measurement", latency).await >= PUSH_AFTER.as_secs_f64(),
        "it includes the wait for sessions"
    );

    cluster.kill(Member::Worker(1));
    let third = ana.send(tab.user(), "3", "to the desk").await;
    tab.new_message().await;
    set_idle(&mut tab, false).await;
    assert_eq!(confirm(&mut tab, &third).await, third.seq);
    cluster.start(Member::Worker(1));
    stage.nothing_more(&["phone"], 1).await;
}
