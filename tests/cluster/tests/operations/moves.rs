//! Slots move between stores while people chat, and nobody notices.

use std::{assert_matches, collections::BTreeSet, time::Duration};

use crate::{
    fixtures::{answers, chatting::Chatting, phone::Phone},
    messaging::cache::API_KEY_HASH,
};
use serde_json::json;
use tertulia_shard_map::ClusterId;
use tertulia_test_support::{Cluster, Member, eventually, eventually_within, succeeded};

/// Half of them move.
const SLOTS: u32 = 16;
/// Dozens of tables, each with a worker of its own, on whatever disk there is.
const COPIES_WITHIN: Duration = Duration::from_secs(60);

async fn cluster() -> Cluster {
    Cluster::builder().long_timeouts().nodes(3).stores(2).slots(SLOTS).start().await
}

/// By store, as the map has them.
async fn slots_of(cluster: &Cluster, store: u64) -> BTreeSet<u64> {
    let map: serde_json::Value =
        serde_json::from_str(&succeeded(&cluster.ctl_async(&["map", "--json"]).await)).expect("JSON");
    let slots = map["slots"].as_array().expect("slots");
    slots.iter().filter(|it| it["store"] == store).filter_map(|it| it["slot"].as_u64()).collect()
}

fn list(slots: &BTreeSet<u64>) -> String {
    slots.iter().map(u64::to_string).collect::<Vec<_>>().join(",")
}

/// What moves leave behind in a store: nothing, but for the marks.
async fn assert_clean(cluster: &Cluster, store: u32, gone: &BTreeSet<u64>) {
    let client = cluster.sql(store).await;
    let objects = "SELECT (SELECT count(*) FROM pg_subscription s JOIN pg_database d ON d.oid = s.subdbid \
                            WHERE d.datname = current_database()) + (SELECT count(*) FROM pg_publication) \
                          + (SELECT count(*) FROM pg_replication_slots WHERE database = current_database()) \
                          + (SELECT count(*) FROM move_marker) + (SELECT count(*) FROM slot_fence WHERE publications <> '{}')";
    let left: i64 = client.query_one(objects, &[]).await.expect("it answers").get(0);
    assert_eq!(left, 0, "replication objects in store {store}");
    for slot in gone {
        let leaf = format!("event_s{slot}");
        let found: bool =
            client.query_one("SELECT to_regclass($1) IS NOT NULL", &[&leaf]).await.expect("it answers").get(0);
        assert!(!found, "{leaf} is still in store {store}");
        let rows = client.query(&format!("SELECT parent FROM all_units('{{{slot}}}')"), &[]).await.expect("it answers");
        assert!(rows.is_empty(), "slot {slot} still has rows in store {store}: {rows:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_open_answer_keeps_its_writer_through_a_move() {
    let builder = Cluster::builder().long_timeouts().nodes(2).stores(2).slots(2);
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let phone = Phone::new(&cluster, "ana").await;
    let group = phone.client.create_group("Help", Vec::new()).unwrap();
    let asked = phone.client.send(group, "A refund?").unwrap();
    let question =
        json!(eventually("the question's id", async || phone.client.message(asked).unwrap()?.event_id).await);
    let write = async |writer: &str, is_claim: bool| {
        let mut body = answers::claim(&question, "order");
        (body["writer"], body["claim"]) = (json!(writer), json!(is_claim));
        answers::post(&cluster, &format!("{group}/answers"), body).await["state"].take()
    };
    let repeat = async |writer: &str, is_claim: bool, expected: &str| {
        loop {
            assert_eq!(write(writer, is_claim).await, expected, "{writer}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    assert_eq!(write("first", true).await, "writing");

    let swap = async {
        for (slots, to) in [(slots_of(&cluster, 1).await, "2"), (slots_of(&cluster, 2).await, "1")] {
            succeeded(&cluster.ctl_async(&["move", &list(&slots), "--to", to]).await);
        }
    };
    tokio::select! {
        () = swap => {}
        () = repeat("first", false, "writing") => {}
        () = repeat("a repeated webhook", true, "taken") => {}
    }
    answers::post(&cluster, &format!("{group}/messages"), answers::answer(&question, "order", None)).await;
    phone.shows(group, &["A refund?", "-"]).await;
}

#[tokio::test]
async fn slots_move_to_another_store_and_back_under_chat() {
    let cluster = cluster().await;
    let chatting = Chatting::start(&cluster).await;
    let moving = slots_of(&cluster, 1).await;

    let moved = cluster.ctl_async(&["move", &list(&moving), "--to", "2", "--slots-per-move", "4"]).await;
    assert_eq!(succeeded(&moved), format!("{} slots have moved\n", moving.len()));
    assert_eq!(slots_of(&cluster, 1).await, BTreeSet::new());
    assert_clean(&cluster, 1, &moving).await;
    assert_clean(&cluster, 2, &BTreeSet::new()).await;

    // Rebalancing restores about the original placement.
    let back = cluster.ctl_async(&["rebalance", "--at-most", "2", "--slots-per-move", "4", "--json"]).await;
    let ended: serde_json::Value = serde_json::from_str(&succeeded(&back)).expect("JSON");
    assert!(ended.as_array().is_some_and(|it| it.iter().any(|it| it["ended"] == "moved")), "{ended}");
    let (here, there) = (slots_of(&cluster, 1).await, slots_of(&cluster, 2).await);
    assert!(here.len().abs_diff(there.len()) <= 4, "store 1 has {here:?}, store 2 {there:?}");
    assert_clean(&cluster, 1, &BTreeSet::new()).await;
    assert_clean(&cluster, 2, &here).await;
    chatting.check().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_store_without_slots_keeps_one_connection_of_each_node_and_takes_slots_again() {
    let cluster = Cluster::builder().long_timeouts().nodes(2).stores(2).slots(8).start().await;
    let chatting = Chatting::start(&cluster).await;
    let moving = slots_of(&cluster, 1).await;
    let move_to = async |store: u32| {
        succeeded(&cluster.ctl_async(&["move", &list(&moving), "--to", &store.to_string()]).await);
        assert_clean(&cluster, 3 - store, &moving).await;
        succeeded(&cluster.ctl_async(&["verify", "--no-rest"]).await);
    };
    move_to(2).await;

    let (sql, open) = (
        cluster.sql(1).await,
        "SELECT count(*) FROM pg_stat_activity \
         WHERE datname = current_database() AND application_name LIKE 'tertulia node-%'",
    );
    eventually("each node to keep one connection to the store without slots", async || {
        (sql.query_one(open, &[]).await.expect("it answers").get::<_, i64>(0) == 2).then_some(())
    })
    .await;
    move_to(1).await;
    chatting.check().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_move_goes_on_under_another_leader() {
    let slow = Cluster::builder().nodes(3).stores(2).slots(SLOTS).set("node.move_bytes_per_second", 65_536);
    let cluster = slow.start().await;
    let chatting = Chatting::start(&cluster).await;
    let moving = slots_of(&cluster, 1).await;
    cluster.inflate_logs(1).await;
    let slots = list(&moving);
    // All slots go in one move, unless it stalls.
    let command = ["move", slots.as_str(), "--to", "2", "--slots-per-move", "32"];
    let (moved, id) = tokio::join!(cluster.ctl_async(&command), async {
        let id = copying(&cluster).await;
        let leader = leader(&cluster).await;
        cluster.kill(leader);
        assert_eq!(copying(&cluster).await, id, "whoever leads now goes on with the same move");
        cluster.start(leader);
        cluster.wait_ready(leader).await;
        id
    });
    assert_eq!(succeeded(&moved), format!("{} slots have moved\n", moving.len()));
    assert_clean(&cluster, 1, &moving).await;
    assert_clean(&cluster, 2, &BTreeSet::new()).await;
    // The new driver has continued the first driver's copy, and not begun a second one.
    let fill = "SELECT max(fill) FROM slot_move WHERE move_id = $1";
    let fill: Option<i32> = cluster.sql(2).await.query_one(fill, &[&(id as i64)]).await.expect("it answers").get(0);
    assert!(fill.is_none_or(|fill| fill == 1), "{fill:?}");
    chatting.check().await;
}

#[tokio::test]
async fn an_aborted_move_can_be_rerun_and_a_copy_stuck_after_a_crash_restarts() {
    let slow =
        Cluster::builder().long_timeouts().nodes(3).stores(2).slots(SLOTS).set("node.move_bytes_per_second", 131_072);
    let cluster = slow.start().await;
    let chatting = Chatting::start(&cluster).await;
    let moving = slots_of(&cluster, 1).await;
    cluster.inflate_logs(1).await;
    let slots = list(&moving);
    let command = ["move", slots.as_str(), "--to", "2", "--slots-per-move", "32"];
    let (aborted, ()) = tokio::join!(cluster.ctl_async(&command), async {
        let id = copying(&cluster).await;
        // As if a table were being copied. Another subscriber's slot must stay, and is dropped here once the move has ended.
        let source = cluster.sql(1).await;
        let sync_slots = "SELECT format('pg_%s_sync_1_%s', s.oid, system) \
                          FROM pg_subscription s, pg_control_system(), unnest(ARRAY[system_identifier, 7]) system";
        source.batch_execute("CREATE PUBLICATION of_the_app").await.expect("it can be made");
        let names = source.query(sync_slots, &[]).await.expect("the store answers");
        assert_eq!(names.len(), 2);
        // In a statement that scans a table, Postgres can fail to create a slot.
        for name in names.iter().map(|row| row.get::<_, &str>(0)) {
            let create = "SELECT pg_create_logical_replication_slot($1::text::name, 'pgoutput')";
            source.execute(create, &[&name]).await.expect("it can be made");
        }
        // A clean-up that is stuck says so, and goes on once it can.
        let holder = cluster.sql(2).await;
        holder.batch_execute("BEGIN; LOCK slot_move IN SHARE MODE").await.expect("it is locked");
        let (id, says_so) = (id.to_string(), async {
            let is_told = async || {
                serde_json::json!(moves(&cluster).await).to_string().contains("statement timeout").then_some(())
            };
            eventually_within("the clean-up to fail", COPIES_WITHIN, is_told).await;
            drop(holder);
        });
        let abort = ["abort", &id];
        succeeded(&tokio::join!(cluster.ctl_async(&abort), says_so).0);
    });
    let complaints = String::from_utf8_lossy(&aborted.stderr);
    assert!(aborted.status.code() == Some(1) && complaints.contains("an operator wanted it"), "{complaints}");
    assert_eq!(slots_of(&cluster, 1).await, moving);
    assert_clean(&cluster, 2, &moving).await;
    let source = cluster.sql(1).await;
    let left =
        source.query("SELECT slot_name::text, pg_drop_replication_slot(slot_name) FROM pg_replication_slots", &[]);
    let left: Vec<String> = left.await.expect("it answers").iter().map(|row| row.get(0)).collect();
    assert_matches!(&left[..], [other] if other.ends_with("_sync_1_7"));
    source.batch_execute("DROP PUBLICATION of_the_app").await.expect("it can be dropped");
    let fill = "SELECT max(fill) FROM slot_move";
    let target = cluster.sql(2).await;
    let before: Option<i32> = target.query_one(fill, &[]).await.expect("it answers").get(0);

    let (moved, id) = tokio::join!(cluster.ctl_async(&command), async {
        // Imitate a crash of the target after a table's last step, and before Postgres has recorded that step.
        let strand = "UPDATE pg_subscription_rel SET srsubstate = 'f' WHERE srrelid = \
                      (SELECT min(srrelid) FROM pg_subscription_rel WHERE srsubstate = 'r') AND srsubstate = 'r'";
        let is_stranded = async || (target.execute(strand, &[]).await.expect("a superuser may") == 1).then_some(());
        eventually_within("a table to be copied", COPIES_WITHIN, is_stranded).await;
        copying(&cluster).await
    });
    assert_eq!(succeeded(&moved), format!("{} slots have moved\n", moving.len()));
    assert_clean(&cluster, 1, &moving).await;
    assert_clean(&cluster, 2, &BTreeSet::new()).await;
    let fill = "SELECT max(fill) FROM slot_move WHERE move_id = $1";
    let fill: Option<i32> = cluster.sql(2).await.query_one(fill, &[&(id as i64)]).await.expect("it answers").get(0);
    assert!(fill.is_none_or(|fill| fill == before.unwrap_or_default() + 2), "{fill:?} after {before:?}");
    chatting.check().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_move_that_has_stalled_is_begun_again() {
    let cluster = Cluster::builder().long_timeouts().nodes(1).routers(0).stores(2).slots(2).start().await;
    let (slots, source) = (list(&slots_of(&cluster, 1).await), cluster.sql(1).await);
    source.batch_execute("ALTER FUNCTION seal_slots RENAME TO out_of_order").await.unwrap();
    let command = ["move", &slots, "--to", "2"];
    let (moved, ()) = tokio::join!(cluster.ctl_async(&command), async {
        let has_stalled =
            async || moves(&cluster).await.iter().any(|it| it["step"] == "aborted (it took too long)").then_some(());
        eventually_within("the move to stall", COPIES_WITHIN, has_stalled).await;
        source.batch_execute("ALTER FUNCTION out_of_order RENAME TO seal_slots").await.unwrap();
    });
    succeeded(&moved);
    assert!(String::from_utf8_lossy(&moved.stderr).contains("stay in store 1: it took too long"), "{moved:?}");
    assert_eq!(slots_of(&cluster, 1).await, BTreeSet::new());
}

#[tokio::test]
async fn the_move_command_keeps_waiting_through_a_restart_of_all_nodes() {
    let cluster = Cluster::builder().long_timeouts().nodes(1).routers(0).stores(2).slots(2).start().await;
    let (slots, target) = (list(&slots_of(&cluster, 1).await), cluster.sql(2).await);
    target.batch_execute("BEGIN; LOCK slot_move IN SHARE MODE").await.unwrap();
    let command = ["move", &slots, "--to", "2"];
    let (moved, ()) = tokio::join!(cluster.ctl_async(&command), async {
        eventually("the move to begin", async || moves(&cluster).await.pop()).await;
        cluster.kill(Member::Node(1));
        assert!(!cluster.ctl_async(&["moves"]).await.status.success(), "nobody answers");
        drop(target);
        cluster.start(Member::Node(1));
    });
    succeeded(&moved);
    assert_eq!(slots_of(&cluster, 1).await, BTreeSet::new());
}

#[tokio::test]
async fn a_store_that_seals_slowly_gets_the_time_that_is_configured() {
    let builder = Cluster::builder().long_timeouts().nodes(1).routers(0).stores(2).slots(2);
    let cluster = builder.set("node.move_sealed_ms", 60_000).start().await;
    let longer_than_the_default = "
        CREATE FUNCTION linger() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.7); RETURN NEW; END';
        CREATE TRIGGER linger BEFORE UPDATE ON slot_fence FOR EACH ROW WHEN (NEW.sealed) EXECUTE FUNCTION linger()";
    cluster.sql(1).await.batch_execute(longer_than_the_default).await.unwrap();
    succeeded(&cluster.ctl_async(&["move", &list(&slots_of(&cluster, 1).await), "--to", "2"]).await);
    assert_eq!(slots_of(&cluster, 1).await, BTreeSet::new());
}

/// Waits until some slots of a move are copied; its id.
async fn copying(cluster: &Cluster) -> u64 {
    eventually_within("slots to be copied", COPIES_WITHIN, async || {
        let moves = moves(cluster).await;
        let is_copied = moves.first().is_some_and(|it| it["progress"]["slots_copied"].as_u64() > Some(0));
        if is_copied { moves[0]["move"].as_u64() } else { None }
    })
    .await
}

async fn leader(cluster: &Cluster) -> Member {
    let told = succeeded(&cluster.ctl_async(&["raft", "members", "--json"]).await);
    let members: Vec<serde_json::Value> = serde_json::from_str(&told).expect("JSON");
    let leader = members.iter().find(|it| it["leads"] == true).and_then(|it| it["node"].as_u64());
    Member::Node(leader.and_then(|id| u32::try_from(id).ok()).expect("one leads"))
}

async fn moves(cluster: &Cluster) -> Vec<serde_json::Value> {
    let told = cluster.ctl_async(&["moves", "--json"]).await;
    serde_json::from_slice(&told.stdout).unwrap_or_default()
}

#[tokio::test]
async fn a_move_fails_if_its_copy_differs_and_a_stale_drivers_leftovers_are_removed() {
    let cluster = cluster().await;
    let chatting = Chatting::start(&cluster).await;
    let moving = slots_of(&cluster, 1).await;
    cluster.spoil_copies(2).await;
    let refused = cluster.ctl_async(&["move", &list(&moving), "--to", "2", "--slots-per-move", "32"]).await;
    let complaints = String::from_utf8_lossy(&refused.stderr);
    assert!(refused.status.code() == Some(1) && complaints.contains("the copy differs"), "{complaints}");
    assert_eq!(slots_of(&cluster, 1).await, moving);
    assert_clean(&cluster, 1, &BTreeSet::new()).await;
    assert_clean(&cluster, 2, &moving).await;
    chatting.check().await;
    cluster.assert_no_errors_but(&["the target's copy differs from the source"]);
    what_a_late_driver_left_is_swept(&cluster).await;
}

async fn what_a_late_driver_left_is_swept(cluster: &Cluster) {
    let map: serde_json::Value =
        serde_json::from_str(&succeeded(&cluster.ctl_async(&["map", "--json"]).await)).expect("JSON");
    let id: ClusterId = map["cluster"].as_str().and_then(|id| id.parse().ok()).expect("the cluster's id");
    let end = u32::from_be_bytes(id.to_bytes()[12..].try_into().expect("four bytes"));
    let stray = format!("tertulia_move_{end:08x}_999_1");
    let store = cluster.sql(1).await;
    let slot = format!("SELECT pg_create_logical_replication_slot('{stray}', 'pgoutput')");
    store.batch_execute(&format!("CREATE PUBLICATION {stray} FOR TABLE move_marker")).await.expect("it can be made");
    store.batch_execute(&slot).await.expect("it can be made");
    // A publication of another cluster, or of an unrelated program.
    store
        .batch_execute("CREATE PUBLICATION tertulia_move_00000000_999_1 FOR TABLE move_marker")
        .await
        .expect("it can be made");

    // Restart all nodes, because a new leader checks for leftovers at once.
    let nodes = [1, 2, 3].map(Member::Node);
    nodes.iter().for_each(|node| cluster.kill(*node));
    nodes.iter().for_each(|node| cluster.start(*node));
    for node in nodes {
        cluster.wait_ready(node).await;
    }
    let left = "SELECT (SELECT count(*) FROM pg_publication WHERE pubname = $1) \
                     + (SELECT count(*) FROM pg_replication_slots WHERE slot_name = $1)";
    eventually("it to be removed", async || {
        let row = store.query_one(left, &[&stray]).await.expect("it answers");
        (row.get::<_, i64>(0) == 0).then_some(())
    })
    .await;
    let others: i64 = store.query_one("SELECT count(*) FROM pg_publication", &[]).await.expect("it answers").get(0);
    assert_eq!(others, 1);
}
