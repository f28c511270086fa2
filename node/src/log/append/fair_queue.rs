//! A queue in which no key can hold up the others. Pure.
//!
//! It is first in, first out, but only a share of each key's items is in line. The rest wait aside, in order, and join the end of
//! the line as those before them leave it. While a key is paused, none joins.

use std::{
    collections::{HashMap, HashSet, VecDeque, hash_map::Entry},
    hash::Hash,
    mem,
};

pub(super) trait Keyed {
    type Key: Eq + Hash + Copy;

    fn queue_key(&self) -> Self::Key;

    fn bytes(&self) -> usize;
}

pub(super) struct FairQueue<T: Keyed> {
    line: VecDeque<T>,
    keys: HashMap<T::Key, KeyLoad<T>>,
    paused: HashSet<T::Key>,
    share: usize,
}

/// One key's queued items. `aside` holds those beyond the key's share of the line.
struct KeyLoad<T> {
    in_line: usize,
    aside: VecDeque<T>,
    bytes: usize,
}

impl<T: Keyed> FairQueue<T> {
    pub fn new(share: usize) -> Self {
        Self { line: VecDeque::new(), keys: HashMap::new(), paused: HashSet::new(), share }
    }

    /// The items in line. It is 0 only if all other items are paused.
    pub fn in_line(&self) -> usize {
        self.line.len()
    }

    pub fn bytes_of(&self, key: T::Key) -> usize {
        self.keys.get(&key).map_or(0, |load| load.bytes)
    }

    pub fn push_back(&mut self, item: T) {
        let share = self.share_of(item.queue_key());
        let load = self.count(&item);
        if load.in_line < share {
            load.in_line += 1;
            self.line.push_back(item);
        } else {
            load.aside.push_back(item);
        }
    }

    /// Puts a popped item back at the front, even if that exceeds its key's share.
    pub fn push_front(&mut self, item: T) {
        self.count(&item).in_line += 1;
        self.line.push_front(item);
    }

    fn count(&mut self, item: &T) -> &mut KeyLoad<T> {
        let new = || KeyLoad { in_line: 0, aside: VecDeque::new(), bytes: 0 };
        let load = self.keys.entry(item.queue_key()).or_insert_with(new);
        load.bytes += item.bytes();
        load
    }

    fn share_of(&self, key: T::Key) -> usize {
        if self.paused.contains(&key) { 0 } else { self.share }
    }

    pub fn pause(&mut self, key: T::Key) {
        self.paused.insert(key);
    }

    pub fn resume(&mut self, key: T::Key) {
        self.paused.remove(&key);
        self.change(key, |_| {});
    }

    pub fn pop_front(&mut self) -> Option<T> {
        let item = self.line.pop_front()?;
        self.change(item.queue_key(), |load| {
            load.in_line -= 1;
            load.bytes -= item.bytes();
        });
        Some(item)
    }

    /// Changes a key's load, and then fills its share of the line.
    fn change(&mut self, key: T::Key, change: impl FnOnce(&mut KeyLoad<T>)) {
        let share = self.share_of(key);
        let Entry::Occupied(mut entry) = self.keys.entry(key) else { return };
        let load = entry.get_mut();
        change(load);
        while load.in_line < share
            && let Some(next) = load.aside.pop_front()
        {
            load.in_line += 1;
            self.line.push_back(next);
        }
        if load.in_line == 0 && load.aside.is_empty() {
            entry.remove();
        }
    }

    /// Removes and returns the matching items, preserving the order within each key.
    pub fn extract_if(&mut self, matches: impl Fn(&T) -> bool) -> Vec<T> {
        let aside = mem::take(&mut self.keys).into_values().flat_map(|load| load.aside);
        let (gone, kept): (Vec<T>, Vec<T>) = mem::take(&mut self.line).into_iter().chain(aside).partition(matches);
        kept.into_iter().for_each(|item| self.push_back(item));
        gone
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_paused_key_keeps_its_items_and_their_order() {
        let mut queue = FairQueue::new(1);
        queue.push_back((1, 0));
        queue.pause(1);
        [(1, 1), (2, 0), (1, 2)].into_iter().for_each(|item| queue.push_back(item));
        let drain = |queue: &mut FairQueue<(u8, usize)>| Vec::from_iter(std::iter::from_fn(|| queue.pop_front()));
        assert_eq!(drain(&mut queue), [(1, 0), (2, 0)]);
        assert!(queue.bytes_of(1) > 0, "they still count against the key's part of the queue");
        queue.push_front((1, 0));
        queue.resume(1);
        assert_eq!(drain(&mut queue), [(1, 0), (1, 1), (1, 2)]);
    }

    /// A test item is a key and a sequence number.
    impl Keyed for (u8, usize) {
        type Key = u8;

        fn queue_key(&self) -> u8 {
            self.0
        }

        fn bytes(&self) -> usize {
            10
        }
    }

    fn drain(queue: &mut FairQueue<(u8, usize)>) -> Vec<(u8, usize)> {
        std::iter::from_fn(|| queue.pop_front()).collect()
    }

    #[test]
    fn a_new_key_waits_for_only_one_share_of_a_busy_keys_backlog() {
        let mut queue = FairQueue::new(3);
        (0..1000).for_each(|number| queue.push_back((1, number)));
        queue.push_back((2, 1000));
        assert_eq!((queue.in_line(), queue.bytes_of(1), queue.bytes_of(2)), (4, 10_000, 10));
        assert_eq!(drain(&mut queue)[..5], [(1, 0), (1, 1), (1, 2), (2, 1000), (1, 3)]);
    }

    proptest! {
        #[test]
        fn each_key_keeps_its_order_and_nothing_is_lost(steps in prop::collection::vec((0..10_u8, 0..4_u8), 0..300)) {
            let (mut queue, mut left, mut pushed) = (FairQueue::<(u8, usize)>::new(2), Vec::new(), Vec::new());
            for (number, (step, key)) in steps.into_iter().enumerate() {
                match step {
                    0 => left.extend(queue.extract_if(|item| item.0 == key)),
                    1 => left.extend(queue.pop_front()),
                    2 => {
                        let taken: Vec<_> = (0..3).filter_map(|_| queue.pop_front()).collect();
                        taken.into_iter().rev().for_each(|item| queue.push_front(item));
                    }
                    _ => {
                        queue.push_back((key, number));
                        pushed.push((key, number));
                    }
                }
            }
            left.extend(drain(&mut queue));
            left.sort_by_key(|(key, _)| *key);
            pushed.sort_unstable();
            prop_assert_eq!(left, pushed);
            prop_assert!(queue.keys.is_empty());
        }
    }
}
