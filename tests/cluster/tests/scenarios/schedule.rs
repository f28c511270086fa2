//! Scheduled messages.

use serde_json::json;
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{
    actor::{Actor, event_of, message_in},
    client::message,
    eventually,
};
use tertulia_wire::client::{ErrorCode, Reply, ScheduledMessage};

use super::stage::Stage;
use crate::fixtures::commands::{HOUR_MS, about, command, now_ms, schedule, set};

async fn listed(actor: &mut Actor) -> Vec<ScheduledMessage> {
    match actor.call(command("schedule:list", &json!({}))).await {
        Reply::Schedule(schedule) => schedule.messages,
        other => panic!("no schedule, but {other:?}"),
    }
}

pub async fn scheduled_messages_are_listed_changed_cancelled_and_sent(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let direct = DirectPair::new(ana.user(), bea.user()).conversation_id();
    let cancel = |temp_id| about("schedule:cancel", direct, json!({ "temp_id": temp_id }));
    let (one, two) = (message(bea.user(), "one", "a draft"), message(bea.user(), "two", "never"));
    assert_eq!(ana.call(schedule(one.clone(), now_ms() + 2 * HOUR_MS)).await, Reply::Ok);
    assert_eq!(ana.call(schedule(two.clone(), now_ms() + HOUR_MS)).await, Reply::Ok);
    assert_eq!(listed(&mut ana).await.iter().map(|it| &it.message).collect::<Vec<_>>(), [&two, &one]);
    assert_eq!(listed(&mut bea).await, []);
    assert_eq!(bea.refused(cancel("two")).await.code, ErrorCode::NotFound);
    assert_eq!(ana.call(cancel("two")).await, Reply::Ok);
    assert_eq!(ana.refused(schedule(two, now_ms())).await.code, ErrorCode::Forbidden, "a late retry");
    for other_unit in [now_ms() / 1000, now_ms() * 1000] {
        assert_eq!(ana.refused(schedule(one.clone(), other_unit)).await.code, ErrorCode::BadRequest);
    }

    let at_ms = now_ms() + 700;
    let changed = schedule(message(bea.user(), "one", "good morning"), at_ms);
    assert_eq!(ana.call(changed.clone()).await, Reply::Ok);
    let sent = bea.hear(|push| event_of(push).cloned()).await;
    assert!(sent.content.as_deref() == Some("good morning") && sent.created_at_ms >= at_ms, "{sent:?}");
    assert_eq!(ana.refused(cancel("one")).await.code, ErrorCode::Forbidden);
    assert_eq!(ana.call(changed).await, Reply::Ok, "a retry");
    eventually("nothing to wait", async || listed(&mut ana).await.is_empty().then_some(())).await;
    assert_eq!(ana.history(direct).await, [sent]);

    // Rights count at its time.
    let group = ana.create("g", "news", &[bea.user()]).await.conversation_id;
    ana.make(set(group, json!({ "who_writes": "admin" }))).await;
    let late = schedule(message_in(group, "late", "me too"), now_ms());
    bea.call(late.clone()).await;
    assert_eq!(eventually("it to fail", async || listed(&mut bea).await[0].failed).await, ErrorCode::Forbidden);
    ana.make(set(group, json!({ "who_writes": "member" }))).await;
    bea.call(late).await;
    ana.hear(|push| event_of(push).filter(|event| event.temp_id == "late").map(drop)).await;
}
