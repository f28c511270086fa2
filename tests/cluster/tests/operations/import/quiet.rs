//! History disturbs nobody, and users go on where it ends.

use std::{
    collections::BTreeSet,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use serde_json::json;
use tertulia_test_support::{FakeFcm, Member, Receiver, actor::event_of, eventually, eventually_within};

use super::{assert_sound, count, file_of, import, small};

const SOON: Duration = Duration::from_secs(40);

#[tokio::test]
async fn imported_messages_are_not_pushed_notified_or_posted_even_after_a_take_over() {
    let (fcm, receiver) = tokio::join!(FakeFcm::start(), Receiver::start());
    let builder = small()
        .set("node.fanout_limit", 2)
        .workers(1)
        .notifying_by(&fcm)
        .set("push.push_after_ms", 200)
        .set("queue.resweep_ms", 1_000);
    let cluster = builder.set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret()).start().await;
    let (mut ana, bea) = (cluster.connect(1, "ana").await, cluster.login_with_phone("bea").await.user);

    // Of just now: the age of older ones would keep them from being notified anyway.
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64 + 1_000;
    let direct = |id: &str, other| json!({"type": "conversation", "id": id, "kind": "direct", "members": [other, bea]});
    let message = |id: &str, conversation: &str, sender, at: i64| json!({"type": "message", "id": id, "conversation": conversation, "sender": sender, "content": id, "at": at});
    let anas = json!(ana.user());
    let lines = [
        json!({"type": "user", "id": "carlo"}),
        direct("two", anas.clone()),
        json!({"type": "conversation", "id": "large", "kind": "group", "name": "All", "members": ["carlo", "dan", bea], "at": now_ms}),
        message("first", "two", anas.clone(), now_ms),
        message("second", "two", anas.clone(), now_ms),
        json!({"type": "message", "id": "m", "conversation": "large", "sender": "carlo", "content": "@bea", "mentions": [bea], "at": now_ms}),
    ];
    assert_eq!(import(&cluster, &file_of(lines)).await, 4);
    eventually("the rows", async || (count(&cluster, "inbox WHERE last_seq = 2").await == 4).then_some(())).await;
    assert_eq!(ana.pushes_so_far().await.iter().filter_map(event_of).count(), 0);

    // The new owner reads the whole log for webhooks, and the rows for notifications.
    cluster.kill(Member::Node(1));
    for store in 1..=2 {
        let rewind =
            "UPDATE slot_cursor SET event_id = '00000000-0000-0000-0000-000000000000' WHERE consumer = 'webhook'";
        cluster.sql(store).await.batch_execute(rewind).await.unwrap();
    }
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;
    let live = ana.send(bea, "t", "live").await;
    let posted = BTreeSet::from([format!("message_{}", live.id)]);
    receiver.wait_for("message.created", &posted, SOON).await;
    fcm.wait_for(1, SOON).await;
    let unposted = "event e WHERE NOT EXISTS (SELECT 1 FROM slot_cursor k \
                    WHERE k.slot = e.slot AND k.consumer = 'webhook' AND k.event_id >= e.id)";
    eventually_within("the webhooks' cursors", SOON, async || (count(&cluster, unposted).await == 0).then_some(()))
        .await;
    let handled = "notice WHERE handled_seq > 0";
    eventually_within("both rows to be handled", SOON, async || (count(&cluster, handled).await >= 2).then_some(()))
        .await;
    assert_eq!(receiver.taken("message.created").into_keys().collect::<BTreeSet<_>>(), posted);
    assert!(receiver.taken("user.first_seen").values().all(|user| !user.to_string().contains("carlo")));
    let notified: BTreeSet<String> = fcm.sent().into_iter().map(|sent| sent.data["event_id"].clone()).collect();
    assert_eq!(notified, BTreeSet::from([live.id.to_string()]));

    // What comes later follows the live message, with its own time, and the conversation keeps its place in the list.
    import(&cluster, &file_of([direct("two", anas), message("old", "two", json!(bea), 1_714_557_600_000)])).await;
    let history = ana.history(live.conversation_id).await;
    let contents: Vec<&str> = history.iter().filter_map(|event| event.content.as_deref()).collect();
    assert_eq!((contents, history[3].created_at_ms), (vec!["first", "second", "live", "old"], 1_714_557_600_000));
    let row = eventually("the row", async || ana.sync(None).await.0.pop().filter(|row| row.last_seq.get() == 4)).await;
    assert_eq!(row.last_at_ms, live.created_at_ms);
    assert_sound(&cluster).await;
}
