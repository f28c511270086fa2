//! The store's guarantees, on a real Postgres: a replaced owner commits nothing, a new owner misses nothing, and a
//! retry adds nothing.

use std::{
    assert_matches,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use tertulia_node::store::{
    AppendBatch, Consumer, DuplicateKey, FoldBatch, LaneConnection, LaneId, NewEvent, PageReach, Stamp, Store,
    StoreError, Writer, WrittenConversation, WrittenKind, WrittenMember,
};
use tertulia_shard_map::{
    ClusterId, DirectPair, Epoch, EventId, Incarnation, MessageNo, NodeId, Seq, Slot, SlotCount, StoreId, UserId,
};
use tertulia_test_support::{Cluster, Member, Strace, Sync, eventually, within};
use tertulia_wire::{
    EventKind, EventRecord, Role,
    cluster::{HistoryRange, HistoryRead, Reader},
};
use tokio::time::sleep;

pub const SLOT: Slot = Slot::new(5);
pub const OTHER_SLOT: Slot = Slot::new(6);
pub const ANA: UserId = UserId::from_u128(1);
pub const BEA: UserId = UserId::from_u128(2);

pub fn pair() -> DirectPair {
    DirectPair::new(ANA, BEA)
}

pub fn stamp() -> Stamp {
    Stamp { cluster: ClusterId::from_u128(77), slots: SlotCount::try_from(16).expect("a power of two") }
}

pub fn writer(node: u32, incarnation: u64) -> Writer {
    Writer { node: NodeId::new(node), incarnation: Incarnation::new(incarnation) }
}

/// A node's store and lane connection, with the test's slot taken at `epoch`.
pub struct Owner {
    pub store: Store,
    pub lane: LaneConnection,
    pub epoch: Epoch,
}

impl Owner {
    pub async fn take(cluster: &Cluster, writer: Writer, epoch: u64) -> Self {
        Self::of(Store::new(StoreId::new(1), &cluster.dsn(1), writer, 2).expect("a sound DSN"), epoch).await
    }

    pub async fn of(store: Store, epoch: u64) -> Self {
        Self::stamped(store, epoch, stamp()).await
    }

    async fn stamped(store: Store, epoch: u64, stamp: Stamp) -> Self {
        store.prepare(stamp).await.expect("the store is ours");
        let mut lane = LaneConnection::new(store.clone(), LaneId::append(0));
        lane.reopen().await.expect("the lane opens");
        let epoch = Epoch::new(epoch);
        let taken = store.take_slots(&[(SLOT, epoch), (OTHER_SLOT, epoch)]).await.expect("the store answers");
        assert_eq!(taken.len(), 2);
        Self { store, lane, epoch }
    }

    pub fn batch(&self, seqs: impl IntoIterator<Item = u64>) -> AppendBatch {
        AppendBatch {
            slots: vec![(SLOT, self.epoch)],
            conversations: vec![WrittenConversation {
                slot: SLOT,
                id: pair().conversation_id(),
                kind: WrittenKind::Direct(pair()),
                members: 2,
                created_by: ANA,
                created_at_ms: 1,
                settings: Default::default(),
            }],
            members: [ANA, BEA].map(member).into(),
            events: seqs.into_iter().map(event).collect(),
            ..AppendBatch::default()
        }
    }
}

pub fn member(user: UserId) -> WrittenMember {
    let conversation = pair().conversation_id();
    WrittenMember {
        follows_until_ms: None,
        slot: SLOT,
        conversation,
        user,
        role: Role::Member,
        joined_seq: Seq::new(1),
        left_seq: None,
    }
}

pub fn event(seq: u64) -> NewEvent {
    let record = EventRecord {
        id: EventId::from_u128(1000 + u128::from(seq)),
        conversation: pair().conversation_id(),
        seq: Seq::new(seq),
        message_no: MessageNo::new(seq),
        kind: EventKind::Message,
        sender: ANA,
        created_at_ms: 5,
        temp_id: format!("t{seq}"),
        body: Bytes::from_static(b"\x01body"),
        target: None,
        since: None,
    };
    NewEvent { slot: SLOT, record, payload_hash: 9, is_by_outsider: false }
}

async fn events_in(cluster: &Cluster) -> i64 {
    cluster.sql(1).await.query_one("SELECT count(*) FROM event", &[]).await.expect("the store answers").get(0)
}

#[tokio::test]
async fn differing_sql_functions_are_replaced_unless_the_schema_is_newer() {
    let cluster = Cluster::builder().start_servers().await;
    let store = Owner::take(&cluster, writer(1, 1), 1).await.store;
    let sql = cluster.sql(1).await;
    let are_replaced = async || -> bool {
        sql.batch_execute("DROP FUNCTION commit_mailboxes; COMMENT ON FUNCTION slot_parents IS 'other'").await.unwrap();
        store.prepare(stamp()).await.unwrap();
        sql.query_one("SELECT to_regproc('commit_mailboxes') IS NOT NULL", &[]).await.unwrap().get(0)
    };
    assert!(are_replaced().await);
    let later = "INSERT INTO tertulia_schema_history SELECT 99, name, applied_on, checksum FROM tertulia_schema_history LIMIT 1";
    sql.batch_execute(later).await.unwrap();
    assert!(!are_replaced().await);
}

/// With many slots, partitions are grouped, because attaching one makes Postgres read the bounds of all its siblings.
#[tokio::test]
async fn slot_partitions_are_grouped_except_next_to_existing_ungrouped_ones() {
    let cluster = Cluster::builder().start_servers().await;
    let store = Store::new(StoreId::new(1), &cluster.dsn(1), writer(1, 1), 2).expect("a sound DSN");
    let many = Stamp { slots: SlotCount::try_from(512).expect("a power of two"), ..stamp() };
    let mut owner = Owner::stamped(store, 1, many).await;
    owner.lane.append(&owner.batch([1, 2])).await.expect("it owns the slot");
    assert_eq!(events_in(&cluster).await, 2);

    let sql = cluster.sql(1).await;
    let parent_of = async |slot: i32| -> String {
        let of = "SELECT inhparent::regclass::text FROM pg_inherits WHERE inhrelid = ('event_s' || $1::int)::regclass";
        sql.query_one(of, &[&slot]).await.expect("a partition").get(0)
    };
    assert_eq!(parent_of(i32::from(SLOT.get())).await, "event_g0");
    // Create an ungrouped partition, as an earlier release did.
    sql.batch_execute("CREATE TABLE event_s70 (LIKE event INCLUDING ALL); ALTER TABLE event ATTACH PARTITION event_s70 FOR VALUES IN (70)")
        .await
        .expect("a partition");
    sql.batch_execute("SELECT create_slot(71), create_slot(130)").await.expect("partitions");
    assert_eq!([parent_of(71).await, parent_of(130).await], ["event", "event_g2"]);
}

#[tokio::test]
async fn nodes_make_partitions_at_the_same_time_even_of_the_same_slots() {
    let cluster = Cluster::builder().start_servers().await;
    let many = Stamp { slots: SlotCount::try_from(512).expect("a power of two"), ..stamp() };
    let take = async |node: u16| {
        let store = Store::new(StoreId::new(1), &cluster.dsn(1), writer(node.into(), 1), 2).expect("a sound DSN");
        store.prepare(many).await.expect("the store is ours");
        // In each of four groups, every node takes one slot of its own and one contested slot.
        let slots = (0..4).flat_map(|group| [group * 64 + node, group * 64 + 9]);
        let wanted: Vec<_> = slots.map(|slot| (Slot::new(slot), Epoch::new(node.into()))).collect();
        store.take_slots(&wanted).await.expect("nobody is in another's way").len()
    };
    let (_, _, newest) = tokio::join!(take(1), take(2), take(3));
    assert_eq!(newest, 8);
    let leaves = "SELECT count(*) FROM pg_partition_tree('event') WHERE isleaf AND level = 2";
    assert_eq!(cluster.sql(1).await.query_one(leaves, &[]).await.expect("the store answers").get::<_, i64>(0), 16);
}

#[tokio::test]
async fn concurrent_create_slot_calls_do_not_create_a_partition_twice() {
    const MAKE: &str = "SELECT pg_advisory_xact_lock(1); SELECT create_slot(9)";
    let cluster = Cluster::builder().start_servers().await;
    let _owner = Owner::take(&cluster, writer(1, 1), 1).await;
    let (first, second, mut watcher) = (cluster.sql(1).await, cluster.sql(1).await, cluster.sql(1).await);
    // Make the second session cache that `event_s9` does not exist.
    second.batch_execute("SELECT create_slot(8); SELECT to_regclass('event_s9')").await.expect("partitions");
    first.batch_execute(&format!("BEGIN; {MAKE}")).await.expect("partitions");
    let commit = async {
        wait_for_blocked(&mut watcher).await;
        first.batch_execute("COMMIT").await
    };
    tokio::try_join!(second.batch_execute(MAKE), commit).expect("nothing is made twice");
}

#[tokio::test]
async fn log_ends_returns_the_last_event_ids_and_omits_unknown_slots() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    owner.lane.append(&owner.batch([1, 2])).await.expect("the owner writes");
    let mut ends = owner.store.log_ends(&[OTHER_SLOT, Slot::new(9), SLOT]).await.expect("the store answers");
    ends.sort();
    assert_eq!(ends, [(SLOT, EventId::from_u128(1002)), (OTHER_SLOT, EventId::from_u128(0))]);
}

#[tokio::test]
async fn a_deposed_owner_is_fenced_only_from_the_slot_it_lost() {
    let cluster = Cluster::builder().start_servers().await;
    let mut old = Owner::take(&cluster, writer(1, 1), 1).await;
    old.lane.append(&old.batch([1])).await.expect("the owner writes");

    let new = Store::new(StoreId::new(1), &cluster.dsn(1), writer(2, 1), 2).expect("a sound DSN");
    let taken = new.take_slots(&[(SLOT, Epoch::new(2))]).await.expect("the store answers");
    assert_eq!((taken[0].last_entry, taken[0].mailbox_cursor), (EventId::from_u128(1001), EventId::from_u128(0)));

    let refused = old.lane.append(&old.batch([2])).await;
    assert_matches!(&refused, Err(StoreError::SlotsFenced(slots)) if slots == &[SLOT]);
    let mut both = old.batch([2]);
    both.slots.push((OTHER_SLOT, old.epoch));
    let refused = old.lane.append(&both).await;
    assert!(
        matches!(&refused, Err(StoreError::SlotsFenced(slots)) if slots == &[SLOT]),
        "only the slot that moved: {refused:?}"
    );
    let refused = old.lane.fold(&FoldBatch { slots: vec![(SLOT, old.epoch)], ..FoldBatch::default() }).await;
    assert!(matches!(refused, Err(StoreError::SlotsFenced(_))), "mailboxes are fenced as appends are");
    assert_eq!(events_in(&cluster).await, 1);

    // The replaced owner cannot read either, nor take the slot back at its old epoch.
    let read = HistoryRead {
        conversation: pair().conversation_id(),
        reader: Reader::Member(ANA),
        range: HistoryRange::Latest,
        limit: 10,
    };
    assert_matches!(old.store.history(SLOT, old.epoch, &read).await, Err(StoreError::NotOwner));
    assert!(old.store.take_slots(&[(SLOT, Epoch::new(1))]).await.expect("the store answers").is_empty());
    let other = AppendBatch { slots: vec![(OTHER_SLOT, old.epoch)], ..AppendBatch::default() };
    old.lane.append(&other).await.expect("its other slot is still its own");
}

#[tokio::test]
async fn a_takeover_waits_for_the_batch_in_flight_and_sees_its_writes() {
    let cluster = Cluster::builder().start_servers().await;
    let mut old = Owner::take(&cluster, writer(1, 1), 1).await;
    old.lane.append(&old.batch([1])).await.expect("the owner writes");

    // A batch in flight: the fence checked, the event inserted, the commit still to come.
    let mut in_flight = cluster.sql(1).await;
    let transaction = in_flight.transaction().await.expect("a transaction");
    let checked = "SELECT check_fence(1, 0::smallint, 1, 1, '{5}', '{1}')";
    transaction.execute(checked, &[]).await.expect("the owner may write");
    let insert = "INSERT INTO event (conversation_id, id, sender_id, seq, message_no, created_at_ms, payload_hash, slot, kind, temp_id, body) \
                  SELECT conversation_id, '00000000-0000-0000-0000-0000000007d0', sender_id, 2, 2, created_at_ms, payload_hash, slot, \
                         kind, 't2', body FROM event WHERE seq = 1";
    transaction.execute(insert, &[]).await.expect("a row");

    let new = Store::new(StoreId::new(1), &cluster.dsn(1), writer(2, 1), 2).expect("a sound DSN");
    let taking = tokio::spawn(async move { new.take_slots(&[(SLOT, Epoch::new(2))]).await });
    let mut watching = cluster.sql(1).await;
    wait_for_blocked(&mut watching).await;
    transaction.commit().await.expect("the batch commits");
    let taken =
        within("the take-over", Duration::from_secs(5), taking).await.expect("no panic").expect("the store answers");
    assert_eq!(taken[0].last_entry, EventId::from_u128(2000), "what was in flight is part of what the taker sees");
}

#[tokio::test]
async fn a_takeover_terminates_a_stuck_batch_of_the_old_owner() {
    let cluster = Cluster::builder().start_servers().await;
    let _old = Owner::take(&cluster, writer(1, 1), 1).await;
    let mut config: tokio_postgres::Config = cluster.dsn(1).parse().expect("a sound DSN");
    config.application_name("tertulia node-1 i1 lane 0");
    let (stuck, connection) = config.connect(tokio_postgres::NoTls).await.expect("the store answers");
    let connection = tokio::spawn(connection);
    stuck
        .batch_execute("BEGIN; SELECT check_fence(1, 0::smallint, 1, 1, '{5}', '{1}')")
        .await
        .expect("the owner may write");

    let new = Store::new(StoreId::new(1), &cluster.dsn(1), writer(2, 1), 2).expect("a sound DSN");
    let wanted = [(SLOT, Epoch::new(2))];
    let taken =
        within("the take-over", Duration::from_secs(10), new.take_slots(&wanted)).await.expect("the store answers");
    assert_eq!(taken.len(), 1);
    connection.await.expect("no panic").expect_err("the old owner's backend was ended");
}

#[tokio::test]
async fn a_lane_reopened_by_a_newer_incarnation_fences_the_old_connection() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    let mut restarted = LaneConnection::new(
        Store::new(StoreId::new(1), &cluster.dsn(1), writer(1, 2), 2).expect("a sound DSN"),
        LaneId::append(0),
    );
    restarted.reopen().await.expect("the newer incarnation gets it");
    let batch = owner.batch([1]);
    assert_matches!(owner.lane.append(&batch).await, Err(StoreError::LaneFenced));
    assert!(matches!(owner.lane.reopen().await, Err(StoreError::LaneFenced)), "and the older does not get it back");
    assert_eq!(events_in(&cluster).await, 0);
}

#[tokio::test]
async fn a_batch_that_the_store_failed_to_sync_may_be_committed_nevertheless() {
    assert_eq!(Strace::unavailable(), None);
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    let strace = cluster.spoil_syncs(Member::Postgres, Sync::Failing);
    let outcome = owner.lane.append(&owner.batch([1])).await;
    assert!(matches!(&outcome, Err(StoreError::Unavailable(_))), "whether it is, is not known: {outcome:?}");
    drop(strace);

    eventually("Postgres to recover", async || owner.lane.reopen().await.ok()).await;
    let outcome = owner.lane.append(&owner.batch([1])).await;
    assert_matches!(&outcome, Ok(()) | Err(StoreError::Duplicate));
    assert_eq!(events_in(&cluster).await, 1);
}

#[tokio::test]
async fn a_commit_whose_wait_for_a_standby_was_cancelled_is_not_acknowledged() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    let sql = cluster.sql(1).await;
    let wait_for = async |standbys: &str| {
        let setting = format!("ALTER SYSTEM SET synchronous_standby_names = '{standbys}'");
        sql.batch_execute(&setting).await.expect("it answers");
        sql.batch_execute("SELECT pg_reload_conf()").await.expect("it answers");
    };
    wait_for("nobody").await;

    let cancelled = Arc::new(AtomicU64::new(0));
    let (counting, operator) = (cancelled.clone(), cluster.sql(1).await);
    let cancelling = tokio::spawn(async move {
        const CANCEL: &str = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        while let Ok(count) = operator.execute(CANCEL, &[]).await {
            counting.fetch_add(count, Ordering::Relaxed);
            sleep(Duration::from_millis(5)).await;
        }
    });
    // The first few may be committed before the setting is in force.
    let mut seq = 1;
    let refused = loop {
        match owner.lane.append(&owner.batch([seq])).await {
            Ok(()) => assert!(cancelled.load(Ordering::Relaxed) < 3, "a cancelled wait counts as a commit"),
            Err(error) => break error,
        }
        seq += 1;
    };
    assert_matches!(refused, StoreError::Unavailable(_));

    cancelling.abort();
    wait_for("").await;
    owner.lane.reopen().await.expect("the lane opens");
    let again = owner.lane.append(&owner.batch([seq])).await;
    assert!(matches!(again, Err(StoreError::Duplicate)), "it was committed here all the same: {again:?}");
}

#[tokio::test]
async fn a_duplicate_temp_id_or_seq_fails_its_whole_batch_and_the_original_can_be_looked_up() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    owner.lane.append(&owner.batch([1, 2])).await.expect("the owner writes");

    let mut retry = owner.batch([3]);
    retry.events[0].record.temp_id = "t2".into();
    assert!(matches!(owner.lane.append(&retry).await, Err(StoreError::Duplicate)), "the same temp_id");
    let mut stale = owner.batch([3]);
    stale.events[0].record.seq = Seq::new(2);
    assert!(matches!(owner.lane.append(&stale).await, Err(StoreError::Duplicate)), "a seq that is taken");
    let mixed = owner.batch([3, 2]);
    assert_matches!(owner.lane.append(&mixed).await, Err(StoreError::Duplicate));
    assert_eq!(events_in(&cluster).await, 2, "a refused batch leaves nothing");

    let key = |temp_id| DuplicateKey { slot: SLOT, conversation: pair().conversation_id(), sender: ANA, temp_id };
    let found = owner.store.find_duplicates(&[key("new"), key("t2"), key("t1")]).await.expect("the store answers");
    let seqs: Vec<Option<u64>> = found.iter().map(|event| event.as_ref().map(|event| event.record.seq.get())).collect();
    assert_eq!(seqs, [None, Some(2), Some(1)]);
}

#[tokio::test]
async fn a_stored_consumer_cursor_never_moves_backwards() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    for cursor in [20, 10] {
        let cursors = vec![(SLOT, Consumer::Mailbox, EventId::from_u128(cursor))];
        let batch = AppendBatch { slots: vec![(SLOT, owner.epoch)], cursors, ..AppendBatch::default() };
        owner.lane.append(&batch).await.expect("a cursor alone is a batch");
    }
    let taken = owner.store.take_slots(&[(SLOT, Epoch::new(2))]).await.expect("the store answers");
    let cursors = owner.store.cursors(&taken).await.expect("the store answers");
    assert_eq!(
        (taken[0].mailbox_cursor, cursors.get(SLOT, Consumer::Webhook("webhook"))),
        (EventId::from_u128(20), None)
    );
}

#[tokio::test]
async fn topic_pages_report_the_log_end_and_webhooks_have_their_own_cursor() {
    let cluster = Cluster::builder().start_servers().await;
    let mut owner = Owner::take(&cluster, writer(1, 1), 1).await;
    let mut batch = owner.batch([1, 2, 3]);
    // Events that are not messages must be skipped.
    batch.events[2].record.kind = EventKind::Renamed;
    batch.cursors = vec![(SLOT, Consumer::Webhook("webhook"), EventId::from_u128(0))];
    owner.lane.append(&batch).await.expect("the owner writes");
    let page = async |after, limit| {
        let page = owner
            .store
            .topic_page((SLOT, owner.epoch), EventId::from_u128(after), limit, &[tertulia_wire::Topic::MessageCreated])
            .await;
        let page = page.expect("the store answers");
        let seqs: Vec<u64> = page.items.iter().map(|message| message.seq.get()).collect();
        (seqs, page.read_to, page.reach)
    };
    assert_eq!(page(0, 2).await, (vec![1, 2], EventId::from_u128(1002), PageReach::Part));
    assert_eq!(page(1002, 2).await, (vec![], EventId::from_u128(1003), PageReach::End));
    assert_eq!(page(1003, 2).await, (vec![], EventId::from_u128(1003), PageReach::End));

    let taken = owner.store.take_slots(&[(SLOT, Epoch::new(2))]).await.expect("the store answers");
    let cursors = owner.store.cursors(&taken).await.expect("the store answers");
    assert_eq!(cursors.get(SLOT, Consumer::Webhook("webhook")), Some(EventId::from_u128(0)));
    let old = owner.store.topic_page((SLOT, owner.epoch), EventId::from_u128(0), 2, &[]).await;
    assert_matches!(old, Err(StoreError::NotOwner));
}

#[tokio::test]
async fn a_store_of_another_cluster_is_refused() {
    let cluster = Cluster::builder().start_servers().await;
    let store = Store::new(StoreId::new(1), &cluster.dsn(1), writer(1, 1), 2).expect("a sound DSN");
    store.prepare(stamp()).await.expect("nobody's so far");
    store.prepare(stamp()).await.expect("ours");
    let foreign = Stamp { cluster: ClusterId::from_u128(78), ..stamp() };
    assert_matches!(store.prepare(foreign).await, Err(StoreError::Foreign(_)));
    let reshuffled = Stamp { slots: SlotCount::try_from(32).expect("a power of two"), ..stamp() };
    assert_matches!(store.prepare(reshuffled).await, Err(StoreError::Foreign(_)));
}

#[tokio::test]
async fn a_guest_node_uses_one_read_connection_until_it_takes_slots() {
    const READERS: &str =
        "SELECT 1 FROM pg_stat_activity WHERE application_name LIKE '% read' AND query LIKE '%pg_database_size%'";
    let cluster = Cluster::builder().start_servers().await;
    let store = Store::new(StoreId::new(1), &cluster.dsn(1), writer(1, 1), 4).expect("a sound DSN");
    store.prepare(stamp()).await.expect("the store is ours");
    let sql = cluster.sql(1).await;
    let connections_used = async || {
        futures_util::future::try_join_all([(); 4].map(|()| store.size_bytes())).await.expect("the store answers");
        sql.query(READERS, &[]).await.expect("the store answers").len()
    };
    store.set_guest(true);
    assert_eq!(connections_used().await, 1);
    store.take_slots(&[]).await.expect("the store answers");
    assert_eq!(connections_used().await, 4);
}

/// Waits until some session is blocked on a lock.
pub async fn wait_for_blocked(client: &mut tokio_postgres::Client) {
    tertulia_test_support::eventually("somebody to wait for the lock", async || {
        let blocked = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
        (!client.query(blocked, &[]).await.expect("the store answers").is_empty()).then_some(())
    })
    .await;
}
