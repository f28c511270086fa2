//! The newest messages of conversations, from which the owner answers without a read of the log (ADR 76).
//!
//! A *tail* is the end of a log, and has only plain messages that this node has committed. Every other change of the conversation
//! ends it, so none of its messages has been edited or answered, and all its readers see the same.
//!
//! The lane takes a tail out before a commit, and puts it back only after a success. A reader takes its answer first, and then has
//! the store [confirm](Store::confirm_tails) that this node still owns the slot.

use std::{
    collections::{HashMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use bytes::Bytes;
use deadpool_postgres::Hook;
use parking_lot::Mutex;
use tertulia_shard_map::{ConversationId, Epoch, Generations, Seq, Slot, UserId};
use tertulia_wire::{
    EventKind, EventRecord, Open,
    client::ConversationSettings,
    cluster::{HistoryEvents, HistoryRange, HistoryRead, Reader},
};

use crate::store::{
    AppendBatch, Store, StoreError,
    connections::meter::Query,
    conversation::history::{owned, owner},
    user::unread_counts::AsOf,
};

const EVENTS_MAX: usize = 8;
const BODY_BYTES_MAX: usize = 1024;
/// The size of each generation of the cache.
const GENERATION_BYTES: usize = 16 << 20;

const OWNS: &str = concat!("SELECT ", owner!());

/// Who reads a tail, and what they see of its conversation.
#[derive(Debug, Clone)]
pub struct Audience {
    /// In order.
    pub members: Vec<UserId>,
    /// `None` for a direct conversation.
    pub name: Option<String>,
    pub settings: Open<ConversationSettings>,
}

/// A tail holds only while all of this is as it was before its first commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Stamp {
    at: (Slot, Epoch),
    /// Retention and erasure change it.
    as_of: AsOf,
    connections: u64,
}

#[derive(Clone)]
pub(in crate::store) struct Tail {
    stamp: Stamp,
    pub audience: Audience,
    /// Never empty.
    events: VecDeque<EventRecord>,
}

/// The tails of one store.
pub(in crate::store) struct Tails {
    all: Mutex<Generations<ConversationId, Arc<Tail>>>,
    /// How many connections the read pool has opened. A new one may lead to a store that has lost commits.
    connections: AtomicU64,
}

/// The conversations to which a batch only adds plain messages, each with its tail so far.
pub struct TakenTails(HashMap<ConversationId, (Stamp, Option<Tail>)>);

impl Default for Tails {
    fn default() -> Self {
        Self { all: Mutex::new(Generations::new(GENERATION_BYTES)), connections: AtomicU64::new(0) }
    }
}

impl Tails {
    /// For the read pool, to run before it hands out a new connection.
    pub fn outdating_hook(self: &Arc<Self>) -> Hook {
        let tails = self.clone();
        Hook::sync_fn(move |_, _| {
            tails.connections.fetch_add(1, Ordering::SeqCst);
            Ok(())
        })
    }
}

impl Tail {
    pub const fn as_of(&self) -> AsOf {
        self.stamp.as_of
    }

    /// The events after `seq`. `None` if some of them are before the tail.
    pub fn after(&self, seq: Seq) -> Option<impl Iterator<Item = &EventRecord>> {
        let reaches_back = self.events.front()?.seq.get() <= seq.get().saturating_add(1);
        reaches_back.then(|| self.events.iter().filter(move |event| event.seq > seq))
    }

    /// The newest event up to `seq`.
    pub fn last_up_to(&self, seq: Seq) -> Option<&EventRecord> {
        self.events.iter().rfind(|event| event.seq <= seq)
    }

    fn page(&self, after: Seq, limit: u32) -> Option<HistoryEvents> {
        let mut later = self.after(after)?;
        let events = later.by_ref().take(limit as usize).cloned().collect();
        Some(HistoryEvents { events, has_more: later.next().is_some(), last_seq: self.events.back()?.seq })
    }

    fn push(&mut self, record: &EventRecord) {
        if self.events.len() == EVENTS_MAX {
            self.events.pop_front();
        }
        // The body is a part of a larger buffer, which it would keep alive.
        self.events.push_back(EventRecord { body: Bytes::copy_from_slice(&record.body), ..record.clone() });
    }

    fn bytes(&self) -> usize {
        let texts: usize = self.events.iter().map(|event| event.body.len() + event.temp_id.len()).sum();
        let Audience { members, settings, .. } = &self.audience;
        let events = self.events.capacity() * size_of::<EventRecord>();
        size_of::<Self>() + events + texts + size_of_val(&members[..]) + settings.len()
    }
}

fn is_plain(event: &EventRecord) -> bool {
    event.kind == EventKind::Message
        && event.target.is_none()
        && event.timer().is_none()
        && event.body.len() <= BODY_BYTES_MAX
}

impl Store {
    /// `None` while messages of the slot are being removed.
    fn stamp_now(&self, at: (Slot, Epoch)) -> Option<Stamp> {
        let connections = self.tails.connections.load(Ordering::SeqCst);
        Some(Stamp { at, as_of: self.unread_counts.as_of(at)?, connections })
    }

    /// Call it before the batch is sent. It removes the tails of all conversations that the batch changes.
    pub fn take_tails(&self, batch: &AppendBatch) -> TakenTails {
        let stamps = Vec::from_iter(batch.slots.iter().filter_map(|at| self.stamp_now(*at)));
        let (mut all, mut taken) = (self.tails.all.lock(), HashMap::new());
        // A tail can begin with the batch that creates its conversation, but none goes on through such a change.
        let changed = batch.conversations.iter().map(|it| it.id).chain(batch.members.iter().map(|it| it.conversation));
        changed.for_each(|id| drop(all.remove(&id)));
        for event in &batch.events {
            let (id, seq) = (event.record.conversation, event.record.seq);
            let tail = all.remove(&id);
            if let Some(&stamp) = stamps.iter().find(|it| it.at.0 == event.slot) {
                let goes_on =
                    |it: &Arc<Tail>| it.stamp == stamp && it.events.back().is_some_and(|it| it.seq.next() == seq);
                taken.entry(id).or_insert_with(|| (stamp, tail.filter(goes_on).map(Arc::unwrap_or_clone)));
            }
        }
        let ended = (batch.events.iter().filter(|it| !is_plain(&it.record)).map(|it| it.record.conversation))
            .chain(batch.pasts.iter().map(|it| it.conversation))
            .chain(batch.polls.iter().map(|it| it.conversation))
            .chain(batch.expiries.iter().map(|it| it.conversation));
        ended.for_each(|id| drop((all.remove(&id), taken.remove(&id))));
        TakenTails(taken)
    }

    /// Call it after the batch has been committed. `audience` is asked for a tail that begins at that seq, and may refuse.
    pub fn extend_tails(
        &self,
        TakenTails(mut taken): TakenTails,
        batch: &AppendBatch,
        audience: impl Fn(ConversationId, Seq) -> Option<Audience>,
    ) {
        for record in batch.events.iter().map(|event| &event.record) {
            let Some((stamp, tail)) = taken.get_mut(&record.conversation) else { continue };
            if tail.is_none() {
                let begin = |audience| Tail { stamp: *stamp, audience, events: VecDeque::with_capacity(1) };
                *tail = audience(record.conversation, record.seq).map(begin);
            }
            tail.iter_mut().for_each(|tail| tail.push(record));
        }
        let mut all = self.tails.all.lock();
        for (id, tail) in taken.into_iter().filter_map(|(id, (_, tail))| Some((id, tail?))) {
            let bytes = tail.bytes();
            all.insert_weighed(id, Arc::new(tail), bytes);
        }
    }

    /// The conversation's tail, if it has a current one and the reader may read it.
    pub(in crate::store) fn tail(&self, at: (Slot, Epoch), id: ConversationId, reader: Reader) -> Option<Arc<Tail>> {
        let tail = self.tails.all.lock().peek(&id)?.clone();
        let may_read = match reader {
            Reader::Member(user) | Reader::Mailbox(user) => tail.audience.members.binary_search(&user).is_ok(),
            Reader::App => true,
            Reader::Viewer(_) => false,
        };
        (may_read && self.stamp_now(at) == Some(tail.stamp)).then_some(tail)
    }

    /// Whether the tails were current when they were taken. The statement is sent after that, so it finds any other owner who had
    /// written by then.
    pub(in crate::store) async fn confirm_tails(&self, tails: &[Arc<Tail>]) -> Result<bool, StoreError> {
        let keys = tails.iter().map(|tail| self.key(tail.stamp.at, &[])).collect();
        let found = self.ask_merged((Query::Epoch, OWNS), keys).await?;
        let are_stamps_current = tails.iter().all(|tail| self.stamp_now(tail.stamp.at) == Some(tail.stamp));
        Ok(are_stamps_current && found.iter().all(|rows| owned(rows).is_ok()))
    }

    /// What `read` finds in the conversation's tail. With `None`, the caller must ask the store.
    pub(in crate::store) async fn read_tail<T>(
        &self,
        at: (Slot, Epoch),
        (conversation, reader): (ConversationId, Reader),
        read: impl FnOnce(&Tail) -> Option<T>,
    ) -> Result<Option<T>, StoreError> {
        let Some(tail) = self.tail(at, conversation, reader) else { return Ok(None) };
        let Some(found) = read(&tail) else { return Ok(None) };
        Ok(self.confirm_tails(&[tail]).await?.then_some(found))
    }

    /// A page of [`history`](Self::history), if all of it is in the conversation's tail.
    pub async fn history_from_tail(
        &self,
        at: (Slot, Epoch),
        read: &HistoryRead,
    ) -> Result<Option<HistoryEvents>, StoreError> {
        let HistoryRange::After(after) = read.range else { return Ok(None) };
        self.read_tail(at, (read.conversation, read.reader), |tail| tail.page(after, read.limit)).await
    }
}
