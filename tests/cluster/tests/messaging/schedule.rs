//! A scheduled message is sent once, whenever its node dies.

use serde_json::json;
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{Cluster, Member, client::message, eventually};
use tertulia_wire::client::Reply;

use crate::fixtures::commands::{HOUR_MS, command, now_ms, schedule};

#[tokio::test]
async fn scheduled_messages_are_sent_once_and_in_order_after_a_crash_mid_send() {
    let node = Member::Node(1);
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).long_timeouts().start().await;
    let (mut ana, mut bea) = (cluster.connect(1, "ana").await, cluster.connect(1, "bea").await);
    let sql = cluster.sql(1).await;
    // Holds the node at the worst moment, as a full disk would.
    sql.batch_execute("ALTER TABLE schedule ADD CONSTRAINT unsettled CHECK (state <> 'sent')").await.unwrap();
    let (soon_ms, later_ms) = (now_ms(), now_ms() + HOUR_MS);
    for (text, at_ms) in [("appended", soon_ms), ("waited", later_ms), ("waited too", later_ms)] {
        assert_eq!(ana.call(schedule(message(bea.user(), text, text), at_ms)).await, Reply::Ok);
    }
    assert_eq!(bea.new_message().await, ana.new_message().await, "the sender's session is told too");

    cluster.kill(node);
    sql.batch_execute("ALTER TABLE schedule DROP CONSTRAINT unsettled").await.unwrap();
    // An hour goes by.
    assert_eq!(sql.execute("UPDATE schedule SET due_at_ms = due_at_ms - $1", &[&HOUR_MS]).await.unwrap(), 3);
    cluster.start(node);
    cluster.wait_ready(node).await;
    eventually("all to be settled", async || {
        let reply = ana.call(command("schedule:list", &json!({}))).await;
        matches!(reply, Reply::Schedule(all) if all.messages.is_empty()).then_some(())
    })
    .await;
    let history = bea.history(DirectPair::new(ana.user(), bea.user()).conversation_id()).await;
    assert_eq!(history.iter().map(|event| &event.temp_id).collect::<Vec<_>>(), ["appended", "waited", "waited too"]);
    cluster.assert_no_errors();
}
