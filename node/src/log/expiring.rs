//! Tells retention which slots to look at again.

use std::{
    collections::HashSet,
    sync::{Arc, Mutex, PoisonError},
};

use tertulia_shard_map::Slot;

/// The slots in which a commit may have made something due sooner. Cheap to clone.
#[derive(Clone, Default)]
pub struct Expiring(Arc<Mutex<HashSet<Slot>>>);

impl Expiring {
    pub fn note(&self, slot: Slot) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(slot);
    }

    pub(crate) fn take(&self, is_wanted: impl Fn(&Slot) -> bool) -> HashSet<Slot> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).extract_if(is_wanted).collect()
    }
}
