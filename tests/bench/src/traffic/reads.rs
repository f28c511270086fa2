//! The `dm:read`s that apps are about to send. Pure.

use std::{
    collections::{BTreeMap, HashMap},
    time::Instant,
};

use tertulia_bench::profile::{LARGE_READ_EVERY, READ_AFTER};
use tertulia_wire::client::Mark;

#[derive(Default)]
pub struct Reads {
    /// By their time and a number that makes the key unique, each with its user.
    due: BTreeMap<(Instant, u64), (usize, Mark)>,
    added: u64,
    /// The key of each user's last read that was added by [`add_merged`](Self::add_merged).
    merged: HashMap<usize, (Instant, u64)>,
}

impl Reads {
    pub fn len(&self) -> usize {
        self.due.len()
    }

    /// For a message that has just arrived.
    pub fn add(&mut self, user: usize, mark: Mark, now: Instant) {
        self.insert(now + READ_AFTER, user, mark);
    }

    /// The same, where the user sends one read in each interval. The user has only this conversation.
    pub fn add_merged(&mut self, user: usize, mark: Mark, now: Instant) {
        let last = self.merged.get(&user).copied();
        if let Some((_, waiting)) = last.and_then(|key| self.due.get_mut(&key)) {
            waiting.seq = waiting.seq.max(mark.seq);
        } else {
            let at = last.map_or(now, |(sent, _)| sent + LARGE_READ_EVERY).max(now + READ_AFTER);
            let key = self.insert(at, user, mark);
            self.merged.insert(user, key);
        }
    }

    fn insert(&mut self, at: Instant, user: usize, mark: Mark) -> (Instant, u64) {
        self.added += 1;
        self.due.insert((at, self.added), (user, mark));
        (at, self.added)
    }

    pub fn take_due(&mut self, now: Instant) -> Option<(usize, Mark)> {
        self.due.first_entry().filter(|first| first.key().0 <= now).map(|first| first.remove())
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{ConversationId, Seq};

    use super::*;

    #[test]
    fn merged_reads_are_an_interval_apart_and_the_last_is_not_lost() {
        let (mut reads, start) = (Reads::default(), Instant::now());
        let mark = |seq| Mark { conversation_id: ConversationId::from_u128(1), seq: Seq::new(seq) };
        let first = start + READ_AFTER;
        [1, 2].into_iter().for_each(|seq| reads.add_merged(7, mark(seq), start));
        assert_eq!([reads.take_due(start), reads.take_due(first)], [None, Some((7, mark(2)))]);
        [3, 4].into_iter().for_each(|seq| reads.add_merged(7, mark(seq), first));
        assert_eq!(reads.take_due(first + READ_AFTER), None);
        assert_eq!((reads.take_due(first + LARGE_READ_EVERY), reads.len()), (Some((7, mark(4))), 0));
    }
}
