//! The slots that this node serves. Only [`ownership`](crate::ownership) changes them.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use arc_swap::ArcSwap;
use tertulia_shard_map::{Epoch, Slot, StoreId};
use tokio::sync::watch;

/// A slot that this node serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Serving {
    pub store: StoreId,
    pub epoch: Epoch,
}

/// The slots that are taken over and open. Cheap to clone; reading takes no lock.
#[derive(Clone, Default)]
pub struct SlotTable {
    serving: Arc<ArcSwap<HashMap<Slot, Serving>>>,
    changes: watch::Sender<()>,
}

impl SlotTable {
    pub fn get(&self, slot: Slot) -> Option<Serving> {
        self.serving.load().get(&slot).copied()
    }

    pub fn len(&self) -> usize {
        self.serving.load().len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The served slots, in no particular order.
    pub fn slots(&self) -> Vec<Slot> {
        self.serving.load().keys().copied().collect()
    }

    pub fn of_store(&self, store: StoreId) -> HashSet<(Slot, Epoch)> {
        self.serving.load().iter().filter(|(_, it)| it.store == store).map(|(slot, it)| (*slot, it.epoch)).collect()
    }

    pub fn serves_in(&self, store: StoreId) -> bool {
        self.serving.load().values().any(|it| it.store == store)
    }

    pub fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    pub(crate) fn set(&self, held: &HashMap<Slot, Serving>) {
        self.serving.store(Arc::new(held.clone()));
        self.changes.send_replace(());
    }
}
