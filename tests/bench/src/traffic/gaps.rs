//! Finds the messages that a member of the large group has missed. Its pushes are best effort, and clients fetch the
//! gaps in `seq` (ADR 8). Pure.

use std::{collections::HashSet, ops::Range};

pub struct Gaps {
    /// The `seq` before the run's first message, which must be the only one in flight until it is acknowledged.
    start: Option<u64>,
    /// For each user.
    newest: Vec<u64>,
    missing: HashSet<(usize, u64)>,
    /// What users have yet to request.
    pub to_fetch: Vec<(usize, Range<u64>)>,
}

impl Gaps {
    pub fn new(users: usize) -> Self {
        Self { start: None, newest: vec![0; users], missing: HashSet::new(), to_fetch: Vec::new() }
    }

    /// Records a push, an ack or an event of a page. Returns whether the user lacked it.
    pub fn receive(&mut self, user: usize, seq: u64) -> bool {
        let newest = self.newest[user].max(*self.start.get_or_insert(seq - 1));
        if seq <= newest {
            return self.missing.remove(&(user, seq));
        }
        self.newest[user] = seq;
        let gap = newest + 1..seq;
        if !gap.is_empty() {
            self.missing.extend(gap.clone().map(|seq| (user, seq)));
            self.to_fetch.push((user, gap));
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_who_missed_the_start_fetches_it_and_counts_each_message_once() {
        let mut gaps = Gaps::new(2);
        assert!((7..10).all(|seq| gaps.receive(0, seq)));
        assert_eq!(gaps.to_fetch, []);

        assert!(gaps.receive(1, 9));
        assert_eq!(gaps.to_fetch, [(1, 7..9)]);
        assert_eq!([8, 7, 8, 9].map(|seq| gaps.receive(1, seq)), [true, true, false, false]);
    }
}
