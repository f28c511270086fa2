//! Remembers how many of a span's unread messages still exist, so that a badge counts only conversations that have changed.
//!
//! An event that changes the count also changes the user's span. Only retention and erasure remove messages without an
//! event. This node runs both for its slots, and each of their steps discards the counts of its slot.
//!
//! Of a long span it also keeps what was [`Counted`], so that a preview reads only the events that have arrived since.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use parking_lot::Mutex;
use tertulia_shard_map::{ConversationId, Epoch, Generations, Seq, Slot, UserId};
use tertulia_wire::cluster::UnreadSpan;

/// The capacity of each generation of the cache.
const REMEMBERED: usize = 256 * 1024;
/// The same for long spans. Each sender of mentions counts too.
const LONG_REMEMBERED: usize = 64 * 1024;
/// A span of fewer events is quickly counted again.
const LONG_EVENTS_MIN: u64 = 8;

/// What a user has not read among the events after `read` and up to `last`.
#[derive(Debug, Clone, Default)]
pub(in crate::store) struct Counted {
    pub read: Seq,
    pub last: Seq,
    /// The conversation's `emptyings` in the same snapshot.
    pub emptyings: u64,
    pub unread: u64,
    /// `None` if mentions were not looked for.
    pub mentioned_by: Option<BTreeMap<UserId, u64>>,
}

/// The counts of one store. Clones share them.
#[derive(Clone)]
pub(in crate::store) struct UnreadCounts(Arc<Mutex<State>>);

struct State {
    counts: Generations<(UserId, ConversationId), (AsOf, UnreadSpan, u64)>,
    long: Generations<(UserId, ConversationId), (Epoch, Counted)>,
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

    pub fn get(&self, as_of: AsOf, user: UserId, span: &UnreadSpan) -> Option<u64> {
        let (counted_at, counted, count) = *self.0.lock().counts.get_mut(&(user, span.conversation))?;
        (counted_at == as_of && counted == *span).then_some(count)
    }

    pub fn insert(&self, as_of: AsOf, user: UserId, span: UnreadSpan, count: u64) {
        // A large group's span has no end, so it stays the same when a message arrives.
        if span.last_seq.is_some() {
            self.0.lock().counts.insert((user, span.conversation), (as_of, span, count));
        }
    }

    /// An earlier count at this epoch. The statement that continues it checks that it still holds.
    pub fn counted(&self, epoch: Epoch, user: UserId, conversation: ConversationId) -> Option<Counted> {
        self.0.lock().long.get_mut(&(user, conversation)).filter(|it| it.0 == epoch).map(|it| it.1.clone())
    }

    pub fn keep(&self, epoch: Epoch, user: UserId, conversation: ConversationId, counted: Counted) {
        if counted.last.get() >= counted.read.get().saturating_add(LONG_EVENTS_MIN) {
            let weight = 1 + counted.mentioned_by.as_ref().map_or(0, BTreeMap::len);
            self.0.lock().long.insert_weighed((user, conversation), (epoch, counted), weight);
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

    const ANA: UserId = UserId::from_u128(1);
    const AT: (Slot, Epoch) = (Slot::new(3), Epoch::new(1));
    const SPAN: UnreadSpan = UnreadSpan {
        conversation: ConversationId::from_u128(7),
        read_seq: Seq::new(2),
        last_seq: Some(Seq::new(5)),
        unread: 3,
    };

    #[test]
    fn a_cached_unread_count_is_valid_only_for_its_seq_range_and_epoch() {
        let counts = UnreadCounts::default();
        let as_of = counts.as_of(AT).unwrap();
        counts.insert(as_of, ANA, SPAN, 2);
        assert_eq!(counts.get(as_of, ANA, &SPAN), Some(2));
        assert_eq!(counts.get(as_of, ANA, &UnreadSpan { last_seq: Some(Seq::new(6)), ..SPAN }), None);
        assert_eq!(counts.get(counts.as_of((AT.0, Epoch::new(2))).unwrap(), ANA, &SPAN), None);
        let large = UnreadSpan { last_seq: None, ..SPAN };
        counts.insert(as_of, ANA, large, 2);
        assert_eq!(counts.get(as_of, ANA, &large), None);
    }

    #[test]
    fn a_count_that_began_before_a_removal_is_never_used_after_it() {
        let counts = UnreadCounts::default();
        let before = counts.as_of(AT).unwrap();
        let removal = counts.begin_removal(AT.0);
        assert_eq!(counts.as_of(AT), None);
        assert_eq!(counts.as_of((Slot::new(4), AT.1)), Some(before), "another slot");
        drop(removal);
        counts.insert(before, ANA, SPAN, 2);
        assert_eq!(counts.get(counts.as_of(AT).unwrap(), ANA, &SPAN), None);
    }
}
