//! Finds the lane that commits a slot.

use std::{collections::BTreeMap, sync::Arc};

use tertulia_shard_map::{Slot, StoreId};

use super::append::LaneHandle;

/// The append lanes of every store. Cheap to clone.
#[derive(Clone)]
pub struct Lanes {
    by_store: Arc<BTreeMap<StoreId, Vec<LaneHandle>>>,
}

impl Lanes {
    pub fn new(by_store: BTreeMap<StoreId, Vec<LaneHandle>>) -> Self {
        Self { by_store: Arc::new(by_store) }
    }

    /// A slot always goes to the same lane.
    pub fn of(&self, store: StoreId, slot: Slot) -> Option<&LaneHandle> {
        let lanes = self.by_store.get(&store)?;
        lanes.get(slot.index() % lanes.len().max(1))
    }
}
