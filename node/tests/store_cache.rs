//! Tests that cached reads match the store whatever Redis contains, on a real Postgres and a real Redis.

use std::{assert_matches, fs, time::Duration};

use bytes::Bytes;
use futures_util::future::join_all;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::IndexedRandom as _};
use redis::{AsyncCommands as _, AsyncConnectionConfig, aio::MultiplexedConnection};
use tertulia_node::store::{
    AppendBatch, LaneConnection, LaneId, NewEvent, PreviewDetail, Stamp, Store, StoreError, Writer,
    WrittenConversation, WrittenKind, WrittenMember, WrittenReaction,
    cache::{self, At, Cache},
};
use tertulia_runtime::{config::CacheConfig, tasks::Supervisor};
use tertulia_shard_map::{
    ClusterId, ConversationId, Epoch, EventId, Incarnation, MessageNo, NodeId, Seq, Slot, SlotCount, StoreId, UserId,
};
use tertulia_test_support::{Cluster, Member, eventually};
use tertulia_wire::{
    EventKind, EventRecord, MessageBody, ReactionChange, Role, Target,
    cluster::{HistoryBatchRead, HistoryEvents, HistoryFrom, HistoryRange, HistoryRead, Reader, UnreadSpan},
    encode_message,
};
use tokio::time::Instant;

const SLOT: Slot = Slot::new(5);
const EPOCH: Epoch = Epoch::new(1);
const GROUP: ConversationId = ConversationId::from_u128(77);
const ANA: UserId = UserId::from_u128(1);
const USERS: u128 = 4;
const EMOJIS: [&str; 3] = ["👍", "🎉", "❤"];
const STEPS: u32 = 400;

/// The owner of a slot, with its cache.
struct Owner {
    cluster: Cluster,
    store: Store,
    log: LaneConnection,
    cache: Cache,
    redis: MultiplexedConnection,
    // Owns the cache's background task.
    supervisor: Supervisor,
    /// Events so far.
    seq: u64,
    /// For each event, whether it is a message.
    is_message: Vec<bool>,
    members: Vec<(UserId, u64)>,
}

fn store(cluster: &Cluster, node: u32) -> Store {
    let writer = Writer { node: NodeId::new(node), incarnation: Incarnation::new(1) };
    Store::new(StoreId::new(1), &cluster.dsn(1), writer, 4).expect("a sound DSN")
}

impl Owner {
    async fn start(slots: u32) -> Self {
        let cluster = Cluster::builder().start_servers().await;
        let store = store(&cluster, 1);
        let slots = SlotCount::try_from(slots).expect("a power of two");
        store.prepare(Stamp { cluster: ClusterId::from_u128(77), slots }).await.expect("the store is ours");
        let mut log = LaneConnection::new(store.clone(), LaneId::append(0));
        log.reopen().await.expect("the lane opens");
        assert_eq!(store.take_slots(&[(SLOT, EPOCH)]).await.expect("the store answers").len(), 1);

        let client = redis::Client::open(format!("redis://{}/0", cluster.address(Member::Redis))).expect("a sound URL");
        // No timeout, so that a slow machine cannot fail the test.
        let no_timeout = AsyncConnectionConfig::new().set_response_timeout(None);
        let redis = client.get_multiplexed_async_connection_with_config(&no_timeout).await.expect("Redis listens");
        let supervisor = Supervisor::new();
        let config = CacheConfig { enabled: true, pages: true, ..CacheConfig::default() };
        let cache = cache::start(config, client.into(), &supervisor);
        let (seq, is_message, members) = (0, Vec::new(), Vec::new());
        Self { cluster, store, log, cache, redis, supervisor, seq, is_message, members }
    }

    fn at(&self) -> At<'_> {
        At { store: &self.store, slot: SLOT, epoch: EPOCH }
    }

    /// Commits an event. `change` adds its side effects to the batch.
    async fn append(&mut self, kind: EventKind, target: Option<u64>, change: impl FnOnce(&mut AppendBatch, Seq)) {
        self.seq += 1;
        self.is_message.push(kind == EventKind::Message);
        let id = |seq: u64| EventId::from_u128(1000 + u128::from(seq));
        let mentions = vec![UserId::from_u128(u128::from(self.seq) % USERS + 1)];
        let body = MessageBody { content: Some(format!("body {}", self.seq)), mentions, ..MessageBody::default() };
        let record = EventRecord {
            id: id(self.seq),
            conversation: GROUP,
            seq: Seq::new(self.seq),
            message_no: MessageNo::new(self.seq),
            kind,
            sender: ANA,
            created_at_ms: self.seq as i64,
            temp_id: format!("t{}", self.seq),
            body: if kind == EventKind::Delete { Bytes::new() } else { encode_message(&body) },
            target: target.map(|seq| Target { id: id(seq), seq: Seq::new(seq) }),
            since: None,
        };
        let group = WrittenConversation {
            slot: SLOT,
            id: GROUP,
            kind: WrittenKind::Group { name: "we".into(), large: false },
            members: 1,
            created_by: ANA,
            created_at_ms: 1,
            settings: Default::default(),
        };
        let mut batch = AppendBatch {
            slots: vec![(SLOT, EPOCH)],
            conversations: vec![group],
            events: vec![NewEvent { slot: SLOT, record, payload_hash: 1, is_by_outsider: false }],
            ..AppendBatch::default()
        };
        change(&mut batch, Seq::new(self.seq));
        self.log.append(&batch).await.expect("the owner writes");
    }

    async fn set_member(&mut self, user: UserId, joined_seq: Option<u64>) {
        let joined = joined_seq.unwrap_or(self.seq + 1);
        let is_in = joined_seq.is_none();
        self.members.retain(|(of, _)| *of != user);
        if is_in {
            self.members.push((user, joined));
        }
        let kind = if is_in { EventKind::Joined } else { EventKind::Left };
        self.append(kind, None, |batch, seq| {
            batch.members.push(WrittenMember {
                follows_until_ms: None,
                slot: SLOT,
                conversation: GROUP,
                user,
                role: Role::Member,
                joined_seq: Seq::new(joined),
                left_seq: (!is_in).then_some(seq),
            });
        })
        .await;
    }

    async fn react(&mut self, message: u64, user: UserId, emoji: &str, change: ReactionChange) {
        let reaction = WrittenReaction {
            slot: SLOT,
            conversation: GROUP,
            message_seq: Seq::new(message),
            user,
            emoji: emoji.to_owned(),
            change,
        };
        self.append(EventKind::Reaction, Some(message), |batch, _| batch.reactions.push(reaction)).await;
    }

    async fn change_something(&mut self, rng: &mut StdRng) {
        let user = UserId::from_u128(rng.random_range(1..=USERS));
        let messages: Vec<u64> = (1..=self.seq).filter(|seq| self.is_message[*seq as usize - 1]).collect();
        let message = messages.choose(rng).copied();
        match (rng.random_range(0..10), message) {
            (0, Some(message)) => self.append(EventKind::Edit, Some(message), |_, _| {}).await,
            (1, Some(message)) => self.append(EventKind::Delete, Some(message), |_, _| {}).await,
            (2..=4, Some(message)) => {
                let change = if rng.random_ratio(2, 3) { ReactionChange::Add } else { ReactionChange::Remove };
                self.react(message, user, EMOJIS.choose(rng).expect("three"), change).await;
            }
            (5, _) => {
                let joined = self.members.iter().find(|(of, _)| *of == user).map(|(_, joined)| *joined);
                self.set_member(user, joined).await;
            }
            _ => self.append(EventKind::Message, None, |_, _| {}).await,
        }
    }

    /// Corrupts a random key in Redis, or replaces it with a stale value.
    async fn corrupt_redis(&mut self, rng: &mut StdRng, earlier: &mut Vec<(String, Vec<u8>)>) {
        let mut keys: Vec<String> = self.redis.keys("tertulia:*").await.expect("Redis answers");
        keys.sort();
        let Some(key) = keys.choose(rng).cloned() else { return };
        let other = keys.choose(rng).expect("there are some");
        match rng.random_range(0..7) {
            0 => redis::cmd("FLUSHALL").query_async(&mut self.redis).await.expect("Redis forgets"),
            1 => {
                let _: () = redis::cmd("DEL").arg(&key).query_async(&mut self.redis).await.expect("Redis deletes");
                let _: () = self.redis.lpush(&key, "a list").await.expect("Redis writes");
            }
            2 => {
                let garbage: Vec<u8> = (0..rng.random_range(0..200)).map(|_| rng.random()).collect();
                let _: () = self.redis.set(&key, garbage).await.expect("Redis writes");
            }
            3 => {
                let value: Vec<u8> = self.redis.get(other).await.unwrap_or_default();
                let _: () = self.redis.set(&key, value).await.expect("Redis writes");
            }
            4 => {
                if let Some((key, value)) = earlier.choose(rng) {
                    let _: () = self.redis.set(key, value).await.expect("Redis writes");
                }
            }
            5 => {
                let mut value: Vec<u8> = self.redis.get(&key).await.unwrap_or_default();
                if !value.is_empty() {
                    let place = rng.random_range(0..value.len());
                    value[place] ^= 1 << rng.random_range(0..8);
                    let _: () = self.redis.set(&key, value).await.expect("Redis writes");
                }
            }
            _ => {
                let value: Vec<u8> = self.redis.get(&key).await.unwrap_or_default();
                if !value.is_empty() {
                    earlier.push((key, value));
                }
            }
        }
    }

    async fn outcomes_agree(&self, read: &HistoryRead) {
        let expected = self
            .store
            .history(SLOT, EPOCH, read)
            .await
            .expect("the store answers")
            .map(tertulia_node::store::FoundHistory::readable);
        // Also check the batched read, for the ranges that it supports.
        let after = match read.range {
            HistoryRange::After(seq) => Some(Some(seq)),
            HistoryRange::Latest => Some(None),
            HistoryRange::Before(_) => None,
        };
        if let Some(after) = after {
            let nothing = HistoryFrom { conversation: ConversationId::from_u128(78), after: None };
            let conversations = vec![nothing, HistoryFrom { conversation: GROUP, after }, nothing];
            let batch = HistoryBatchRead { slot: SLOT, reader: read.reader, conversations, limit: read.limit };
            let found = self.store.history_batch(SLOT, EPOCH, &batch).await.expect("the store answers");
            let seen = |page: HistoryEvents| (page.events, page.last_seq, after.is_some() && page.has_more);
            let found = found.into_iter().map(|it| seen(it.history)).next();
            assert_eq!(found, expected.clone().map(seen), "{read:?}");
        }
        // Concurrent reads share one load.
        for found in join_all((0..3).map(|_| self.cache.history(self.at(), read))).await {
            assert_eq!(found.expect("the store answers"), expected, "{read:?}");
        }
    }

    /// Repeats `read` until Redis has the key `name`.
    async fn warm_up(&self, name: &str, read: impl AsyncFn()) {
        eventually("the cache to be filled", async || {
            read().await;
            let found: Vec<u8> = self.redis.clone().get(name).await.expect("Redis answers");
            (!found.is_empty()).then_some(())
        })
        .await;
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.supervisor.shut_down();
    }
}

fn latest(reader: Reader) -> HistoryRead {
    HistoryRead { conversation: GROUP, reader, range: HistoryRange::Latest, limit: 50 }
}

#[tokio::test]
async fn the_cache_matches_the_store_under_random_writes_and_redis_corruption() {
    let seed = rand::random();
    println!("seed {seed}");
    let mut rng = StdRng::seed_from_u64(seed);
    let mut owner = Owner::start(16).await;
    let mut earlier = Vec::new();
    for user in 1..=2 {
        owner.set_member(UserId::from_u128(user), None).await;
    }
    for _ in 0..STEPS {
        match rng.random_range(0..8) {
            0 | 1 => owner.change_something(&mut rng).await,
            2 => owner.corrupt_redis(&mut rng, &mut earlier).await,
            _ => {
                let user = UserId::from_u128(rng.random_range(1..=USERS));
                let reader = match rng.random_range(0..6) {
                    0 => Reader::App,
                    1 | 2 => Reader::Mailbox(user),
                    _ => Reader::Member(user),
                };
                // Use few distinct ranges, so that reads hit the cache.
                let seq = Seq::new(rng.random_range(0..=owner.seq / 10 + 1) * 10);
                let range = match rng.random_range(0..3) {
                    0 => HistoryRange::Latest,
                    1 => HistoryRange::After(seq),
                    _ => HistoryRange::Before(seq),
                };
                let limit = *[1, 5, 50].choose(&mut rng).expect("three");
                owner.outcomes_agree(&HistoryRead { conversation: GROUP, reader, range, limit }).await;
            }
        }
    }
}

#[tokio::test]
async fn a_continued_count_of_unread_messages_equals_a_fresh_one() {
    let seed = rand::random();
    println!("seed {seed}");
    let (mut rng, mut owner) = (StdRng::seed_from_u64(seed), Owner::start(16).await);
    let (bea, mut read_seq) = (UserId::from_u128(2), Seq::ZERO);
    owner.set_member(bea, None).await;
    for _ in 0..STEPS / 4 {
        for _ in 0..rng.random_range(0..4) {
            owner.change_something(&mut rng).await;
            owner.append(EventKind::Message, None, |_, _| {}).await;
        }
        if rng.random_ratio(1, 20) {
            read_seq = Seq::new(rng.random_range(read_seq.get()..=owner.seq));
        }
        let last_seq = rng.random::<bool>().then_some(Seq::new(owner.seq));
        let spans = [(
            (SLOT, EPOCH),
            UnreadSpan { conversation: GROUP, read_seq, last_seq, unread: owner.seq, badge: Default::default() },
        )];
        let detail = if rng.random() { PreviewDetail::Full } else { PreviewDetail::Count };
        let whom = tertulia_node::store::CountedFor::new(bea, &[ANA][..usize::from(rng.random_ratio(1, 4))]);
        let mut both = Vec::new();
        for store in [owner.store.clone(), store(&owner.cluster, 1)] {
            let preview = store.previews(&whom, &spans, detail).await.expect("the store answers").remove(0);
            both.push((preview.unread_visible, (detail == PreviewDetail::Full).then_some(preview)));
        }
        assert_eq!(both[0], both[1]);
    }
}

#[tokio::test]
async fn cached_reads_are_rejected_for_a_deposed_owner() {
    let mut owner = Owner::start(16).await;
    owner.set_member(ANA, None).await;
    let read = latest(Reader::Member(ANA));
    let name = format!("tertulia:page:{GROUP}:latest:50");
    owner.warm_up(&name, async || owner.outcomes_agree(&read).await).await;
    let taken = store(&owner.cluster, 2).take_slots(&[(SLOT, Epoch::new(2))]).await.expect("the store answers");
    assert_eq!(taken.len(), 1);
    assert_matches!(owner.cache.history(owner.at(), &read).await, Err(StoreError::NotOwner));
}

/// Not a test: says what a read costs, in time and in Postgres's own CPU time, with and without the cache. `cargo nextest run
/// --run-ignored all -E 'test(benchmark_reads_from_the_store_and_the_cache)' --no-capture`.
#[tokio::test]
#[ignore = "measures, and asserts nothing"]
async fn benchmark_reads_from_the_store_and_the_cache() {
    let mut owner = Owner::start(256).await;
    for user in 1..=3 {
        owner.set_member(UserId::from_u128(user), None).await;
    }
    for _ in 0..200 {
        owner.append(EventKind::Message, None, |_, _| {}).await;
    }
    let reactions: Vec<u64> = (4..=203).filter(|seq| seq % 4 == 0).collect();
    for message in reactions {
        for user in 1..=3 {
            owner.react(message, UserId::from_u128(user), EMOJIS[message as usize % 3], ReactionChange::Add).await;
        }
    }
    for _ in 0..50 {
        owner.append(EventKind::Message, None, |_, _| {}).await;
    }
    let postgres = owner.cluster.pid(Member::Postgres);
    for (limit, before) in [(50, None), (50, Some(180)), (200, Some(204))] {
        let range = before.map_or(HistoryRange::Latest, |seq| HistoryRange::Before(Seq::new(seq)));
        let read = HistoryRead { range, limit, ..latest(Reader::Member(ANA)) };
        let what = format!("page {range:?} of {limit}");
        let store = async || drop(owner.store.history(SLOT, EPOCH, &read).await.expect("the store answers"));
        measure(&format!("{what}, store"), postgres, store).await;
        let cache = async || drop(owner.cache.history(owner.at(), &read).await.expect("the store answers"));
        measure(&format!("{what}, cache"), postgres, cache).await;
    }
    let mut redis = owner.redis.clone();
    let get = async || {
        let name = format!("tertulia:page:{GROUP}:latest:50");
        let _: Vec<u8> = redis::cmd("GET").arg(&name).query_async(&mut redis.clone()).await.expect("Redis answers");
    };
    measure("Redis alone, a page of 50", postgres, get).await;
    let info: String = redis::cmd("INFO").arg("stats").query_async(&mut redis).await.expect("Redis answers");
    println!("{}", info.lines().filter(|line| line.starts_with("keyspace_")).collect::<Vec<_>>().join(", "));
}

async fn measure(what: &str, postgres: u32, read: impl AsyncFn()) {
    const ROUNDS: u32 = 2000;
    for _ in 0..200 {
        read().await;
    }
    let (before, mut took) = (cpu_of_children(postgres), Vec::new());
    for _ in 0..ROUNDS {
        let started = Instant::now();
        read().await;
        took.push(started.elapsed());
    }
    took.sort();
    let cpu = (cpu_of_children(postgres) - before) / ROUNDS;
    let at = |share: f64| took[(took.len() as f64 * share) as usize].as_micros();
    println!("{what:<40} p50 {:>5} µs   p95 {:>5} µs   Postgres {:>5} µs", at(0.5), at(0.95), cpu.as_micros());
}

/// The total CPU time of Postgres's backend processes.
fn cpu_of_children(pid: u32) -> Duration {
    let children = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).expect("Postgres runs");
    let on_cpu = children.split_whitespace().filter_map(|child| {
        let stat = fs::read_to_string(format!("/proc/{child}/schedstat")).ok()?;
        stat.split_whitespace().next()?.parse().ok().map(Duration::from_nanos)
    });
    on_cpu.sum()
}
