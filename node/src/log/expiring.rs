//! Notifies the retention sweeper of slots that it must check again.

use std::collections::HashSet;

use tertulia_shard_map::Slot;
use tokio::sync::watch;

/// The slots in which a commit may have brought an expiry forward. Cheap to clone.
#[derive(Clone, Default)]
pub struct Expiring(watch::Sender<HashSet<Slot>>);

impl Expiring {
    pub fn note(&self, slot: Slot) {
        self.0.send_if_modified(|slots| slots.insert(slot));
    }

    pub(crate) fn changes(&self) -> watch::Receiver<HashSet<Slot>> {
        self.0.subscribe()
    }

    pub(crate) fn take(&self, is_wanted: impl Fn(&Slot) -> bool) -> HashSet<Slot> {
        let mut taken = HashSet::new();
        self.0.send_if_modified(|slots| {
            taken.extend(slots.extract_if(is_wanted));
            false
        });
        taken
    }
}
