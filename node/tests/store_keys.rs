//! What is kept for end-to-end encryption, on a real Postgres: a key is given out once, a queue is bounded, and only the owner
//! writes and reads.

use std::{assert_matches, collections::BTreeSet};

use tertulia_node::store::{
    BlockKey, FoldBatch, KeyWriteRefused, KeysKept, LaneConnection, LaneId, ServedUser, Stamp, Store, StoreError,
    StoredBlock, Writer,
};
use tertulia_shard_map::{
    ClusterId, DeviceMessageId, Epoch, Incarnation, KeyDeviceId, NodeId, QueuePosition, Slot, SlotCount, StoreId,
    UserId,
};
use tertulia_test_support::Cluster;
use tertulia_wire::{
    cluster::{
        BackupEntry, ClaimedKey, ClaimedKind, DeviceAddress, KeysWrite, KeysWritten, NewDeviceMessage, PutKeyDevice,
        SentToDevice, SignedKey,
    },
    limits::{DEVICE_QUEUE_MAX, DEVICE_QUEUE_OF_ONE_MAX, KEY_DEVICES_MAX, ONE_TIME_KEYS_MAX},
};

const SLOT: Slot = Slot::new(5);
const EPOCH: Epoch = Epoch::new(1);
const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);
const PHONE: DeviceAddress = DeviceAddress { user: ANA, device: KeyDeviceId::from_u128(7) };
const START: QueuePosition = QueuePosition::ZERO;

struct Owner {
    store: Store,
    lane: LaneConnection,
}

impl Owner {
    async fn take(cluster: &Cluster, node: u32, epoch: Epoch) -> Self {
        let writer = Writer { node: NodeId::new(node), incarnation: Incarnation::new(1) };
        let store = Store::new(StoreId::new(1), &cluster.dsn(1), writer, 2).expect("a sound DSN");
        let slots = SlotCount::try_from(16).expect("a power of two");
        store.prepare(Stamp { cluster: ClusterId::from_u128(77), slots }).await.expect("the store is ours");
        let mut lane = LaneConnection::new(store.clone(), LaneId::KEYS);
        lane.reopen().await.expect("the lane opens");
        let taken = store.take_slots(&[(SLOT, epoch), (Slot::new(6), epoch)]).await.expect("the store answers");
        assert_eq!(taken.len(), 2);
        Self { store, lane }
    }

    async fn write_all(&mut self, writes: &[KeysWrite]) -> Vec<KeysKept> {
        let writes: Vec<(Slot, &KeysWrite)> = writes.iter().map(|it| (SLOT, it)).collect();
        self.lane.write_keys(&[(SLOT, EPOCH)], &writes, 9).await.expect("the store takes it")
    }

    async fn write(&mut self, write: KeysWrite) -> Result<KeysWritten, KeyWriteRefused> {
        self.write_all(&[write]).await.remove(0).outcome
    }

    async fn put(&mut self, device: PutKeyDevice) -> Result<u32, KeyWriteRefused> {
        match self.write(KeysWrite::PutDevice(device)).await? {
            KeysWritten::PutDevice { one_time_keys } => Ok(one_time_keys),
            other => panic!("{other:?}"),
        }
    }

    async fn claim(&mut self, devices: &[DeviceAddress]) -> Vec<ClaimedKey> {
        match self.write(claim(devices)).await {
            Ok(KeysWritten::Claim(keys)) => keys,
            other => panic!("{other:?}"),
        }
    }

    async fn send(&mut self, messages: Vec<NewDeviceMessage>) -> (Vec<SentToDevice>, Vec<DeviceAddress>) {
        self.send_as(BEA, messages).await
    }

    async fn send_as(
        &mut self,
        sender: UserId,
        messages: Vec<NewDeviceMessage>,
    ) -> (Vec<SentToDevice>, Vec<DeviceAddress>) {
        let kept = self.write_all(&[KeysWrite::Send { slot: SLOT, sender, messages }]).await.remove(0);
        match kept.outcome {
            Ok(KeysWritten::Send(results)) => (results, kept.waiting),
            other => panic!("{other:?}"),
        }
    }

    async fn waiting(&self, after: QueuePosition, limit: u32) -> (Vec<(u64, u128)>, bool) {
        let page = self.store.key_messages(SLOT, EPOCH, PHONE, after, limit).await.expect("ours");
        let (messages, has_more) = page.expect("there is such a device");
        (messages.iter().map(|it| (it.position.get(), it.id.to_u128())).collect(), has_more)
    }
}

const fn served(user: UserId) -> ServedUser {
    ServedUser { slot: SLOT, epoch: EPOCH, user }
}

fn claim(devices: &[DeviceAddress]) -> KeysWrite {
    KeysWrite::ClaimFor { slot: SLOT, claimer: PHONE.user, devices: devices.to_vec(), spared: Vec::new() }
}

fn acknowledge(up_to: u64) -> KeysWrite {
    KeysWrite::Acknowledge { to: PHONE, up_to: QueuePosition::new(up_to) }
}

fn key(id: &str) -> SignedKey {
    SignedKey { id: id.to_owned(), key: format!("key {id}"), signature: format!("signature {id}") }
}

fn device(address: DeviceAddress, one_time_keys: &[&str]) -> PutKeyDevice {
    PutKeyDevice {
        sign_in: Default::default(),
        address,
        name: None,
        identity_key: "identity".to_owned(),
        signing_key: "signing".to_owned(),
        signature: "signature".to_owned(),
        one_time_keys: one_time_keys.iter().map(|id| key(id)).collect(),
        fallback_key: None,
    }
}

fn message(id: u128) -> NewDeviceMessage {
    let (id, sender_device) = (DeviceMessageId::from_u128(id), KeyDeviceId::from_u128(8));
    NewDeviceMessage { id, to: PHONE, sender_device, body: "sealed".to_owned() }
}

fn ids(keys: &[ClaimedKey]) -> Vec<(&str, ClaimedKind)> {
    keys.iter().map(|it| (it.key.id.as_str(), it.kind)).collect()
}

#[tokio::test]
async fn a_one_time_key_is_given_out_once_and_then_the_fallback() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let mut owner = Owner::take(&cluster, 1, EPOCH).await;
    assert_eq!(owner.put(device(PHONE, &["a", "b"])).await, Ok(2));
    assert_eq!(owner.put(device(PHONE, &["b", "c"])).await, Ok(3), "what is there is passed over");
    let unknown = DeviceAddress { user: BEA, ..PHONE };
    assert_eq!(
        ids(&owner.claim(&[unknown, PHONE, PHONE]).await),
        [("a", ClaimedKind::OneTime), ("b", ClaimedKind::OneTime)]
    );
    assert_eq!(owner.put(device(PHONE, &["a", "b", "c"])).await, Ok(1), "what was given out does not come back");
    // Each of several claims in one commit gets its own result.
    let kept = owner.write_all(&[claim(&[unknown]), claim(&[PHONE]), claim(&[PHONE])]).await;
    let found: Vec<usize> = kept
        .iter()
        .map(|it| match &it.outcome {
            Ok(KeysWritten::Claim(keys)) => keys.len(),
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!(found, [0, 1, 0], "without a fallback key there is none");
    let with_fallback = PutKeyDevice { fallback_key: Some(key("f")), name: Some("phone".into()), ..device(PHONE, &[]) };
    assert_eq!(owner.put(with_fallback).await, Ok(0));
    assert_eq!(owner.put(device(PHONE, &[])).await, Ok(0));
    for _ in 0..2 {
        let claimed = owner.claim(&[PHONE]).await;
        assert_eq!(ids(&claimed), [("f", ClaimedKind::Fallback)]);
        assert_eq!((claimed[0].key.clone(), claimed[0].address), (key("f"), PHONE));
    }
    let devices = owner.store.key_devices(&[ANA, BEA].map(served)).await.expect("ours");
    assert_eq!((devices.len(), devices[0].name.as_deref(), devices[0].one_time_keys), (1, Some("phone"), 0));
}

#[tokio::test]
async fn claims_at_the_same_time_and_of_a_new_owner_never_give_a_key_twice() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let mut owner = Owner::take(&cluster, 1, EPOCH).await;
    let names: Vec<String> = (0..ONE_TIME_KEYS_MAX).map(|number| number.to_string()).collect();
    owner.put(device(PHONE, &names.iter().map(String::as_str).collect::<Vec<_>>())).await.expect("there is room");
    // Replace the owner midway, without its knowledge.
    let claiming = claim(&[PHONE]);
    let claims = [(SLOT, &claiming)];
    let mut given = Vec::new();
    let mut next: Option<Owner> = None;
    let (first, second) = ([(SLOT, EPOCH)], [(SLOT, Epoch::new(2))]);
    for round in 0..ONE_TIME_KEYS_MAX {
        if round == ONE_TIME_KEYS_MAX / 2 {
            next = Some(Owner::take(&cluster, 2, Epoch::new(2)).await);
        }
        let old = owner.lane.write_keys(&first, &claims, 9);
        match &mut next {
            None => given.extend(old.await.expect("it is the owner")),
            Some(next) => {
                let new = next.lane.write_keys(&second, &claims, 9);
                let (old, new) = tokio::join!(old, new);
                assert_matches!(&old, Err(StoreError::SlotsFenced(slots)) if slots == &[SLOT]);
                given.extend(new.expect("it is the owner"));
            }
        }
    }
    let given: Vec<String> = given
        .into_iter()
        .flat_map(|kept| match kept.outcome {
            Ok(KeysWritten::Claim(keys)) => keys.into_iter().map(|it| it.key.id),
            other => panic!("{other:?}"),
        })
        .collect();
    assert_eq!((given.len(), given.iter().collect::<BTreeSet<_>>().len()), (ONE_TIME_KEYS_MAX, ONE_TIME_KEYS_MAX));

    let late = owner.store.key_devices(&[ANA].map(served)).await;
    assert_matches!(late, Err(StoreError::NotOwner));
    assert_matches!(owner.store.key_messages(SLOT, EPOCH, PHONE, START, 5).await, Err(StoreError::NotOwner));
    assert_matches!(owner.store.key_backup_header(SLOT, EPOCH, ANA).await, Err(StoreError::NotOwner));
    assert_matches!(owner.store.key_backup_entries(SLOT, EPOCH, ANA, None, 5).await, Err(StoreError::NotOwner));
    let user = ANA;
    for write in [
        KeysWrite::PutDevice(device(PHONE, &["late"])),
        KeysWrite::RemoveDevice(PHONE),
        KeysWrite::Send { slot: SLOT, sender: BEA, messages: vec![message(1)] },
        acknowledge(1),
        KeysWrite::PutBackupHeader { user, body: "late".into() },
        KeysWrite::PutBackupEntries { user, entries: vec![BackupEntry { id: "a".into(), body: "late".into() }] },
        KeysWrite::EmptyBackup { user, after: None },
    ] {
        let refused = owner.lane.write_keys(&[(SLOT, EPOCH)], &[(SLOT, &write)], 9).await;
        assert_matches!(&refused, Err(StoreError::SlotsFenced(slots)) if slots == &[SLOT]);
    }
}

#[tokio::test]
async fn key_writes_commit_synchronously_even_if_the_database_role_disables_it() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let sql = cluster.sql(1).await;
    sql.batch_execute("ALTER ROLE CURRENT_USER SET synchronous_commit = off").await.expect("it answers");
    let mut owner = Owner::take(&cluster, 1, EPOCH).await;
    let watch = "CREATE TABLE seen (setting text); \
                 CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS $$ \
                     BEGIN INSERT INTO seen VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$; \
                 CREATE TRIGGER see AFTER INSERT ON key_device FOR EACH ROW EXECUTE FUNCTION see()";
    sql.batch_execute(watch).await.expect("it answers");
    owner.put(device(PHONE, &[])).await.expect("there is room");
    let seen: String = sql.query_one("SELECT setting FROM seen", &[]).await.expect("one").get(0);
    assert_eq!(seen, "on");
}

#[tokio::test]
async fn devices_have_fixed_identity_keys_count_limits_and_permanent_removal() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let mut owner = Owner::take(&cluster, 1, EPOCH).await;
    assert_eq!(owner.put(device(PHONE, &["a"])).await, Ok(1));
    let another = PutKeyDevice { identity_key: "another".into(), ..device(PHONE, &[]) };
    assert_eq!(owner.put(another).await, Err(KeyWriteRefused::Conflict));
    let names: Vec<String> = (0..ONE_TIME_KEYS_MAX).map(|number| number.to_string()).collect();
    let many: Vec<&str> = names.iter().map(String::as_str).collect();
    assert_matches!(owner.put(device(PHONE, &many)).await, Err(KeyWriteRefused::LimitReached(_)));
    assert_eq!(owner.put(device(PHONE, &many[1..])).await, Ok(ONE_TIME_KEYS_MAX as u32));
    assert_eq!(owner.put(device(PHONE, &many[1..])).await, Ok(ONE_TIME_KEYS_MAX as u32), "once more is harmless");

    let other = |number: usize| DeviceAddress { device: KeyDeviceId::from_u128(100 + number as u128), ..PHONE };
    for number in 1..KEY_DEVICES_MAX {
        assert_eq!(owner.put(device(other(number), &[])).await, Ok(0));
    }
    assert_matches!(owner.put(device(other(0), &[])).await, Err(KeyWriteRefused::LimitReached(_)));
    owner.send(vec![message(1)]).await;
    assert_eq!(owner.write(KeysWrite::RemoveDevice(PHONE)).await, Ok(KeysWritten::RemoveDevice));
    assert_eq!(owner.write(KeysWrite::RemoveDevice(PHONE)).await, Err(KeyWriteRefused::NotFound));
    assert_eq!(owner.put(device(PHONE, &[])).await, Err(KeyWriteRefused::Conflict), "not under that id");
    assert_eq!(owner.put(device(other(0), &[])).await, Ok(0), "there is room now");
    assert!(owner.claim(&[PHONE]).await.is_empty());
    assert_eq!(owner.send(vec![message(2)]).await, (vec![SentToDevice::NotFound], vec![]));
    assert_eq!(owner.store.key_messages(SLOT, EPOCH, PHONE, START, 5).await.expect("ours"), None);
    let devices = owner.store.key_devices(&[ANA].map(served)).await.expect("ours");
    assert_eq!((devices.len(), devices.iter().any(|it| it.address == PHONE)), (KEY_DEVICES_MAX, false));
    let sql = cluster.sql(1).await;
    let left = "SELECT (SELECT count(*) FROM key_message WHERE body <> '') + (SELECT count(*) FROM key_device \
                WHERE state = 2 AND (identity_key <> '' OR signing_key <> '' OR cardinality(one_time_keys) > 0))";
    assert_eq!(sql.query_one(left, &[]).await.expect("it answers").get::<_, i64>(0), 0, "nothing of it is left");
}

#[tokio::test]
async fn a_device_queue_is_ordered_bounded_and_deduplicated() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let mut owner = Owner::take(&cluster, 1, EPOCH).await;
    assert_eq!(owner.send(vec![message(1)]).await, (vec![SentToDevice::NotFound], vec![]));
    owner.put(device(PHONE, &[])).await.expect("there is room");
    let ok = |count| vec![SentToDevice::Ok; count];
    assert_eq!(owner.send(vec![message(1), message(2), message(1)]).await, (ok(3), vec![PHONE]));
    assert_eq!(owner.send(vec![message(2)]).await, (ok(1), vec![PHONE]), "it waits already");
    assert_eq!(owner.waiting(START, 5).await, (vec![(1, 1), (2, 2)], false));
    assert_eq!(owner.waiting(START, 1).await, (vec![(1, 1)], true));
    assert_eq!(owner.waiting(QueuePosition::new(1), 5).await, (vec![(2, 2)], false));
    assert_eq!(owner.waiting(QueuePosition::new(u64::MAX), 5).await, (vec![], false));
    assert_eq!(owner.write(acknowledge(1)).await, Ok(KeysWritten::Acknowledge));
    assert_eq!(owner.write(acknowledge(0)).await, Ok(KeysWritten::Acknowledge), "it only grows");
    assert_eq!(owner.waiting(START, 5).await, (vec![(2, 2)], false));

    let fill = (0..DEVICE_QUEUE_MAX as u128).map(|number| message(1000 + number)).collect();
    let (results, _) = owner.send_as(ANA, fill).await;
    assert_eq!(results.iter().filter(|it| **it == SentToDevice::Ok).count(), DEVICE_QUEUE_MAX - 1);
    assert_eq!(results.last(), Some(&SentToDevice::LimitReached));
    assert_eq!(owner.send_as(ANA, vec![message(1000)]).await, (ok(1), vec![PHONE]), "said again, it needs no room");
    assert_eq!(owner.waiting(QueuePosition::new(DEVICE_QUEUE_MAX as u64 - 1), 5).await.0.len(), 2);
    assert_eq!(owner.write(acknowledge(u64::MAX)).await, Ok(KeysWritten::Acknowledge), "of what is there");
    assert_eq!(owner.waiting(START, 5).await, (vec![], false));
    assert_eq!(owner.send(vec![message(3)]).await, (ok(1), vec![PHONE]));
    assert_eq!(owner.waiting(START, 5).await, (vec![(DEVICE_QUEUE_MAX as u64 + 2, 3)], false));
    let sql = cluster.sql(1).await;
    let row = sql.query_one("SELECT count(*), count(*) FILTER (WHERE body <> '') FROM key_message", &[]).await;
    let row = row.expect("it answers");
    assert_eq!((row.get::<_, i64>(0), row.get::<_, i64>(1)), (DEVICE_QUEUE_MAX as i64, 1), "places are used again");

    let block = StoredBlock { by_user: true, by_other: false };
    let key = BlockKey { slot: SLOT, user: ANA, other: BEA };
    let blocks = FoldBatch { slots: vec![(SLOT, EPOCH)], blocks: vec![(key, block)], ..FoldBatch::default() };
    owner.lane.fold(&blocks).await.expect("folds");
    assert_eq!(owner.send(vec![message(4)]).await, (ok(1), vec![]), "she is not told that she is blocked");
    assert_eq!(owner.waiting(START, 5).await.0.len(), 1);

    owner
        .put(PutKeyDevice { fallback_key: Some(self::key("f")), ..device(PHONE, &["a", "b"]) })
        .await
        .expect("there is room");
    let mut claim = async |claimer: UserId, spared: &[DeviceAddress]| {
        let (devices, spared) = (vec![PHONE], spared.to_vec());
        match owner.write(KeysWrite::ClaimFor { slot: SLOT, claimer, devices, spared }).await {
            Ok(KeysWritten::Claim(keys)) => keys.into_iter().map(|it| it.kind).collect::<Vec<_>>(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(claim(BEA, &[]).await, [ClaimedKind::Fallback], "nor that");
    let caro = UserId::from_u128(3);
    assert_eq!(claim(caro, &[PHONE]).await, [ClaimedKind::Fallback]);
    assert_eq!(claim(caro, &[]).await, [ClaimedKind::OneTime]);
}

#[tokio::test]
async fn a_device_queue_has_a_limit_per_sender() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let mut owner = Owner::take(&cluster, 1, EPOCH).await;
    owner.put(device(PHONE, &[])).await.expect("there is room");
    let many = (0..=DEVICE_QUEUE_OF_ONE_MAX as u128).map(message).collect();
    let (results, _) = owner.send(many).await;
    assert_eq!(results.iter().filter(|it| **it == SentToDevice::Ok).count(), DEVICE_QUEUE_OF_ONE_MAX);
    assert_eq!(results.last(), Some(&SentToDevice::LimitReached));
    for sender in [ANA, UserId::from_u128(3)] {
        let sent = owner.send_as(sender, vec![message(900 + sender.to_u128())]).await;
        assert_eq!(sent.0, [SentToDevice::Ok], "{sender}");
    }
}

#[tokio::test]
async fn a_backup_is_read_as_it_was_put_and_can_be_emptied() {
    let cluster = Cluster::builder().nodes(0).routers(0).start().await;
    let mut owner = Owner::take(&cluster, 1, EPOCH).await;
    let entry = |id: &str, body: &str| BackupEntry { id: id.to_owned(), body: body.to_owned() };
    let put = |entries: Vec<BackupEntry>| KeysWrite::PutBackupEntries { user: ANA, entries };
    assert_eq!(owner.store.key_backup_header(SLOT, EPOCH, ANA).await.expect("ours"), None);
    let kept = owner.write_all(&[put(vec![entry("b", "1"), entry("a", "2")]), put(vec![entry("a", "3")])]).await;
    assert!(kept.iter().all(|it| it.outcome == Ok(KeysWritten::PutBackupEntries)), "{kept:?}");
    assert_eq!(
        owner.store.key_backup_header(SLOT, EPOCH, ANA).await.expect("ours"),
        None,
        "entries are not the header"
    );
    let header = KeysWrite::PutBackupHeader { user: ANA, body: "salt".into() };
    assert_eq!(owner.write(header).await, Ok(KeysWritten::PutBackupHeader));
    assert_eq!(owner.store.key_backup_header(SLOT, EPOCH, ANA).await.expect("ours").as_deref(), Some("salt"));
    let page = async |owner: &Owner, after: Option<&str>, limit| {
        owner.store.key_backup_entries(SLOT, EPOCH, ANA, after, limit).await.expect("ours")
    };
    assert_eq!(page(&owner, None, 1).await, (vec![entry("a", "3")], true));
    assert_eq!(page(&owner, Some("a"), 1).await, (vec![entry("b", "1")], false));
    assert_eq!(owner.store.key_backup_entries(SLOT, EPOCH, BEA, None, 9).await.expect("ours"), (vec![], false));

    let sql = cluster.sql(1).await;
    let count = async || {
        let row = sql.query_one("SELECT entries FROM key_backup WHERE entry_id = ''", &[]).await.expect("one row");
        row.get::<_, i32>(0)
    };
    assert_eq!(count().await, 2);
    sql.execute("UPDATE key_backup SET entries = 99999 WHERE entry_id = ''", &[]).await.expect("a test may");
    let full = put(vec![entry("c", "4"), entry("d", "5")]);
    assert_matches!(owner.write(full).await, Err(KeyWriteRefused::LimitReached(_)));
    let kept = owner.write(put(vec![entry("a", "6"), entry("c", "4")])).await;
    assert_eq!((kept, count().await), (Ok(KeysWritten::PutBackupEntries), 100_000), "one that is known needs no room");

    let filling = "INSERT INTO key_backup SELECT 5, '00000000-0000-0000-0000-000000000001', 'x' || lpad(n::text, 6, '0'), 'y', 0 \
                   FROM generate_series(1, 2500) n";
    sql.execute(filling, &[]).await.expect("a test may");
    let empty = |after: Option<String>| KeysWrite::EmptyBackup { user: ANA, after };
    let first = owner.write(empty(None)).await;
    let Ok(KeysWritten::EmptyBackup { next: Some(next) }) = first else { panic!("{first:?}") };
    let second = owner.write(empty(Some(next))).await;
    assert_eq!(second, Ok(KeysWritten::EmptyBackup { next: None }));
    assert_eq!(page(&owner, None, 9).await, (vec![], false));
    assert_eq!(owner.store.key_backup_header(SLOT, EPOCH, ANA).await.expect("ours"), None);
    let left = sql.query_one("SELECT count(*) FROM key_backup WHERE body <> ''", &[]).await.expect("it answers");
    assert_eq!(left.get::<_, i64>(0), 0);
}
