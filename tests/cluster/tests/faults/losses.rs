//! Stores that lose their last commits, as when a lagging standby takes over. All clients lose the same messages, and
//! keep chatting.

use std::{collections::BTreeSet, time::Duration};

use tertulia_client::ConversationId;
use tertulia_shard_map::{DirectPair, Rev};
use tertulia_test_support::{Cluster, Member, eventually};
use tokio::time::sleep;

use crate::fixtures::phone::Phone;

const BEFORE: [&str; 2] = ["hello", "how are you?"];
pub const LOST: [&str; 3] = ["lost 1", "lost 2", "lost 3"];
const AFTER: [&str; 2] = ["so where were we", "here"];
const WRITTEN_WITHIN: Duration = Duration::from_secs(12);

async fn say(from: &Phone, to: &Phone, conversation: ConversationId, texts: &[&str], shown: &[&str]) {
    for text in texts {
        from.client.send_to(to.user(), text).expect("it is kept");
    }
    from.shows(conversation, shown).await;
    to.shows(conversation, shown).await;
    from.has_sent_all(conversation).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_drop_messages_that_a_rolled_back_store_lost_and_keep_chatting() {
    let cluster = Cluster::builder().start().await;
    let (ana, bruno) = (Phone::new(&cluster, "ana").await, Phone::new(&cluster, "bruno").await);
    let conversation = DirectPair::new(ana.user(), bruno.user()).conversation_id();
    say(&ana, &bruno, conversation, &BEFORE, &BEFORE).await;
    let copy = cluster.copy_stores().await;
    say(&ana, &bruno, conversation, &LOST, &[&BEFORE[..], &LOST].concat()).await;

    cluster.put_stores_back(copy).await;
    say(&ana, &bruno, conversation, &AFTER, &[&BEFORE[..], &AFTER].concat()).await;
    let log = cluster.connect(1, "ana").await.history(conversation).await;
    let seqs: Vec<u64> = log.iter().map(|event| event.seq.get()).collect();
    assert_eq!(seqs, [1, 2, 3, 4], "without a hole");
    let told =
        async || (1..=3).any(|node| cluster.log(Member::Node(node)).contains("the store has lost")).then_some(());
    eventually("the operator to be told", told).await;
    cluster.ctl_ok(&["verify", "--no-rest"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_loss_is_noticed_while_nobody_writes() {
    let (cluster, node) = (Cluster::builder().nodes(1).stores(1).slots(4).start().await, Member::Node(1));
    let (ana, bruno) = (Phone::new(&cluster, "ana").await, Phone::new(&cluster, "bruno").await);
    let conversation = DirectPair::new(ana.user(), bruno.user()).conversation_id();
    say(&ana, &bruno, conversation, &BEFORE, &BEFORE).await;
    let copy = cluster.copy_stores().await;
    say(&ana, &bruno, conversation, &LOST, &[&BEFORE[..], &LOST].concat()).await;
    // Rows, marks and cursors are written behind. Their commits would find the loss.
    sleep(WRITTEN_WITHIN).await;

    cluster.put_stores_back(copy).await;
    eventually("the operator to be told", async || cluster.log(node).contains("the store has lost").then_some(()))
        .await;
    bruno.shows(conversation, &BEFORE).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_list_that_has_outlived_its_logs_shows_only_what_they_still_have() {
    let (cluster, node) = (Cluster::builder().nodes(1).routers(1).stores(1).slots(4).start().await, Member::Node(1));
    let (mut ana, bruno) = (cluster.connect(1, "ana").await, cluster.connect(1, "bruno").await);
    let mut carla = cluster.connect(1, "carla").await;
    let kept = ana.send(bruno.user(), "1", "kept").await;
    let copy = cluster.copy_stores().await;
    ana.send(bruno.user(), "2", "lost").await;
    let first = carla.send(bruno.user(), "1", "lost with its conversation").await;
    let listed = async |name| {
        let page = cluster.connect(1, name).await.sync_page(None, None).await;
        let rows = page.conversations.iter().map(|row| (row.conversation_id, row.last_seq.get(), row.unread));
        (BTreeSet::from_iter(rows), page.unread_total)
    };
    let (with_ana, with_carla) = (kept.conversation_id, first.conversation_id);
    let whole = (BTreeSet::from([(with_ana, 2, 2), (with_carla, 1, 1)]), 3);
    eventually("all to be listed", async || (listed("bruno").await == whole).then_some(())).await;
    bruno.close().await;

    // As if the mailboxes were in another store, which has lost nothing.
    let rows: String =
        cluster.sql(1).await.query_one("SELECT json_agg(i)::text FROM inbox i", &[]).await.unwrap().get(0);
    cluster.pause(node);
    cluster.put_stores_back(copy).await;
    let sql = cluster.sql(1).await;
    sql.execute("DELETE FROM inbox", &[]).await.unwrap();
    let insert = "INSERT INTO inbox SELECT * FROM json_populate_recordset(NULL::inbox, $1::text::json)";
    sql.execute(insert, &[&rows]).await.unwrap();
    cluster.resume(node);
    let is_reset =
        async || cluster.connect(1, "bruno").await.sync_page(Some(Rev::new(1)), None).await.reset.then_some(());
    eventually("the loss to be noticed", is_reset).await;

    assert_eq!(listed("bruno").await, (BTreeSet::from([(with_ana, 1, 1)]), 1));
    let mut bruno = cluster.connect(1, "bruno").await;
    cluster.connect(1, "carla").await.send(bruno.user(), "2", "once more").await;
    let again = (BTreeSet::from([(with_ana, 1, 1), (with_carla, 1, 1)]), 2);
    eventually("the conversation to begin again", async || (listed("bruno").await == again).then_some(())).await;
    assert_eq!(bruno.history(with_carla).await.len(), 1);
}

#[tokio::test]
async fn a_node_takes_its_slots_over_again_when_a_store_restore_undoes_the_take_over() {
    let (cluster, node) = (Cluster::builder().nodes(1).routers(1).stores(1).slots(4).start().await, Member::Node(1));
    let mut ana = cluster.connect(1, "ana").await;
    let note = ana.send(ana.user(), "1", "a note").await;
    ana.close().await;
    let epoch = async || -> i64 {
        cluster.sql(1).await.query_one("SELECT min(epoch) FROM slot_fence", &[]).await.unwrap().get(0)
    };
    let (copy, copied) = (cluster.copy_stores().await, epoch().await);
    cluster.restart(node).await;
    let taken = eventually("a take-over", async || Some(epoch().await).filter(|epoch| *epoch > copied)).await;
    cluster.wait_ready(node).await;

    cluster.put_stores_back(copy).await;
    eventually("another take-over", async || (epoch().await > taken).then_some(())).await;
    assert_eq!(cluster.connect(1, "ana").await.history(note.conversation_id).await, [note]);
    assert!(cluster.log(node).contains("has lost a slot's take-over"));
}
