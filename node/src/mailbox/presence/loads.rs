//! Queues visibility look-ups. Only a few per store run at once, to leave connections for other work, and those that
//! wait go into one statement. Pure.
//!
//! It needs no bound of its own, because each watch has at most one look-up queued or in flight.

use std::collections::{BTreeMap, VecDeque};

use tertulia_shard_map::StoreId;

use super::board::Load;
use crate::store::ServedPair;

/// The most concurrent look-ups per store, and the most pairs in each.
const LOADS_MAX: usize = 2;
const PAIRS_AT_ONCE: usize = 1000;

#[derive(Default)]
pub(super) struct Loads {
    stores: BTreeMap<StoreId, OfStore>,
}

#[derive(Default)]
struct OfStore {
    waiting: VecDeque<ServedPair>,
    in_flight: usize,
}

impl Loads {
    pub fn add(&mut self, load: Load) {
        self.stores.entry(load.store).or_default().waiting.extend(load.pairs);
    }

    /// Returns a load that may start now. It counts as running until [`done`](Self::done).
    pub fn start(&mut self) -> Option<Load> {
        let (&store, of_store) =
            self.stores.iter_mut().find(|(_, it)| it.in_flight < LOADS_MAX && !it.waiting.is_empty())?;
        of_store.in_flight += 1;
        let count = of_store.waiting.len().min(PAIRS_AT_ONCE);
        Some(Load { store, pairs: of_store.waiting.drain(..count).collect() })
    }

    pub fn done(&mut self, store: StoreId) {
        if let Some(of_store) = self.stores.get_mut(&store) {
            of_store.in_flight -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{Epoch, Slot, UserId};

    use super::*;
    use crate::store::WatchPair;

    fn load(store: u16, pairs: usize) -> Load {
        let pair = WatchPair { user: UserId::from_u128(1), watcher: UserId::from_u128(2) };
        let pairs = vec![ServedPair { slot: Slot::new(0), epoch: Epoch::new(1), pair }; pairs];
        Load { store: StoreId::new(store.into()), pairs }
    }

    fn started(loads: &mut Loads) -> Vec<usize> {
        std::iter::from_fn(|| loads.start()).map(|load| load.pairs.len()).collect()
    }

    #[test]
    fn concurrent_look_ups_are_limited_per_store_and_queued_ones_are_batched() {
        let mut loads = Loads::default();
        loads.add(load(1, 2 * PAIRS_AT_ONCE + 1));
        loads.add(load(2, 7));
        assert_eq!(started(&mut loads), [PAIRS_AT_ONCE, PAIRS_AT_ONCE, 7], "a slow store delays no other");
        loads.add(load(1, 3));
        assert_eq!(started(&mut loads), [0; 0]);
        loads.done(StoreId::new(1));
        assert_eq!(started(&mut loads), [4]);
    }
}
