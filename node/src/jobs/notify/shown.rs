//! Tracks the notifications that devices show, and decides when to withdraw them. Pure.
//!
//! A withdrawal also has the number for the app's icon. That number counts messages that caused no notification too. When one of those
//! no longer counts, a withdrawal up to seq 0 corrects it.
//!
//! Only notifications to devices that asked for withdrawals are here. For anybody else, a read or a deletion is one
//! failed look-up. Withdrawals are best effort, as silent pushes are: at a bound, they are dropped.

use std::collections::{HashMap, VecDeque};

use tertulia_shard_map::{ConversationId, EventId, Generations, Seq, Slot, UserId};
use tertulia_wire::{WithdrawalJob, cluster::GoneMessages};

use super::pending::{Fact, Item};
use crate::store::StoredShown;

/// The delay before a withdrawal. It merges consecutive reads, and lets a notification in flight arrive first.
const WAIT_MS: i64 = 2_000;
/// The shortest time between two searches for those who had messages that are gone.
const SEARCH_EVERY_MS: u64 = 1_000;

/// Identifies a withdrawal: the user, the conversation, and the deleted message (`None` if a read caused it).
type Cause = (UserId, ConversationId, Option<EventId>);

/// The messages after `after` up to `newest` may be on a screen.
#[derive(Clone, Copy)]
struct Span {
    after: Seq,
    newest: Seq,
    /// The last few that were sent. In a large group, most others in the span were not.
    sent: [Seq; 4],
}

pub struct ShownNotifications {
    spans: Generations<(Slot, UserId, ConversationId), Span>,
    /// The users who have been notified on such a device.
    icons: Generations<(Slot, UserId), ()>,
    /// The conversations in the last number that was sent, each with the read mark from which it counted.
    counted: Generations<(Slot, UserId, ConversationId), Seq>,
    /// For slots that are not loaded yet, the users whose counts may have fallen.
    early: HashMap<(Slot, UserId), ConversationId>,
    gone: HashMap<ConversationId, GoneMessages>,
    searched_ms: i64,
    waiting: HashMap<Cause, Seq>,
    order: VecDeque<(i64, Cause)>,
    waiting_max: usize,
}

impl ShownNotifications {
    pub fn new(items_max: usize) -> Self {
        let half = items_max.div_ceil(2);
        let (spans, icons, counted) = (Generations::new(half), Generations::new(half), Generations::new(half));
        Self {
            spans,
            icons,
            counted,
            early: HashMap::new(),
            gone: HashMap::new(),
            searched_ms: 0,
            waiting: HashMap::new(),
            order: VecDeque::new(),
            waiting_max: items_max,
        }
    }

    /// The messages after `after` up to the item's were sent to a device.
    pub fn add(&mut self, item: Item, after: Seq) {
        self.icons.insert((item.slot, item.user), ());
        let key = (item.slot, item.user, item.conversation);
        match self.spans.get_mut(&key) {
            Some(span) => {
                span.sent.rotate_right(1);
                (span.after, span.newest, span.sent[0]) = (span.after.min(after), span.newest.max(item.seq), item.seq);
            }
            None => self.spans.insert(key, Span { after, newest: item.seq, sent: [item.seq; 4] }),
        }
    }

    /// Notes a fact of a slot that is not [`loaded`](Self::loaded) yet. The load may already reflect it.
    pub fn early(&mut self, fact: Fact) {
        if !matches!(fact, Fact::Message { .. } | Fact::Seen(_)) && self.early.len() < self.waiting_max {
            let Item { slot, user, conversation, .. } = fact.item();
            self.early.insert((slot, user), conversation);
        }
    }

    /// Takes over what the slot's former owner has sent.
    pub fn loaded(&mut self, slot: Slot, stored: Vec<StoredShown>, now_ms: i64) {
        for StoredShown { user, unread, newest } in stored {
            self.icons.insert((slot, user), ());
            let Some((conversation, read)) = unread else { continue };
            self.count(Item { slot, user, conversation, seq: read });
            if newest > read {
                self.add(Item { slot, user, conversation, seq: newest }, read);
            }
        }
        for ((_, user), conversation) in Vec::from_iter(self.early.extract_if(|(of, _), _| *of == slot)) {
            self.correct(Item { slot, user, conversation, seq: Seq::ZERO }, now_ms);
        }
    }

    fn correct(&mut self, Item { slot, user, conversation, .. }: Item, now_ms: i64) {
        if self.icons.contains(&(slot, user)) {
            self.withdraw(WithdrawalJob { user, conversation, seq: Seq::ZERO, deleted: None }, now_ms);
        }
    }

    /// Notes messages that went without a delivery. The users who had them are searched for later, and together.
    pub fn gone(&mut self, all: Vec<GoneMessages>) {
        for mut gone in all.into_iter().take(self.waiting_max.saturating_sub(self.gone.len())) {
            if let Some(earlier) = self.gone.remove(&gone.conversation) {
                gone.newest = gone.newest.max(earlier.newest);
                gone.deleted.extend(earlier.deleted);
            }
            self.gone.insert(gone.conversation, gone);
        }
    }

    fn search(&mut self, now_ms: i64) {
        let (gone, mut facts) = (std::mem::take(&mut self.gone), Vec::new());
        for (&(slot, user, conversation), span) in self.spans.iter() {
            let deleted = gone.get(&conversation).into_iter().flat_map(|it| &it.deleted);
            for it in deleted.filter(|it| span.sent.contains(&it.seq)) {
                facts.push(Fact::Deleted { item: Item { slot, user, conversation, seq: it.seq }, event: it.id });
            }
        }
        for (&(slot, user, conversation), read) in self.counted.iter() {
            if gone.get(&conversation).is_some_and(|it| it.newest > *read) {
                facts.push(Fact::Uncounted(Item { slot, user, conversation, seq: Seq::ZERO }));
            }
        }
        facts.into_iter().for_each(|fact| self.fact(fact, now_ms));
        self.searched_ms = now_ms;
    }

    /// A number for the icon counts the messages after the item.
    pub fn count(&mut self, Item { slot, user, conversation, seq }: Item) {
        if self.icons.get_mut(&(slot, user)).is_some() {
            self.counted.insert((slot, user, conversation), seq);
        }
    }

    pub fn close(&mut self, slot: Slot) {
        self.spans.retain(|(of, ..), _| *of != slot);
        self.icons.retain(|(of, _), ()| *of != slot);
        self.counted.retain(|(of, ..), _| *of != slot);
        self.early.retain(|(of, _), _| *of != slot);
    }

    pub fn fact(&mut self, fact: Fact, now_ms: i64) {
        let (item, withdrawal) = match fact {
            Fact::Read(item) => (item, self.obsolete(item, None)),
            Fact::Deleted { item, event } => (item, self.obsolete(item, Some(event))),
            Fact::Uncounted(item) => (item, None),
            Fact::Blocked(item) => return self.correct(item, now_ms),
            Fact::Message { .. } | Fact::Seen(_) => return,
        };
        let Item { slot, user, conversation, seq } = item;
        let key = (slot, user, conversation);
        let falls = self.counted.peek(&key).is_some_and(|read| seq > *read || matches!(fact, Fact::Uncounted(_)));
        if falls {
            self.counted.remove(&key);
        }
        let correction = falls.then_some(WithdrawalJob { user, conversation, seq: Seq::ZERO, deleted: None });
        if let Some(job) = withdrawal.or(correction) {
            self.withdraw(job, now_ms);
        }
    }

    /// The withdrawal that a read up to the item, or else its deletion, calls for.
    fn obsolete(&mut self, item: Item, deleted: Option<EventId>) -> Option<WithdrawalJob> {
        let Item { slot, user, conversation, seq } = item;
        let key = (slot, user, conversation);
        let span = self.spans.get_mut(&key).filter(|span| seq > span.after)?;
        match deleted {
            Some(_) if seq > span.newest => return None,
            Some(_) if seq > span.after.next() => {}
            _ => span.after = seq,
        }
        if span.after >= span.newest {
            self.spans.remove(&key);
        }
        Some(WithdrawalJob { user, conversation, seq, deleted })
    }

    /// Makes the job due after a short wait.
    pub fn withdraw(&mut self, job: WithdrawalJob, now_ms: i64) {
        let cause = (job.user, job.conversation, job.deleted);
        if let Some(seq) = self.waiting.get_mut(&cause) {
            *seq = job.seq.max(*seq);
        } else if self.order.len() < self.waiting_max {
            self.waiting.insert(cause, job.seq);
            self.order.push_back((now_ms + WAIT_MS, cause));
        }
    }

    /// Takes what is to be offered now, at most `limit`.
    pub fn due(&mut self, now_ms: i64, limit: usize) -> Vec<WithdrawalJob> {
        if !self.gone.is_empty() && now_ms.abs_diff(self.searched_ms) >= SEARCH_EVERY_MS {
            self.search(now_ms);
        }
        let count = self.order.iter().take(limit).take_while(|(at_ms, _)| *at_ms <= now_ms).count();
        let job = |(_, cause): (i64, Cause)| {
            let (user, conversation, deleted) = cause;
            Some(WithdrawalJob { user, conversation, seq: self.waiting.remove(&cause)?, deleted })
        };
        self.order.drain(..count).filter_map(job).collect()
    }
}

#[cfg(test)]
mod tests;
