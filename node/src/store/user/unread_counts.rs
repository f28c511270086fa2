//! Remembers how many of a span's unread messages still exist, so that a badge counts only conversations that have changed.
//!
//! An event that changes the count also changes the user's span. Only retention and erasure remove messages without an
//! event. This node runs both for its slots, and each of their steps discards the counts of its slot.
//!
//! Of a long span it also keeps what was [`Counted`], so that a preview reads only the events that have arrived since.

use std::{collections::HashMap, sync::Arc};

use bytes::Bytes;
use parking_lot::Mutex;
use tertulia_shard_map::{ConversationId, Epoch, Generations, Seq, Slot, UserId};
use tertulia_wire::cluster::{UNCOUNTED_USERS_MAX, UnreadSpan};
use xxhash_rust::xxh3::xxh3_64;

/// The capacity of each generation of the cache.
const REMEMBERED: usize = 256 * 1024;
/// The same for long spans.
const LONG_REMEMBERED: usize = 64 * 1024;
/// A span of fewer events is quickly counted again.
const LONG_EVENTS_MIN: u64 = 8;

/// The user for whom messages are counted, and the senders whose messages in groups are not.
#[derive(Debug, Clone)]
pub struct CountedFor {
    pub(in crate::store) user: UserId,
    /// Their ids, one after the other.
    blocked: Bytes,
}

/// A count holds only for the blocks that it was made with, so its key has their hash.
type Key = (UserId, ConversationId, u64);

impl CountedFor {
    pub fn new(user: UserId, blocked: &[UserId]) -> Self {
        Self { user, blocked: blocked.iter().take(UNCOUNTED_USERS_MAX).flat_map(|it| it.to_bytes()).collect() }
    }

    pub(in crate::store) fn blocked_in(&self, conversation: ConversationId) -> Bytes {
        if conversation.is_direct() { Bytes::new() } else { self.blocked.clone() }
    }

    pub(in crate::store) fn counts(&self, conversation: ConversationId, sender: UserId) -> bool {
        sender != self.user && !self.blocked_in(conversation).as_chunks().0.contains(&sender.to_bytes())
    }

    fn key(&self, conversation: ConversationId) -> Key {
        (self.user, conversation, xxh3_64(&self.blocked_in(conversation)))
    }
}

/// What a user has not read among the events after `read` and up to `last`.
#[derive(Debug, Clone, Default)]
pub(in crate::store) struct Counted {
    pub read: Seq,
    pub last: Seq,
    /// The conversation's `emptyings` in the same snapshot.
    pub emptyings: u64,
    pub unread: u64,
    /// `None` if mentions were not looked for.
    pub mentions: Option<u64>,
}

/// The counts of one store. Clones share them.
#[derive(Clone)]
pub(in crate::store) struct UnreadCounts(Arc<Mutex<State>>);

struct State {
    counts: Generations<Key, (AsOf, UnreadSpan, u64)>,
    long: Generations<Key, (Epoch, Counted)>,
    removals: HashMap<Slot, Removals>,
}

#[derive(Clone, Copy, Default)]
struct Removals {
    begun: u64,
    running: u32,
}

/// The state of a slot in which a count was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::store) struct AsOf {
    epoch: Epoch,
    removals: u64,
}

/// While it exists, no count of its slot is used or remembered.
pub(in crate::store) struct Removal {
    counts: UnreadCounts,
    slot: Slot,
}

impl Default for UnreadCounts {
    fn default() -> Self {
        let (counts, long) = (Generations::new(REMEMBERED), Generations::new(LONG_REMEMBERED));
        Self(Arc::new(Mutex::new(State { counts, long, removals: HashMap::new() })))
    }
}

impl UnreadCounts {
    /// Call it before reading. `None` while messages are being removed.
    pub fn as_of(&self, (slot, epoch): (Slot, Epoch)) -> Option<AsOf> {
        let Removals { begun, running } = self.0.lock().removals.get(&slot).copied().unwrap_or_default();
        (running == 0).then_some(AsOf { epoch, removals: begun })
    }

    pub fn get(&self, as_of: AsOf, whom: &CountedFor, span: &UnreadSpan) -> Option<u64> {
        let (counted_at, counted, count) = *self.0.lock().counts.get_mut(&whom.key(span.conversation))?;
        (counted_at == as_of && counted == *span).then_some(count)
    }

    pub fn insert(&self, as_of: AsOf, whom: &CountedFor, span: UnreadSpan, count: u64) {
        // A large group's span has no end, so it stays the same when a message arrives.
        if span.last_seq.is_some() {
            self.0.lock().counts.insert(whom.key(span.conversation), (as_of, span, count));
        }
    }

    /// An earlier count at this epoch. The statement that continues it checks that it still holds.
    pub fn counted(&self, epoch: Epoch, whom: &CountedFor, conversation: ConversationId) -> Option<Counted> {
        self.0.lock().long.get_mut(&whom.key(conversation)).filter(|it| it.0 == epoch).map(|it| it.1.clone())
    }

    pub fn keep(&self, epoch: Epoch, whom: &CountedFor, conversation: ConversationId, counted: Counted) {
        if counted.last.get() >= counted.read.get().saturating_add(LONG_EVENTS_MIN) {
            self.0.lock().long.insert(whom.key(conversation), (epoch, counted));
        }
    }

    /// Call it before a statement that may remove messages without an event.
    pub fn begin_removal(&self, slot: Slot) -> Removal {
        let mut state = self.0.lock();
        let removals = state.removals.entry(slot).or_default();
        removals.begun += 1;
        removals.running += 1;
        Removal { counts: self.clone(), slot }
    }
}

impl Drop for Removal {
    fn drop(&mut self) {
        self.counts.0.lock().removals.entry(self.slot).and_modify(|it| it.running -= 1);
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::Seq;

    use super::*;

    static ANA: CountedFor = CountedFor { user: UserId::from_u128(1), blocked: Bytes::new() };
    const AT: (Slot, Epoch) = (Slot::new(3), Epoch::new(1));
    const SPAN: UnreadSpan = UnreadSpan {
        conversation: ConversationId::from_u128(7),
        read_seq: Seq::new(2),
        last_seq: Some(Seq::new(5)),
        unread: 3,
        badge: tertulia_wire::client::Notify::Unset,
    };

    #[test]
    fn a_cached_unread_count_is_valid_only_for_its_seq_range_and_epoch() {
        let counts = UnreadCounts::default();
        let as_of = counts.as_of(AT).unwrap();
        counts.insert(as_of, &ANA, SPAN, 2);
        assert_eq!(counts.get(as_of, &ANA, &SPAN), Some(2));
        assert_eq!(counts.get(as_of, &ANA, &UnreadSpan { last_seq: Some(Seq::new(6)), ..SPAN }), None);
        assert_eq!(counts.get(counts.as_of((AT.0, Epoch::new(2))).unwrap(), &ANA, &SPAN), None);
        let large = UnreadSpan { last_seq: None, ..SPAN };
        counts.insert(as_of, &ANA, large, 2);
        assert_eq!(counts.get(as_of, &ANA, &large), None);
    }

    #[test]
    fn a_count_that_began_before_a_removal_is_never_used_after_it() {
        let counts = UnreadCounts::default();
        let before = counts.as_of(AT).unwrap();
        let removal = counts.begin_removal(AT.0);
        assert_eq!(counts.as_of(AT), None);
        assert_eq!(counts.as_of((Slot::new(4), AT.1)), Some(before), "another slot");
        drop(removal);
        counts.insert(before, &ANA, SPAN, 2);
        assert_eq!(counts.get(counts.as_of(AT).unwrap(), &ANA, &SPAN), None);
    }
}
