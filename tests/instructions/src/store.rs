//! Replays one node's statements for the profile `apps` at a fixed rate, so that Postgres's instructions can be counted.
//!
//! The node's own code decides the batches, on a clock that is not real. So they are the same however slow Postgres is.

use std::{
    collections::{BTreeMap, HashMap, VecDeque},
    mem,
    time::Duration,
};

use anyhow::ensure;
use tertulia_node::{
    log::append::{Details, Journal, JournalSettings, Log, Moment, Request},
    mailbox::fold::{EventFacts, apply, stand},
    store::{
        AppendBatch, BlockKey, Consumer, ConversationKey, FoldBatch, InboxKey, LaneConnection, LaneId, Stamp, Store,
        StoredInboxRow, Writer, entry::LogEntry,
    },
};
use tertulia_shard_map::{
    ClusterId, ConversationId, DirectPair, Epoch, Incarnation, NodeId, Rev, Seq, Slot, SlotCount, StoreId, UserId,
};
use tertulia_wire::{
    MessageBody,
    cluster::{Action, Append, Authority, DeliverEntry, InboxRow, Mark},
    encode_message,
};

const SLOTS: u16 = 64;
const EPOCH: Epoch = Epoch::new(1);
/// Each gets one message in a period.
pub const CONVERSATIONS: u64 = 7_500;
const USERS: u64 = CONVERSATIONS / 5;
/// A tick has one commit of messages, which makes 750 a second: a third of the benchmark's rate.
const TICK: Duration = Duration::from_millis(20);
const MESSAGES_PER_TICK: u64 = 15;
const MARKS_EVERY: u32 = 5;
const READ_AFTER: u32 = 50;
const FOLD_EVERY: u32 = 10;
/// The default of `node.write_behind_ms`.
const WRITE_EVERY: u32 = 250;
/// A larger statement would time out under valgrind.
const ROWS_AT_ONCE: usize = 2_000;

/// Whether a message finds its conversation and inbox rows in the node's memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cache {
    Warm,
    Cold,
}

type RowKey = (UserId, ConversationId);

pub struct Replay {
    slots: SlotCount,
    lane: LaneConnection,
    inbox_lane: LaneConnection,
    log: Log,
    journal: Journal,
    tick: u32,
    messages: u64,
    delivered: Vec<Mark>,
    /// With the tick at which each is due.
    reads: VecDeque<(u32, Mark)>,
    rows: HashMap<RowKey, InboxRow>,
    unwritten: BTreeMap<RowKey, StoredInboxRow>,
    /// The pairs that had a message since the last fold.
    folded: Vec<DirectPair>,
}

impl Replay {
    /// Fills an empty store with the conversations and their first messages.
    pub async fn start(dsn: &str) -> anyhow::Result<Self> {
        let writer = Writer { node: NodeId::new(1), incarnation: Incarnation::new(1) };
        let (store, slots) = (Store::new(StoreId::new(1), dsn, writer, 2)?, SlotCount::try_from(u32::from(SLOTS))?);
        store.prepare(Stamp { cluster: ClusterId::from_u128(1), slots }).await?;
        let [mut lane, mut inbox_lane] =
            [LaneId::append(0), LaneId::FOLD].map(|id| LaneConnection::new(store.clone(), id));
        lane.reopen().await?;
        inbox_lane.reopen().await?;
        let mut log = Log::new(500);
        let all = Vec::from_iter((0..SLOTS).map(|slot| (Slot::new(slot), EPOCH)));
        store.take_slots(&all).await?.iter().for_each(|taken| log.open_slot(taken));
        let mut this = Self {
            slots,
            lane,
            inbox_lane,
            log,
            journal: Journal::new(JournalSettings::new(TICK * WRITE_EVERY, 512), store.unwritten_marks().clone()),
            tick: 0,
            messages: 0,
            delivered: Vec::new(),
            reads: VecDeque::new(),
            rows: HashMap::new(),
            unwritten: BTreeMap::new(),
            folded: Vec::new(),
        };
        this.period(Cache::Warm).await?;
        Ok(this)
    }

    pub async fn period(&mut self, cache: Cache) -> anyhow::Result<()> {
        for _ in 0..CONVERSATIONS / MESSAGES_PER_TICK {
            self.tick += 1;
            self.send_messages(cache).await?;
            if self.tick.is_multiple_of(MARKS_EVERY) {
                let due = self.reads.partition_point(|(at, _)| *at <= self.tick);
                let marks = self.reads.drain(..due).map(|(_, mark)| mark).chain(self.delivered.drain(..));
                let marks = marks.map(Request::Mark).collect();
                self.commit(marks).await?;
            }
            if self.tick.is_multiple_of(FOLD_EVERY) {
                self.load_mailboxes(cache).await?;
            }
            if self.tick.is_multiple_of(WRITE_EVERY) {
                self.write_inbox_rows().await?;
            }
            // Other nodes acknowledge at other times, so cursors move more often than rows are written.
            if self.tick.is_multiple_of(WRITE_EVERY / 2) {
                self.write_cursors().await?;
            }
        }
        Ok(())
    }

    async fn send_messages(&mut self, cache: Cache) -> anyhow::Result<()> {
        let (mut requests, mut keys) = (Vec::new(), Vec::new());
        let body = encode_message(&MessageBody { content: Some("x".repeat(200)), ..MessageBody::default() });
        for number in self.messages..self.messages + MESSAGES_PER_TICK {
            let (period, place) = (number / CONVERSATIONS, number * 1_000_003 % CONVERSATIONS);
            let mut users = [place, place + place / USERS + 1].map(user);
            users.rotate_left(period as usize % 2);
            let ([sender, peer], pair) = (users, DirectPair::new(users[0], users[1]));
            let (conversation, seq) = (pair.conversation_id(), Seq::new(period + 1));
            requests.push(Request::Append(Box::new(Append {
                conversation,
                direct_peer: Some(peer),
                sender,
                authority: Authority::Member,
                origin: None,
                temp_id: format!("{number:016}"),
                action: Action::Message { body: body.clone() },
                facts: Default::default(),
            })));
            let mark = |read| Mark { conversation, user: peer, origin: None, delivered: seq, read, cleared: Seq::ZERO };
            self.delivered.push(mark(Seq::ZERO));
            self.reads.push_back((self.tick + READ_AFTER, mark(seq)));
            self.folded.push(pair);
            keys.push(ConversationKey { slot: self.slots.of_conversation(conversation), id: conversation });
        }
        self.messages += MESSAGES_PER_TICK;
        if cache == Cache::Cold {
            let found = self.lane.store().load_conversations(&keys).await?;
            ensure!(found.len() == keys.len(), "a conversation is missing in the store");
        }
        self.commit(requests).await
    }

    async fn commit(&mut self, requests: Vec<Request>) -> anyhow::Result<()> {
        let commands = Vec::from_iter(requests.iter().map(|it| (self.slots.of_conversation(it.conversation()), it)));
        let (now, mut entropy) = (TICK * self.tick, || 5);
        let moment = Moment { now_ms: 1_800_000_000_000 + now.as_millis() as i64, entropy: &mut entropy };
        let (_, mut draft) = self.log.assign(&commands, &mut Details::default(), moment);
        let entries: usize = draft.entries.values().map(Vec::len).sum();
        ensure!(entries == requests.len(), "{} commands have made {entries} entries", requests.len());
        self.journal.go_with(&mut draft.batch, now, |_| Some(EPOCH));
        self.lane.append(&draft.batch).await?;
        self.log.confirm(&draft.batch);
        self.journal.confirm(&draft.batch, now);
        draft.entries.values().flatten().for_each(|entry| self.fold(entry));
        Ok(())
    }

    fn fold(&mut self, entry: &LogEntry) {
        for to in entry.recipients.iter() {
            let (key, changed) = match &entry.entry {
                DeliverEntry::Event(event) => {
                    let key = (to.user, event.record.conversation);
                    (key, Some(apply(self.rows.get(&key), to.user, to.membership, &EventFacts::from(event))))
                }
                DeliverEntry::Standing(it) => {
                    let key = (to.user, it.conversation);
                    (key, self.rows.get(&key).and_then(|row| stand(row, to.user, &it.standing)))
                }
            };
            if let Some(row) = changed {
                self.rows.insert(key, row.clone());
                self.unwritten.insert(key, StoredInboxRow { row, rev: Rev::new(self.tick.into()) });
            }
        }
    }

    async fn load_mailboxes(&mut self, cache: Cache) -> anyhow::Result<()> {
        let (mut rows, mut blocks) = (Vec::new(), Vec::new());
        for pair in self.folded.drain(..).filter(|_| cache == Cache::Cold) {
            for (user, other) in [(pair.lo(), pair.hi()), (pair.hi(), pair.lo())] {
                let slot = self.slots.of_user(user);
                rows.push(InboxKey { slot, user, conversation: pair.conversation_id() });
                blocks.push(BlockKey { slot, user, other });
            }
        }
        if !rows.is_empty() {
            self.lane.store().load_inbox_rows(&rows).await?;
            self.lane.store().load_blocks(&blocks).await?;
        }
        Ok(())
    }

    async fn write_inbox_rows(&mut self) -> anyhow::Result<()> {
        let rows = mem::take(&mut self.unwritten).into_iter();
        let rows = Vec::from_iter(rows.map(|((user, _), row)| (self.slots.of_user(user), user, row)));
        for rows in rows.chunks(ROWS_AT_ONCE) {
            let slots = BTreeMap::from_iter(rows.iter().map(|(slot, ..)| (*slot, EPOCH))).into_iter().collect();
            let rows_only_advance = self.messages > CONVERSATIONS;
            let batch = FoldBatch { slots, rows: rows.to_vec(), rows_only_advance, ..FoldBatch::default() };
            self.inbox_lane.fold(&batch).await?;
        }
        Ok(())
    }

    async fn write_cursors(&mut self) -> anyhow::Result<()> {
        let mut batch = AppendBatch::default();
        for slot in self.log.open_slots() {
            batch.slots.push((slot, EPOCH));
            batch.cursors.extend(self.log.last_entry(slot).map(|last| (slot, Consumer::Mailbox, last)));
        }
        Ok(self.lane.append(&batch).await?)
    }
}

fn user(number: u64) -> UserId {
    UserId::from_u128(u128::from(number % USERS + 1) << 64)
}
