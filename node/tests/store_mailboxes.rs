//! Mailboxes on a real Postgres: rows are read back as written, and only by the slot's owner.

use std::assert_matches;

use futures_util::{FutureExt as _, future::try_join_all};
use tertulia_node::store::{
    BlockKey, DeviceState, FoldBatch, InboxKey, InboxPage, LaneConnection, LaneId, MailboxHead, NameFrom, NoticeBatch,
    PagePlan, ServedPair, Stamp, Store, StoreError, StoredBlock, StoredDevice, StoredInboxRow, StoredProfile,
    WatchPair, Writer, WrittenNotice,
};
use tertulia_shard_map::{
    ClusterId, ConversationId, DeviceId, DirectPair, Epoch, EventId, Incarnation, MessageNo, NodeId, Rev, Seq, Slot,
    SlotCount, StoreId, UserId,
};
use tertulia_test_support::Cluster;
use tertulia_wire::cluster::{GroupSize, InboxRow, Mute, Platform, ProfileRecord, QuietHours};

const SLOT: Slot = Slot::new(5);
const EPOCH: Epoch = Epoch::new(1);
const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);
const CARO: UserId = UserId::from_u128(3);

fn store(cluster: &Cluster, node: u32) -> Store {
    let writer = Writer { node: NodeId::new(node), incarnation: Incarnation::new(1) };
    Store::new(StoreId::new(1), &cluster.dsn(1), writer, 2).expect("a sound DSN")
}

/// The owner of the slot, and its lane.
pub async fn owner(cluster: &Cluster) -> (Store, LaneConnection) {
    let store = store(cluster, 1);
    let slots = SlotCount::try_from(16).expect("a power of two");
    store.prepare(Stamp { cluster: ClusterId::from_u128(77), slots }).await.expect("the store is ours");
    let mut lane = LaneConnection::new(store.clone(), LaneId::FOLD);
    lane.reopen().await.expect("the lane opens");
    assert_eq!(store.take_slots(&[(SLOT, EPOCH)]).await.expect("the store answers").len(), 1);
    (store, lane)
}

fn batch() -> FoldBatch {
    FoldBatch { slots: vec![(SLOT, EPOCH)], ..FoldBatch::default() }
}

/// A batch that brings Ana's mailbox to `rev`.
fn one_row(rev: u64) -> FoldBatch {
    FoldBatch { rows: vec![stored(direct_row(BEA, rev, 5), rev)], ..batch() }
}

fn direct_row(peer: UserId, last_seq: u64, last_at_ms: i64) -> InboxRow {
    InboxRow {
        conversation: DirectPair::new(ANA, peer).conversation_id(),
        peer: Some(peer),
        name: None,
        size: GroupSize::Small,
        joined_seq: Seq::new(1),
        left_seq: None,
        last_seq: Seq::new(last_seq),
        last_event_id: EventId::from_u128(last_seq.into()),
        last_at_ms,
        last_message_no: MessageNo::new(last_seq),
        read_seq: Seq::new(1),
        read_message_no: MessageNo::new(1),
        others_delivered_seq: Seq::new(3),
        others_read_seq: Seq::new(2),
        fields: Default::default(),
    }
}

fn group_row(conversation: u128, size: GroupSize, left: Option<u64>, last_at_ms: i64) -> InboxRow {
    InboxRow {
        conversation: ConversationId::from_u128(conversation),
        peer: None,
        name: Some("us".into()),
        size,
        joined_seq: Seq::new(2),
        left_seq: left.map(Seq::new),
        ..direct_row(BEA, 9, last_at_ms)
    }
}

fn stored(row: InboxRow, rev: u64) -> (Slot, UserId, StoredInboxRow) {
    (SLOT, ANA, StoredInboxRow { row, rev: Rev::new(rev) })
}

#[tokio::test]
async fn inbox_rows_are_read_back_as_written() {
    let cluster = Cluster::builder().start_servers().await;
    let (store, mut lane) = owner(&cluster).await;
    for (seq, rev) in [(1, 1), (4, 2)] {
        lane.fold(&FoldBatch { rows: vec![stored(direct_row(BEA, seq, 5), rev)], ..batch() }).await.expect("folds");
    }
    let gone = group_row(20, GroupSize::Small, Some(9), 7);
    let large = group_row(21, GroupSize::Large, None, 8);
    let gone_large = group_row(22, GroupSize::Large, Some(9), 9);
    let rows = vec![stored(gone.clone(), 3), stored(large.clone(), 4), stored(gone_large.clone(), 5)];
    lane.fold(&FoldBatch { rows, ..batch() }).await.expect("folds");

    let key = |conversation| InboxKey { slot: SLOT, user: ANA, conversation };
    let unknown = InboxKey { user: BEA, ..key(large.conversation) };
    let keys = [unknown, key(direct_row(BEA, 4, 5).conversation), key(gone.conversation), key(large.conversation)];
    let found = store.load_inbox_rows(&keys).await.expect("the store answers");
    let found: Vec<_> = found.into_iter().map(|it| it.map(|stored| (stored.row, stored.rev.get()))).collect();
    assert_eq!(found, [None, Some((direct_row(BEA, 4, 5), 2)), Some((gone.clone(), 3)), Some((large.clone(), 4))]);

    let heads = store.load_mailboxes(&[(SLOT, ANA), (SLOT, BEA)]).await.expect("the store answers");
    let large_ones = vec![(large.conversation, Seq::new(2))];
    assert_eq!(heads, [MailboxHead { rev: Rev::new(5), large: large_ones }, MailboxHead::default()]);

    let newest = store.load_newest_rows(&[(SLOT, CARO), (SLOT, ANA)]).await.expect("the store answers");
    let newest = Vec::from_iter(newest.into_iter().map(|rows| Vec::from_iter(rows.into_iter().map(|it| it.row))));
    assert_eq!(newest, [vec![], vec![gone_large, large, gone, direct_row(BEA, 4, 5)]]);
}

/// Ana's rows of 150 groups, all at this position.
fn many_rows(last_seq: u64) -> FoldBatch {
    let row = |number: u64| {
        let conversation = ConversationId::from_u128(number.into());
        stored(InboxRow { conversation, ..direct_row(BEA, last_seq, last_seq as i64) }, 1_000 * last_seq + number)
    };
    FoldBatch { rows: (1..=150).map(row).collect(), rows_only_advance: last_seq > 1, ..batch() }
}

#[tokio::test]
async fn position_only_inbox_updates_restore_a_missing_row_and_are_fenced_by_epoch() {
    let cluster = Cluster::builder().start_servers().await;
    let (first, mut lane) = owner(&cluster).await;
    let key = |number| InboxKey { slot: SLOT, user: ANA, conversation: ConversationId::from_u128(number) };
    let all = async || first.load_inbox_rows(&Vec::from_iter((1..=150).map(key))).await.expect("the store answers");
    let sql = cluster.sql(1).await;
    for last_seq in 1..=3 {
        let batch = many_rows(last_seq);
        lane.fold(&batch).await.expect("folds");
        assert_eq!(all().await, Vec::from_iter(batch.rows.into_iter().map(|(.., row)| Some(row))));
        if last_seq == 2 {
            sql.batch_execute("DELETE FROM inbox WHERE rev = 2007").await.expect("a row is lost");
        }
    }
    store(&cluster, 2).take_slots(&[(SLOT, Epoch::new(2))]).await.expect("the store answers");
    let refused = lane.fold(&many_rows(4)).await;
    assert_matches!(refused, Err(StoreError::SlotsFenced(_)));
    assert_eq!(sql.query_one("SELECT max(last_seq) FROM inbox", &[]).await.expect("a row").get::<_, i64>(0), 3);
}

#[tokio::test]
async fn an_inbox_page_has_the_rows_of_its_plan_or_is_none() {
    let cluster = Cluster::builder().start_servers().await;
    let (store, mut lane) = owner(&cluster).await;
    let (gone, large) = (group_row(20, GroupSize::Large, Some(9), 7), group_row(21, GroupSize::Large, None, 8));
    let rows = vec![stored(gone, 1), stored(large.clone(), 2), stored(direct_row(BEA, 4, 5), 3)];
    let expected: Vec<_> = rows.iter().filter_map(|(.., it)| Some((it.row.conversation, it.summary()?))).collect();
    let [gone, of_large, direct] = [0, 1, 2].map(|index| rows[index].2.clone());
    lane.fold(&FoldBatch { rows, ..batch() }).await.expect("folds");
    let mut summaries = store.load_row_summaries(SLOT, ANA).await.expect("the store answers");
    summaries.sort_by_key(|(_, summary)| summary.rev);
    assert_eq!(summaries, expected);

    let plan = PagePlan {
        rows: summaries.iter().map(|(conversation, summary)| (*conversation, summary.rev)).collect(),
        has_more: false,
        large: vec![large.conversation],
        rev: Rev::new(3),
        unread: summaries.iter().map(|(_, summary)| summary.unread).sum(),
        known: [(gone.row.conversation, gone.clone())].into(),
    };
    let planned = async |epoch| store.planned_page(SLOT, epoch, ANA, plan.clone()).await;
    let page =
        InboxPage { rows: vec![gone, direct], has_more: false, large: vec![of_large], rev: Rev::new(3), unread: 3 };
    assert_eq!(planned(EPOCH).await.expect("the store answers"), Some(page));
    assert_matches!(planned(Epoch::new(2)).await, Err(StoreError::NotOwner));
    lane.fold(&one_row(5)).await.expect("folds");
    assert_eq!(planned(EPOCH).await.expect("the store answers"), None);
}

#[tokio::test]
async fn pagination_of_unnotified_rows_skips_nothing() {
    let cluster = Cluster::builder().start_servers().await;
    let (store, mut lane) = owner(&cluster).await;
    let rows = (0..7_u64).map(|number| {
        let at_ms = if number < 4 { 100 } else { 100 + number as i64 };
        stored(group_row(u128::from(30 + number), GroupSize::Small, None, at_ms), number + 1)
    });
    let mut rows: Vec<_> = rows.collect();
    rows.push(stored(group_row(50, GroupSize::Large, None, 103), 8));
    let (_, _, beas) = stored(group_row(31, GroupSize::Small, None, 100), 1);
    rows.push((SLOT, BEA, beas));
    lane.fold(&FoldBatch { rows, ..batch() }).await.expect("folds");
    for user in [ANA, BEA] {
        keep_device(&mut lane, user, DeviceState::Active, 5).await;
    }
    let (mut found, mut after) = (Vec::new(), None);
    loop {
        let page = store.unnotified(SLOT, 0, after, 3).await.expect("the store answers");
        found.extend(page.iter().map(|it| it.conversation.to_u128()));
        assert!(page.iter().all(|it| it.last == Seq::new(9)), "{page:?}");
        after = page.last().copied();
        if page.len() < 3 {
            break;
        }
    }
    assert_eq!(found, [30, 31, 32, 33, 34, 35, 36, 50, 31]);

    keep_device(&mut lane, ANA, DeviceState::Active, 1_000).await;
    let unnotified = async || store.unnotified(SLOT, 0, None, 10).await.expect("the store answers").len();
    assert_eq!(unnotified().await, 9, "an app that starts again takes nothing from what its user is to be told of");
    for state in [DeviceState::Removed, DeviceState::Active] {
        keep_device(&mut lane, ANA, state, 1_000).await;
    }
    assert_eq!(unnotified().await, 1, "who signs in again is not told of what came before");
}

#[tokio::test]
async fn presence_is_shared_only_between_contacts_who_neither_block_nor_hide_it() {
    use tertulia_node::store::Sharing::{IfAccepted, No, Yes};
    let cluster = Cluster::builder().start_servers().await;
    let (store, mut lane) = owner(&cluster).await;
    let watch_pairs =
        [BEA, CARO].map(|watcher| ServedPair { slot: SLOT, epoch: EPOCH, pair: WatchPair { user: ANA, watcher } });
    let seen = async || {
        Vec::from_iter(store.presence_is_shared(&watch_pairs).await.expect("the store answers").into_iter().flatten())
    };
    assert_eq!(seen().await, [No, No], "strangers");
    for (accepts, expected) in [(None, IfAccepted), (Some(false), No), (Some(true), Yes)] {
        let mut rows = vec![stored(direct_row(BEA, 1, 5), 1), stored(direct_row(CARO, 1, 5), 2)];
        rows.iter_mut().for_each(|(_, _, it)| it.row.fields.change(|fields| fields.accepts = accepts));
        lane.fold(&FoldBatch { rows, ..batch() }).await.expect("folds");
        assert_eq!(seen().await, [expected; 2]);
    }

    let key = |other| BlockKey { slot: SLOT, user: ANA, other };
    let block = |by_user, by_other| StoredBlock { by_user, by_other };
    let blocks = vec![(key(BEA), block(true, false)), (key(CARO), block(false, true))];
    lane.fold(&FoldBatch { blocks, ..batch() }).await.expect("folds");
    assert_eq!(seen().await, [No, No]);
    let found = store.load_blocks(&[key(CARO), key(ANA), key(BEA)]).await.expect("the store answers");
    assert_eq!(found, [block(false, true), block(false, false), block(true, false)]);
    let lists = store.load_block_lists(&[(SLOT, BEA), (SLOT, ANA)]).await.expect("the store answers");
    assert_eq!(lists, [Some([].into()), Some([(BEA, block(true, false)), (CARO, block(false, true))].into())]);
    let page = store.blocks_page(SLOT, EPOCH, ANA, None, 10).await.expect("the store answers");
    assert_eq!((page.users, page.has_more), (vec![BEA], false), "she is not told who blocks her");
    let both = vec![(key(CARO), block(true, true))];
    lane.fold(&FoldBatch { blocks: both, ..batch() }).await.expect("folds");
    let page = store.blocks_page(SLOT, EPOCH, ANA, None, 1).await.expect("the store answers");
    assert_eq!((page.users, page.has_more), (vec![BEA], true));
    let page = store.blocks_page(SLOT, EPOCH, ANA, Some(BEA), 1).await.expect("the store answers");
    assert_eq!((page.users, page.has_more), (vec![CARO], false));

    let blocks = [BEA, CARO].map(|other| (key(other), block(false, false))).to_vec();
    lane.fold(&FoldBatch { blocks, ..batch() }).await.expect("folds");
    assert_eq!(seen().await, [Yes, Yes]);
    let hidden = profile(false, NameFrom::Token);
    lane.fold(&FoldBatch { profiles: vec![(SLOT, hidden)], ..batch() }).await.expect("folds");
    assert_eq!(seen().await, [No, No]);
}

fn profile(shares_presence: bool, name_from: NameFrom) -> StoredProfile {
    let record = ProfileRecord {
        user: ANA,
        name: Some("Ana".into()),
        avatar_url: Some("https://example.org/ana.png".into()),
        shares_presence,
        disabled: true,
        fields: Default::default(),
    };
    StoredProfile { record, name_from }
}

#[tokio::test]
async fn profiles_are_read_as_they_were_stored() {
    let cluster = Cluster::builder().start_servers().await;
    let (store, mut lane) = owner(&cluster).await;
    for profile in [profile(true, NameFrom::Token), profile(false, NameFrom::Own)] {
        lane.fold(&FoldBatch { profiles: vec![(SLOT, profile.clone())], ..batch() }).await.expect("folds");
        let found = store.load_profiles(&[(SLOT, BEA), (SLOT, ANA)]).await.expect("the store answers");
        assert_eq!(found, [None, Some(profile.clone())]);
        let found = store.profiles(SLOT, EPOCH, &[ANA, BEA]).await.expect("the store answers");
        assert_eq!(found, [profile.record]);
    }
    assert!(store.profiles(SLOT, EPOCH, &[BEA]).await.expect("the store answers").is_empty());
}

#[tokio::test]
async fn reads_that_wait_for_a_connection_share_a_statement_and_keep_their_own_results() {
    let cluster = Cluster::builder().start_servers().await;
    let (store, mut lane) = owner(&cluster).await;
    let of = |user: u128| ProfileRecord { user: UserId::from_u128(user), ..profile(true, NameFrom::Own).record };
    let profiles = (0..50).map(|user| (SLOT, StoredProfile { record: of(user), name_from: NameFrom::Own })).collect();
    lane.fold(&FoldBatch { profiles, ..batch() }).await.expect("folds");
    let read = |user, epoch| {
        let store = &store;
        Box::pin(async move { store.profiles(SLOT, epoch, &[UserId::from_u128(user)]).await })
    };

    let sql = cluster.sql(1).await;
    sql.batch_execute("BEGIN; LOCK TABLE profile").await.expect("a lock");
    let mut reads = Vec::new();
    // Each of these takes a connection.
    for user in 0..2 {
        reads.push(read(user, EPOCH));
        let waiting = "SELECT count(*) FROM pg_locks WHERE relation = 'profile'::regclass AND NOT granted \
                       AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";
        while sql.query_one(waiting, &[]).await.expect("a count").get::<_, i64>(0) <= user as i64 {
            assert!(reads.last_mut().expect("a read").now_or_never().is_none());
        }
    }
    let (mut cancelled, mut deposed) = (read(2, EPOCH), read(2, Epoch::new(9)));
    reads.extend((2..50).map(|user| read(user, EPOCH)));
    for read in [&mut cancelled, &mut deposed].into_iter().chain(&mut reads) {
        assert!(read.now_or_never().is_none());
    }
    drop(cancelled);
    while store.pools()[0].waiting == 0 {
        tokio::task::yield_now().await;
        assert!(reads.iter_mut().all(|read| read.now_or_never().is_none()));
    }
    assert_eq!(store.pools()[0].waiting, 1);
    sql.batch_execute("COMMIT").await.expect("the lock ends");

    let (found, deposed) = tokio::join!(try_join_all(reads), deposed);
    assert_eq!(found.expect("the store answers"), Vec::from_iter((0..50).map(|user| vec![of(user)])));
    assert_matches!(deposed, Err(StoreError::NotOwner));
}

#[tokio::test]
async fn a_deposed_owner_reads_no_mailbox_and_writes_none() {
    let cluster = Cluster::builder().start_servers().await;
    let (old, mut lane) = owner(&cluster).await;
    let taken = store(&cluster, 2).take_slots(&[(SLOT, Epoch::new(2))]).await.expect("the store answers");
    assert_eq!(taken.len(), 1);
    let watch_pair = WatchPair { user: ANA, watcher: BEA };
    let conversation = direct_row(BEA, 1, 5).conversation;
    assert_matches!(old.inbox_rows(SLOT, EPOCH, ANA, &[conversation]).await, Err(StoreError::NotOwner));
    assert_matches!(old.blocks_page(SLOT, EPOCH, ANA, None, 10).await, Err(StoreError::NotOwner));
    assert_matches!(old.profiles(SLOT, EPOCH, &[ANA]).await, Err(StoreError::NotOwner));
    let served = ServedPair { slot: SLOT, epoch: EPOCH, pair: watch_pair };
    assert_eq!(old.presence_is_shared(&[served]).await.expect("the store answers"), [None]);
    for batch in [
        FoldBatch { rows: vec![stored(direct_row(BEA, 1, 5), 1)], ..batch() },
        FoldBatch { profiles: vec![(SLOT, profile(true, NameFrom::Own))], ..batch() },
    ] {
        let refused = lane.fold(&batch).await;
        assert_matches!(&refused, Err(StoreError::SlotsFenced(slots)) if slots == &[SLOT]);
    }
}

fn device(number: u128, state: DeviceState) -> StoredDevice {
    StoredDevice {
        sign_in: None,
        options: Default::default(),
        user: ANA,
        device: DeviceId::from_u128(number),
        platform: Platform::Ios,
        state,
        token: format!("token {number}"),
        app_version: "1.0".to_owned(),
        registered_at_ms: 5,
    }
}

async fn keep_device(lane: &mut LaneConnection, user: UserId, state: DeviceState, registered_at_ms: i64) {
    let device = StoredDevice { user, registered_at_ms, ..device(1, state) };
    let batch = NoticeBatch { slots: vec![(SLOT, EPOCH)], devices: vec![(SLOT, device)], ..NoticeBatch::default() };
    lane.keep_notices(&batch).await.expect("it is kept");
}

#[tokio::test]
async fn partial_device_and_notification_writes_keep_other_fields_and_only_the_owner_has_access() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let (store, mut lane) = owner(&cluster).await;
    let talk = ConversationId::from_u128(9);
    let quiet = QuietHours { from_minute: 60, to_minute: 120, utc_offset: -300 };
    let batch = |devices: Vec<StoredDevice>, notices: Vec<WrittenNotice>| NoticeBatch {
        slots: vec![(SLOT, EPOCH)],
        devices: devices.into_iter().map(|it| (SLOT, it)).collect(),
        notices: notices.into_iter().map(|it| (SLOT, it)).collect(),
        attempts: vec![],
    };
    let kept = [device(1, DeviceState::Active), device(2, DeviceState::Active)];
    let mute = Mute { conversation: talk, until_ms: 100 };
    let notices = vec![WrittenNotice::muted(ANA, mute), WrittenNotice::quiet(ANA, quiet)];
    lane.keep_notices(&batch(kept.to_vec(), notices)).await.expect("it is kept");
    // Writing a handled position or deactivating a device must leave all other fields unchanged.
    let ended = device(1, DeviceState::Active).ended(DeviceState::Gone);
    let marks = vec![WrittenNotice::handled(ANA, talk, Seq::new(7))];
    lane.keep_notices(&batch(vec![ended], marks)).await.expect("it is kept");
    lane.keep_notices(&batch(vec![], vec![WrittenNotice::handled(ANA, talk, Seq::new(3))])).await.expect("it is kept");

    assert_eq!(store.devices(SLOT, EPOCH, ANA).await.expect("ours"), [kept[1].clone()]);
    let found = store.notices(SLOT, EPOCH, ANA, 99).await.expect("ours");
    assert_eq!((found.quiet, found.mutes), (quiet, vec![mute]));
    assert!(store.notices(SLOT, EPOCH, ANA, 100).await.expect("ours").mutes.is_empty(), "the mute is over");
    let (facts, devices) = store.notice_facts(SLOT, EPOCH, ANA, talk, BEA).await.expect("ours");
    assert_eq!(devices, [kept[1].clone()]);
    assert_eq!((facts.muted_until_ms, facts.quiet, facts.blocked, facts.read_seq), (100, quiet, false, Seq::ZERO));
    assert!(!facts.disabled);
    let sql = cluster.sql(1).await;
    let disable = "INSERT INTO profile (slot, user_id, own_name, shares_presence, disabled) VALUES ($1, $2::text::uuid, false, true, true)";
    let ana = "00000000-0000-0000-0000-000000000001";
    sql.execute(disable, &[&i32::from(SLOT.get()), &ana]).await.expect("a profile");
    assert!(store.notice_facts(SLOT, EPOCH, ANA, talk, BEA).await.expect("ours").0.disabled);
    let row = sql.query_one(
        "SELECT handled_seq FROM notice WHERE conversation_id = $1::text::uuid",
        &[&"00000000-0000-0000-0000-000000000009"],
    );
    assert_eq!(row.await.expect("one row").get::<_, i64>(0), 7, "a mark only grows");
    lane.keep_notices(&batch(vec![], vec![WrittenNotice::shown(BEA, talk, Seq::new(3))])).await.expect("it is taken");
    let users = sql.query_one("SELECT count(DISTINCT user_id) FROM notice", &[]).await.expect("a count");
    assert_eq!(users.get::<_, i64>(0), 1, "a mark that comes after the erasure of a user's devices leaves nothing");

    let late =
        NoticeBatch { slots: vec![(SLOT, Epoch::new(2))], ..batch(vec![device(3, DeviceState::Active)], vec![]) };
    assert_matches!(lane.keep_notices(&late).await, Err(StoreError::SlotsFenced(slots)) if slots == [SLOT]);
    assert_matches!(store.devices(SLOT, Epoch::new(2), ANA).await, Err(StoreError::NotOwner));
    assert_eq!(store.devices(SLOT, EPOCH, ANA).await.expect("ours").len(), 1);
}
