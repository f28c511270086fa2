//! What reads cost Postgres: its memory, the pages of previews, and the statements of notifications that are due together.

use std::{assert_matches, collections::BTreeSet, time::Duration};

use serde_json::{Value, json};
use tertulia_shard_map::{DirectPair, SlotCount};
use tertulia_test_support::{Cluster, FakeFcm, Member, client::message, eventually};
use tertulia_wire::client::{Command, Reply};

use super::stage::Stage;
use crate::fixtures::commands::{about, command, once};

/// The most private memory of one of the node's connections, in kB.
const CONNECTION_KB: &str = "SELECT max(substring(pg_read_file(format('/proc/%s/status', pid)) FROM 'RssAnon:\\s*(\\d+)')::int) \
     FROM pg_stat_activity WHERE application_name LIKE 'tertulia node%'";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_connection_needs_little_memory_after_reading_every_slot() {
    let stage = Stage::start(Cluster::builder().nodes(1)).await;
    let mut ana = stage.cluster.connect(1, "ana").await;
    let (slots, mut used) = (SlotCount::try_from(256).unwrap(), BTreeSet::new());
    for peer in (1..).map(tertulia_shard_map::UserId::from_u128) {
        let id = DirectPair::new(ana.user(), peer).conversation_id();
        if used.insert(slots.of_conversation(id)) {
            let sent = ana.send(peer, "1", "hello").await;
            let reaction = json!({ "message_id": sent.id, "emoji": "👍", "change": "add" });
            let previews = command("conversation:previews", &json!({ "conversation_ids": [id] }));
            let [page, details] = ["history", "conversation:get"].map(|kind| about(kind, id, json!({})));
            for step in [once("dm:react", id, reaction), previews, page, details] {
                let reply = ana.call(step).await;
                assert!(!matches!(reply, Reply::Error(_)), "{reply:?}");
            }
        }
        if used.len() == 256 {
            break;
        }
    }
    let kb: i32 = stage.sql.query_one(CONNECTION_KB, &[]).await.unwrap().get(0);
    assert!(kb < 50_000, "{kb} kB");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_repeated_preview_reads_only_the_unread_messages_that_are_new() {
    let stage = Stage::start(Cluster::builder().nodes(1)).await;
    let (mut ana, mut bea) = (stage.cluster.connect(1, "ana").await, stage.cluster.connect(1, "bea").await);
    let periodic = stage.periodic_statements().await;
    let (mut sent, mut buffers) = (0, Vec::new());
    // A connection's first preview also reads Postgres's catalog, so the cheapest of the last three counts.
    for more in [1, 300, 1, 1, 1] {
        for _ in 0..more {
            sent += 1;
            ana.send(bea.user(), &sent.to_string(), &"a long text ".repeat(100)).await;
        }
        let row = async || {
            let rows = stage
                .cluster
                .ask_as(&stage.cluster.login("bea").await.token, Member::Router(1), "GET", "/v1/conversations", None)
                .await;
            (rows.unwrap().json()["unread_total"] == sent).then_some(())
        };
        eventually("the row", row).await;
        stage.wait_for_background_work().await;
        stage.reset().await;
        let page = bea.call(command("conversation:previews", &json!({}))).await;
        let Reply::PreviewPage(page) = page else { panic!("no page, but {page:?}") };
        assert_eq!(json!(page.conversations[0].preview)["unread_visible"], Value::from(sent));
        buffers.push(stage.work(&periodic).await.buffers);
    }
    assert!(buffers[2..].iter().any(|again| again + 30 < buffers[1]), "{buffers:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn notifications_that_are_due_together_share_their_statements() {
    const PHONES: usize = 50;
    let fcm = FakeFcm::start().await;
    let builder = Cluster::builder().nodes(1).workers(1).notifying_by(&fcm).set("push.push_after_ms", 200);
    let stage = Stage::start(builder).await;
    let (mut sender, mut users) = (stage.cluster.connect(1, "sender").await, Vec::new());
    for number in 0..PHONES {
        users.push(stage.cluster.login_with_phone(&format!("phone-{number}")).await.user);
    }
    let (periodic, mut fewest) = (stage.periodic_statements().await, i64::MAX);
    for round in 1..=4 {
        stage.reset().await;
        let mut sending = Vec::new();
        for user in &users {
            sending.push(sender.begin(&Command::Send(message(*user, &round.to_string(), "hello"))).await);
        }
        for id in sending {
            assert_matches!(sender.reply(id).await, Reply::Ack(_));
        }
        fcm.wait_for(round * PHONES, Duration::from_secs(20)).await;
        fewest = fewest.min(stage.work(&periodic).await.statements);
    }
    // Alone, each would take nine.
    assert!(fewest <= 2 * PHONES as i64, "{fewest} statements");
}
