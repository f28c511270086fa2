//! The uncommitted changes of one round.

use std::collections::{BTreeMap, HashMap, HashSet};

use tertulia_shard_map::{ConversationId, Epoch, EventId, Rev, SessionId, Slot, UserId};
use tertulia_wire::cluster::InboxRow;

use super::memory::Memory;
use crate::{
    jobs::notify::Fact,
    store::{BlockKey, FoldBatch, StoredBlock, StoredInboxRow, StoredProfile, WatchPair},
};

pub(super) type RowKey = (UserId, ConversationId);
pub(super) type Rows = BTreeMap<RowKey, (Slot, InboxRow)>;

#[derive(Default)]
pub(super) struct Changes {
    pub rows: Rows,
    pub blocks: BTreeMap<BlockKey, ChangedBlock>,
    pub profiles: BTreeMap<UserId, (Slot, ChangedProfile)>,
    /// Direct conversations that have begun, or were accepted, closed, deleted or opened again.
    pub begun: Vec<(Slot, WatchPair)>,
    /// Changes to report to the push notification tracker, in order.
    pub facts: Vec<Fact>,
    /// The rows in which the user's own state (pinned, draft and so on) has changed.
    pub kept: HashSet<RowKey>,
    /// The rows in which an event has changed which messages notify the user.
    pub defaults: Vec<(Slot, RowKey)>,
}

pub(super) struct ChangedBlock {
    /// The committed state.
    pub before: StoredBlock,
    pub now: StoredBlock,
    pub seen: BlockSeen,
    /// The session of the user's newest change.
    pub origin: Option<SessionId>,
}

/// The newest standings that reported a block, so that a late older one cannot restore it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct BlockSeen {
    pub by_user: Option<EventId>,
    pub by_other: Option<EventId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ProfileOrigin {
    /// The user had no stored profile.
    New,
    /// What others see of it has changed.
    Updated,
    Known,
}

pub(super) struct ChangedProfile {
    pub profile: StoredProfile,
    pub standing: ProfileOrigin,
    /// Whether presence was shared before.
    pub before_shared: bool,
    /// `None` if several sessions made changes.
    pub origin: Option<SessionId>,
}

impl Changes {
    /// Moves the changed rows into a batch, giving each its mailbox's next rev. Also returns the slots that cannot be
    /// committed because cached state was evicted. The batch checks the fence of every acknowledged slot, even an
    /// unchanged one, so that a replaced owner acknowledges nothing.
    pub fn batch(
        &mut self,
        acknowledged: impl IntoIterator<Item = Slot>,
        memory: &Memory,
        slots: &HashMap<Slot, Epoch>,
    ) -> (FoldBatch, HashSet<Slot>) {
        let mut batch = FoldBatch { rows_only_advance: true, ..FoldBatch::default() };
        let mut lost = HashSet::new();
        let mut revs: HashMap<UserId, Rev> = HashMap::new();
        let mut touched: HashSet<Slot> = acknowledged.into_iter().collect();
        for (key @ (user, _), (slot, row)) in std::mem::take(&mut self.rows) {
            let newest = match revs.get(&user) {
                Some(rev) => *rev,
                None => match memory.head(user) {
                    Some(head) => head.rev,
                    None => {
                        lost.insert(slot);
                        continue;
                    }
                },
            };
            let rev = newest.next();
            revs.insert(user, rev);
            touched.insert(slot);
            batch.rows_only_advance &= memory.only_advances(&key, &row);
            batch.rows.push((slot, user, StoredInboxRow { row, rev }));
        }
        for (key, change) in self.blocks.iter().filter(|(_, change)| change.now != change.before) {
            touched.insert(key.slot);
            batch.blocks.push((*key, change.now));
        }
        for (slot, changed) in self.profiles.values() {
            touched.insert(*slot);
            batch.profiles.push((*slot, changed.profile.clone()));
        }
        batch.slots = touched.into_iter().filter_map(|slot| Some((slot, *slots.get(&slot)?))).collect();
        (batch, lost)
    }

    /// Drops the changes of slots that were not fully committed.
    pub fn drop_slots(&mut self, failed: &HashSet<Slot>) {
        self.facts.retain(|fact| !failed.contains(&fact.item().slot));
        self.defaults.retain(|(slot, _)| !failed.contains(slot));
        self.begun.retain(|(slot, _)| !failed.contains(slot));
        self.blocks.retain(|key, _| !failed.contains(&key.slot));
        self.profiles.retain(|_, (slot, _)| !failed.contains(slot));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_without_changes_is_still_fenced_by_its_slots_epoch() {
        let (slot, epoch) = (Slot::new(5), Epoch::new(1));
        let slots = HashMap::from([(slot, epoch), (Slot::new(6), epoch)]);
        let (batch, lost) = Changes::default().batch([slot], &Memory::new(), &slots);
        assert_eq!((batch.slots, batch.rows.len(), lost.len()), (vec![(slot, epoch)], 0, 0));
    }
}
