//! A bounded cache that evicts entries that were not used recently.

use std::{collections::HashMap, hash::Hash, mem};

/// A cache of two generations. When the young one is full it becomes the old one, and the previous old one is dropped.
/// A hit costs one look-up. `turn` is the weight at which a generation is full, so the cache holds at most twice that,
/// plus what was added since it last checked.
pub struct Generations<K, V> {
    young: HashMap<K, Weighed<V>>,
    old: HashMap<K, Weighed<V>>,
    young_weight: usize,
    turn: usize,
    turns: Turns,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Turns {
    /// An insert rotates the generations if the young one is full.
    Automatic,
    /// Only `make_room` rotates the generations.
    Manual,
}

struct Weighed<V> {
    value: V,
    weight: usize,
}

impl<K: Eq + Hash, V> Generations<K, V> {
    pub fn new(turn: usize) -> Self {
        Self { young: HashMap::new(), old: HashMap::new(), young_weight: 0, turn, turns: Turns::Automatic }
    }

    /// A cache that evicts only in [`make_room`](Self::make_room), so entries stay available between two calls of it.
    pub fn in_rounds(turn: usize) -> Self {
        Self { turns: Turns::Manual, ..Self::new(turn) }
    }

    pub fn make_room(&mut self) {
        if self.young_weight >= self.turn {
            self.old = mem::take(&mut self.young);
            self.young_weight = 0;
        }
    }

    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        if !self.young.contains_key(key) {
            let (key, Weighed { value, weight }) = self.old.remove_entry(key)?;
            self.insert_weighed(key, value, weight);
        }
        self.young.get_mut(key).map(|weighed| &mut weighed.value)
    }

    /// Looks a key up without marking it as used.
    pub fn peek(&self, key: &K) -> Option<&V> {
        self.young.get(key).or_else(|| self.old.get(key)).map(|weighed| &weighed.value)
    }

    pub fn contains(&self, key: &K) -> bool {
        self.peek(key).is_some()
    }

    pub fn insert(&mut self, key: K, value: V) {
        self.insert_weighed(key, value, 1);
    }

    pub fn insert_weighed(&mut self, key: K, value: V, weight: usize) {
        self.remove(&key);
        if self.turns == Turns::Automatic {
            self.make_room();
        }
        self.young_weight += weight;
        self.young.insert(key, Weighed { value, weight });
    }

    /// Updates the weight of an entry that has grown or shrunk.
    pub fn reweigh(&mut self, key: &K, weigh: impl FnOnce(&V) -> usize) {
        if let Some(weighed) = self.young.get_mut(key) {
            let weight = weigh(&weighed.value);
            self.young_weight = self.young_weight + weight - weighed.weight;
            weighed.weight = weight;
        }
    }

    pub fn remove(&mut self, key: &K) -> Option<V> {
        let young = self.young.remove(key).inspect(|weighed| self.young_weight -= weighed.weight);
        young.or_else(|| self.old.remove(key)).map(|weighed| weighed.value)
    }

    /// All entries, in any order. It marks none as used.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.young.iter().chain(&self.old).map(|(key, weighed)| (key, &weighed.value))
    }

    pub fn retain(&mut self, mut keep: impl FnMut(&K, &V) -> bool) {
        self.young.retain(|key, weighed| keep(key, &weighed.value));
        self.old.retain(|key, weighed| keep(key, &weighed.value));
        self.young_weight = self.young.values().map(|weighed| weighed.weight).sum();
    }

    #[cfg(test)]
    fn len(&self) -> usize {
        self.young.len() + self.old.len()
    }
}

#[cfg(test)]
mod tests {
    use super::Generations;

    #[test]
    fn the_cache_keeps_recently_used_entries_and_stays_bounded() {
        let mut cache = Generations::new(10);
        cache.insert(0, "kept");
        for key in 1..1000 {
            cache.insert(key, "passing");
            assert!(cache.get_mut(&0).is_some(), "used in every step, so it stays");
            assert!(cache.len() <= 20);
        }
        assert!(!cache.contains(&1));
    }

    #[test]
    fn heavier_entries_cause_earlier_eviction() {
        let mut cache = Generations::new(10);
        for key in 0..1000 {
            cache.insert_weighed(key, (), 5);
            assert!(cache.len() <= 4, "{}", cache.len());
        }
        cache.insert_weighed(2000, (), 100);
        assert!(cache.contains(&2000), "even what is larger than a turn has its turn");
    }

    #[test]
    fn a_round_based_cache_evicts_only_when_make_room_is_called() {
        let mut cache = Generations::in_rounds(10);
        for key in 0..1000 {
            cache.insert(key, ());
        }
        assert!((0..1000).all(|key| cache.get_mut(&key).is_some()));
        cache.make_room();
        cache.insert(2000, ());
        cache.reweigh(&2000, |()| 10);
        assert_eq!(cache.len(), 1001);
        cache.make_room();
        assert!(cache.contains(&2000) && !cache.contains(&0));
    }

    #[test]
    fn a_key_is_in_one_generation_only() {
        let mut cache = Generations::new(1);
        cache.insert(1, "first");
        cache.insert(2, "other");
        cache.insert(1, "second");
        assert_eq!(cache.get_mut(&1), Some(&mut "second"));
        cache.remove(&1);
        assert_eq!(cache.get_mut(&1), None);
    }
}
