//! Scheduled messages keep the terms of `dm:send`, and wait for slow mode without holding up anything else.

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, MessageNo};
use tertulia_test_support::{
    Cluster,
    actor::{Actor, Transport, message_in},
    eventually,
};
use tertulia_wire::client::{ErrorCode, Reply, ScheduledMessage, SendMessage};

use crate::fixtures::commands::{HOUR_MS, about, command, now_ms, schedule, set};

/// All users share one slot, as many do in a large cluster.
async fn group_of_three() -> (Cluster, [Actor; 3], ConversationId) {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).slots(1).long_timeouts().start().await;
    let connect = |name| Actor::connect(&cluster, 1, name, Transport::NativeJson);
    let (mut ana, bea, cai) = tokio::join!(connect("ana"), connect("bea"), connect("cai"));
    let group = ana.create("g", "us", &[bea.user(), cai.user()]).await.conversation_id;
    (cluster, [ana, bea, cai], group)
}

async fn scheduled(actor: &mut Actor) -> Vec<ScheduledMessage> {
    match actor.call(command("schedule:list", &json!({}))).await {
        Reply::Schedule(all) => all.messages,
        other => panic!("{other:?}"),
    }
}

async fn until_texts(actor: &mut Actor, group: ConversationId, texts: Value) {
    eventually(&format!("the texts {texts}"), async || {
        let found = Value::from_iter(actor.history(group).await.into_iter().filter_map(|event| event.content));
        (found == texts).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_scheduled_message_checks_if_last_message_no_when_it_is_sent() {
    let (cluster, [mut ana, mut bea, _], group) = group_of_three().await;
    let reminder =
        |last| SendMessage { if_last_message_no: Some(MessageNo::new(last)), ..message_in(group, "r", "well?") };
    ana.send_in(group, "q", "coming?").await;
    assert_eq!(ana.call(schedule(reminder(1), now_ms() + HOUR_MS)).await, Reply::Ok);
    assert_eq!(scheduled(&mut ana).await[0].message.if_last_message_no, Some(MessageNo::new(1)));

    bea.send_in(group, "a", "yes").await;
    let send_at_ms = now_ms();
    assert_eq!(ana.call(schedule(reminder(1), send_at_ms)).await, Reply::Ok);
    assert_eq!(eventually("the failure", async || scheduled(&mut ana).await[0].failed).await, ErrorCode::Conflict);
    assert_eq!(ana.call(schedule(reminder(2), send_at_ms)).await, Reply::Ok);
    until_texts(&mut ana, group, json!(["coming?", "yes", "well?"])).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn scheduled_messages_in_slow_mode_are_cancellable_ordered_and_block_no_other_user() {
    let (cluster, [mut ana, mut bea, mut cai], group) = group_of_three().await;
    ana.make(set(group, json!({ "slow_mode_s": 3_600 }))).await;
    bea.send_in(group, "0", "first").await;
    let send_at_ms = now_ms() + 1_000;
    for text in ["cancelled", "second"] {
        assert_eq!(bea.call(schedule(message_in(group, text, text), send_at_ms)).await, Reply::Ok);
    }
    assert_eq!(cai.call(schedule(message_in(group, "c", "not slowed"), send_at_ms)).await, Reply::Ok);
    until_texts(&mut ana, group, json!(["first", "not slowed"])).await;

    // It is refused only during an attempt.
    let cancel = about("schedule:cancel", group, json!({ "temp_id": "cancelled" }));
    eventually("the cancellation", async || (bea.call(cancel.clone()).await == Reply::Ok).then_some(())).await;
    ana.make(set(group, json!({ "slow_mode_s": 0 }))).await;
    assert_eq!(bea.call(schedule(message_in(group, "3", "third"), send_at_ms + 1)).await, Reply::Ok);
    until_texts(&mut ana, group, json!(["first", "not slowed", "second", "third"])).await;
    cluster.assert_no_errors();
}
