//! Stores that lose their last commits, as when a lagging standby takes over. All clients lose the same messages, and
//! keep chatting.

use std::{collections::BTreeMap, time::Duration};

use serde_json::json;
use tertulia_client::ConversationId;
use tertulia_shard_map::{DirectPair, Rev};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    becomes, eventually,
};
use tokio::time::sleep;

use crate::fixtures::{
    commands::{once, send},
    phone::Phone,
};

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
    let (cluster, node) = (Cluster::builder().nodes(1).routers(1).stores(2).slots(8).start().await, Member::Node(1));
    let (bruno, mut ana) =
        (cluster.login("bruno").await.user, Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await);
    let write =
        async |name: String, temp_id| cluster.connect(1, &name).await.send(bruno, temp_id, "hi").await.conversation_id;
    let members = |kind, group| once(kind, group, json!({ "user_ids": [bruno] }));
    let listed = async || {
        let page = cluster.connect(1, "bruno").await.sync_page(None, None).await;
        BTreeMap::from_iter(
            page.conversations.iter().map(|row| (row.conversation_id, (row.last_seq.get(), row.unread))),
        )
    };
    // Several of each kind, so that some have their log in another store than the list.
    let mut groups = Vec::new();
    for number in 0..6 {
        write(format!("known-{number}"), "1").await;
        let joined = ana.create(&format!("joined-{number}"), "joined", &[bruno]).await.conversation_id;
        groups.push((joined, ana.create(&format!("other-{number}"), "other", &[]).await.conversation_id));
    }
    let before = eventually("all to be listed", async || Some(listed().await).filter(|it| it.len() == 12)).await;
    let copy = cluster.copy_stores().await;
    for (number, &(joined, other)) in groups.iter().enumerate() {
        write(format!("known-{number}"), "2").await;
        ana.make(members("conversation:remove", joined)).await;
        ana.make(members("conversation:add", joined)).await;
        ana.make(members("conversation:add", other)).await;
        write(format!("new-{number}"), "1").await;
    }
    eventually("all to be listed", async || Some(listed().await).filter(|it| it.len() == 24)).await;

    // As if each store had lost commits, and the other had not.
    let mut kept = Vec::new();
    for store in [1, 2] {
        let rows = "SELECT json_agg(i)::text FROM inbox i WHERE conversation_id NOT IN (SELECT id FROM conversation)";
        kept.push(cluster.sql(store).await.query_one(rows, &[]).await.unwrap().get::<_, Option<String>>(0));
    }
    cluster.pause(node);
    cluster.put_stores_back(copy).await;
    for (store, rows) in (1..).zip(kept) {
        let (sql, kept) = (cluster.sql(store).await, "json_populate_recordset(NULL::inbox, $1::text::json)");
        let keys = "user_id, conversation_id";
        sql.execute(&format!("DELETE FROM inbox WHERE ({keys}) IN (SELECT {keys} FROM {kept})"), &[&rows])
            .await
            .unwrap();
        sql.execute(&format!("INSERT INTO inbox SELECT * FROM {kept}"), &[&rows]).await.unwrap();
    }
    cluster.resume(node);
    let is_reset = async || cluster.connect(1, "bruno").await.sync_page(Some(Rev::new(1)), None).await.reset;
    becomes("the loss to be noticed", true, is_reset).await;
    assert_eq!(listed().await, before);

    let mut after = before;
    for (number, &(joined, _)) in groups.iter().enumerate() {
        after.insert(write(format!("new-{number}"), "2").await, (1, 1));
        ana.make(send(joined, json!({ "content": "hi" }))).await;
        after.insert(joined, (2, 1));
    }
    becomes("the conversations to go on", after, listed).await;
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
