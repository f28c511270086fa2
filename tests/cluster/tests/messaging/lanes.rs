//! What a lane does apart from its commits: it keeps a journal of marks, and loads conversations.

use std::{assert_matches, time::Duration};

use futures_util::future::join_all;
use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    eventually,
};
use tertulia_wire::client::Reply;

use crate::fixtures::commands::{once, send};

const READERS: usize = 40;

/// Ana, the readers and their group.
async fn gather(cluster: &Cluster) -> (Actor, Vec<Actor>, ConversationId) {
    let mut ana = Actor::connect(cluster, 1, "ana", Transport::NativeJson).await;
    let mut readers = Vec::new();
    for number in 0..READERS {
        readers.push(Actor::connect(cluster, 1, &format!("reader{number}"), Transport::NativeJson).await);
    }
    let group = ana.create("g", "us", &Vec::from_iter(readers.iter().map(Actor::user))).await.conversation_id;
    (ana, readers, group)
}

/// All read one new message after another, until `member` lacks the last reads. Returns that message's seq.
async fn leave_unwritten(cluster: &Cluster, sender: &mut Actor, readers: &mut [Actor], group: ConversationId) -> Seq {
    let sql = cluster.sql(1).await;
    let mut seq = sender.history(group).await.last().expect("its creation").seq;
    eventually("marks to wait in the journal", async || {
        seq = sender.send_in(group, &format!("after {seq}"), "hello").await.seq;
        join_all(readers.iter_mut().map(|reader| reader.read(group, seq))).await;
        let written = sql.query_one("SELECT count(*) FROM member WHERE read_seq = $1", &[&(seq.get() as i64)]).await;
        (written.unwrap().get::<_, i64>(0) < READERS as i64 / 2).then_some(seq)
    })
    .await
}

/// How many members the REST API lists with the read mark `seq`.
async fn listed_at(cluster: &Cluster, group: ConversationId, seq: Seq) -> usize {
    let (token, path) = (cluster.token("ana").await, format!("/v1/conversations/{group}/members?limit=100"));
    let page = cluster.ask_as(&token, Member::Router(1), "GET", &path, None).await.expect("the router answers").json();
    page["members"].as_array().expect("members").iter().filter(|it| it["read_seq"] == seq.get()).count()
}

#[tokio::test]
async fn marks_in_the_journal_are_listed_and_exported_and_survive_a_crash() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).set("limits.enabled", false);
    let cluster = builder.set("node.mark_interval_ms", 500).start().await;
    let (mut ana, mut readers, group) = gather(&cluster).await;

    let seq = leave_unwritten(&cluster, &mut ana, &mut readers, group).await;
    assert_eq!(listed_at(&cluster, group, seq).await, READERS);
    let lines =
        Vec::from_iter(cluster.ctl_ok(&["export"]).lines().map(|it| serde_json::from_str::<Value>(it).unwrap()));
    let newest = &lines.iter().rfind(|line| line["type"] == "message").expect("a message")["id"];
    assert_eq!(lines.iter().filter(|line| line["type"] == "mark" && line["read"] == *newest).count(), READERS);

    leave_unwritten(&cluster, &mut ana, &mut readers, group).await;
    cluster.ctl_ok(&["verify"]);

    let seq = leave_unwritten(&cluster, &mut ana, &mut readers, group).await;
    cluster.kill(Member::Node(1));
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;
    cluster.ctl_ok(&["verify"]);
    assert_eq!(listed_at(&cluster, group, seq).await, READERS);

    leave_unwritten(&cluster, &mut ana, &mut readers, group).await;
    let sql = cluster.sql(1).await;
    let is_empty = async || sql.query("SELECT 1 FROM mark_journal", &[]).await.unwrap().is_empty().then_some(());
    eventually("an idle lane to empty its journal", is_empty).await;
    for name in ["commit_marks_sum", "mark_rows_total", "fold_items_sum"].map(|it| format!("tertulia_node_{it}")) {
        eventually(&name, async || (cluster.metric(Member::Node(1), &name).await >= READERS as f64).then_some(()))
            .await;
    }
    for name in ["tertulia_router_delayed_envelopes_total", "tertulia_rpc_delayed_writes_total"] {
        assert!(cluster.metric(Member::Router(1), name).await > 0.0, "{name}");
    }
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_slow_load_of_one_conversation_does_not_delay_another() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let cai = Actor::connect(&cluster, 1, "cai", Transport::NativeJson).await.user();
    ana.send(cai, "1", "loaded now").await;
    // For this long after a take-over, each send looks for its duplicate, which needs the table that is locked below.
    tokio::time::sleep(Duration::from_secs(5)).await;

    let (locker, sql) = (cluster.sql(1).await, cluster.sql(1).await);
    locker.batch_execute("BEGIN; LOCK TABLE conversation").await.unwrap();
    let waiting = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%c.direct_lo%want%'";
    let is_loading = async || sql.query(waiting, &[]).await.unwrap().first().map(drop);
    let meanwhile = async {
        eventually("the load to wait", is_loading).await;
        ana.send(cai, "2", "passes").await;
        assert!(is_loading().await.is_some(), "it was acknowledged before the load ended");
        locker.batch_execute("COMMIT").await.unwrap();
    };
    let (first, ()) = tokio::join!(bea.send(cai, "1", "not loaded"), meanwhile);
    assert_eq!(first.seq, Seq::new(1));
    cluster.assert_no_errors();
}

/// The view makes the look-up of one conversation's reactions wait for a lock, as a slow disk would.
const HOLD_REACTIONS: &str = "ALTER TABLE reaction RENAME TO reaction_rows; \
    CREATE FUNCTION passes(id uuid) RETURNS boolean LANGUAGE plpgsql STABLE AS $$ BEGIN \
        IF id = '{held}' THEN PERFORM pg_advisory_xact_lock_shared(1); END IF; RETURN true; END $$; \
    CREATE VIEW reaction AS SELECT * FROM reaction_rows WHERE passes(conversation_id); SELECT pg_advisory_lock(1)";

#[tokio::test]
async fn a_held_look_up_delays_only_its_own_conversation_and_keeps_its_order() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).set("limits.enabled", false).start().await;
    let (mut ana, mut others, group) = gather(&cluster).await;
    let message = ana.send_in(group, "1", "popular").await.id;
    let react = |emoji| once("dm:react", group, json!({ "message_id": message, "emoji": emoji }));
    ana.make(react("👍")).await;
    let peer = others[0].user();
    let mut firsts = Vec::new();
    for other in &mut others[1..] {
        firsts.push(other.send(peer, "1", "before the restart").await);
    }
    cluster.restart(Member::Node(1)).await;

    let (locker, sql) = (cluster.sql(1).await, cluster.sql(1).await);
    locker.batch_execute(&HOLD_REACTIONS.replace("{held}", &format!("{:032x}", group.to_u128()))).await.unwrap();
    let mut anas = cluster.connect(1, "ana").await;
    let held = [anas.begin(&react("🎉")).await, anas.begin(&send(group, json!({ "content": "after it" }))).await];
    let waiting = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'advisory' AND now() - query_start > '150 ms'";
    let is_held = async || sql.query(waiting, &[]).await.unwrap().first().map(drop);
    eventually("the look-up to wait", is_held).await;
    // None of these conversations is cached, and each edit needs a look-up like the one that waits.
    join_all(others[1..].iter_mut().zip(&firsts).map(async |(other, first)| {
        other.send(peer, "2", "passes").await;
        other.make(once("dm:edit", first.conversation_id, json!({ "message_id": first.id, "content": "too" }))).await;
    }))
    .await;
    let in_group = format!("SELECT 1 FROM event WHERE conversation_id = '{:032x}'", group.to_u128());
    assert_eq!(sql.query(&in_group, &[]).await.unwrap().len(), 3, "the group's commands still wait");

    locker.batch_execute("BEGIN; SELECT pg_advisory_unlock(1); DROP VIEW reaction; ALTER TABLE reaction_rows RENAME TO reaction; COMMIT").await.unwrap();
    for (id, seq) in held.into_iter().zip(4..) {
        assert_matches!(anas.reply(id).await, Reply::Ack(ack) if ack.message.seq == Seq::new(seq));
    }
}

#[tokio::test]
async fn a_node_uses_no_journal_while_one_of_its_slots_is_copied() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(2).set("limits.enabled", false);
    let cluster = builder.set("node.mark_interval_ms", 500).start().await;
    let (mut ana, mut readers, group) = gather(&cluster).await;
    let slot_in = async |store| cluster.sql(store).await.query_opt("SELECT slot FROM conversation", &[]).await.unwrap();
    let (store, target) = if slot_in(1).await.is_some() { (1, 2) } else { (2, 1) };
    let slot: i32 = slot_in(store).await.expect("the group").get(0);
    let (source, locker) = (cluster.sql(store).await, cluster.sql(target).await);
    let journal_rows = async || source.query("SELECT 1 FROM mark_journal", &[]).await.unwrap().len();
    let mut seq = Seq::ZERO;
    let mut all_read = async || {
        seq = ana.send_in(group, &format!("after {seq}"), "hello").await.seq;
        join_all(readers.iter_mut().map(|reader| reader.read(group, seq))).await;
        journal_rows().await
    };
    eventually("the lane to use its journal", async || (all_read().await > 0).then_some(())).await;

    // The copy waits for this lock.
    locker.batch_execute("BEGIN; LOCK TABLE member").await.unwrap();
    let mut command = tokio::process::Command::from(cluster.binary("tertuliactl"));
    let moving = command.args(["move", &slot.to_string(), "--to", &target.to_string()]).output();
    let meanwhile = async {
        eventually("the journal to empty under load", async || (all_read().await == 0).then_some(())).await;
        for _ in 0..5 {
            assert_eq!(all_read().await, 0);
        }
        locker.batch_execute("COMMIT").await.unwrap();
    };
    let (moved, ()) = tokio::join!(moving, meanwhile);
    assert!(moved.as_ref().is_ok_and(|it| it.status.success()), "{moved:?}");
    assert_eq!(listed_at(&cluster, group, seq).await, READERS);
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}
