//! What an owner answers from memory is what its store has.

mod random;

use serde_json::{Value, json};
use tertulia_shard_map::{DirectPair, SlotCount};
use tertulia_test_support::{Cluster, Member, eventually};
use tertulia_wire::client::{Command, Reply};

use crate::fixtures::commands::{about, command};

const PAGES_OF_STORE: &str = r#"tertulia_node_query_seconds_count{store="1",query="history"}"#;

/// The data of a reply, or its error's code.
fn data(reply: &Reply) -> Result<Value, Value> {
    match reply {
        Reply::HistoryPage(page) => Ok(json!(page)),
        Reply::PreviewPage(page) => Ok(json!(page)),
        Reply::SyncPage(page) => Ok(json!(page)),
        Reply::Badge(badge) => Ok(json!(badge)),
        Reply::Error(error) => Err(json!(error.code)),
        other => Ok(json!(format!("{other:?}"))),
    }
}

#[tokio::test]
async fn an_owner_that_was_replaced_without_knowing_it_answers_nothing_from_memory() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).slots(256).set("router.hold_ms", 1000).start().await;
    let slots = SlotCount::try_from(256).unwrap();
    let mut reads: Vec<(_, Command, _)> = Vec::new();
    // The first read that fails closes its slot, so each kind has its own users.
    for kind in ["history", "sync", "badge:get", "block:list", "profile:get", "presence:subscribe"] {
        let mut ana = cluster.connect(1, &format!("ana {kind}").replace([' ', ':'], "-")).await;
        let mut bea = cluster.connect(1, &format!("bea {kind}").replace([' ', ':'], "-")).await;
        let (id, of_bea) =
            (DirectPair::new(ana.user(), bea.user()).conversation_id(), json!({ "user_ids": [bea.user()] }));
        ana.send(bea.user(), "1", "hello").await;
        bea.send(ana.user(), "1", "hello").await;
        for user in [&mut ana, &mut bea] {
            let has_row = async || (user.sync(None).await.0.first()?.last_seq.get() == 2).then_some(());
            eventually("the row", has_row).await;
            user.call(command("block:list", &json!({}))).await;
        }
        let (read, slot) = match kind {
            "history" => (about(kind, id, json!({ "after_seq": 1 })), slots.of_conversation(id)),
            "sync" => (command(kind, &json!({ "rev": 0 })), slots.of_user(ana.user())),
            "badge:get" | "block:list" => (command(kind, &json!({})), slots.of_user(ana.user())),
            _ => (command(kind, &of_bea), slots.of_user(bea.user())),
        };
        reads.push(((ana, bea), read, i32::from(slot.get())));
    }
    let sql = cluster.sql(1).await;
    let change_owner = "UPDATE slot_fence SET incarnation = incarnation + $2 WHERE slot = $1";
    for ((ana, bea), read, slot) in &mut reads {
        // A new connection to the store ends all tails, and the first reads open some.
        if matches!(read, Command::History(_)) {
            let (id, mut seq) = (DirectPair::new(ana.user(), bea.user()).conversation_id(), 2);
            let of_store = async || cluster.try_metric(Member::Node(1), PAGES_OF_STORE).await.unwrap();
            eventually("a page from the tail", async || {
                *read = about("history", id, json!({ "after_seq": seq }));
                seq += 1;
                bea.send(ana.user(), &seq.to_string(), "again").await;
                let before = of_store().await;
                data(&ana.call(read.clone()).await).unwrap();
                (of_store().await == before).then_some(())
            })
            .await;
        }
        data(&ana.call(read.clone()).await).unwrap();
        sql.execute(change_owner, &[slot, &1_i64]).await.unwrap();
        assert_eq!(data(&ana.call(read.clone()).await), Err(json!("unavailable")), "{}", read.type_name());
    }
}
