//! The replicated state of live slot moves between stores.
//!
//! A move is a record in the map. Only these changes advance its step:
//!
//! ```text
//! BeginMove ─ Copying ─ SealMove ─ Sealed ─ FlipMove ─ Flipped ─ EndMove
//!                │                    │
//!                └────── AbortMove ───┴──────────────── Aborted ─ EndMove
//! ```
//!
//! The driver performs the current step in the stores, then proposes the next change. All its work is idempotent, so
//! another driver can continue from the map alone.
//!
//! - Only [`Change::FlipMove`] and [`Change::AbortMove`] end a seal. The first to commit wins, and the other is
//!   refused. The flip is the commit point and cannot be undone.
//! - A slot stays in its move until the clean-up has ended, so no clean-up removes what another move just created.
//! - A move does not pin owners. They may change in any step, and the seal stays with the slot. The flip keeps the
//!   current owner; giving the slot to another node is a separate hand-over.
//! - A slot's epoch grows whenever its owner, store or seal changes, and never depends on the store's contents. So an
//!   epoch always has one meaning, and the flip's epoch exceeds any that either store has seen, provided that stores
//!   only ever receive epochs from the map.
//!
//! A release without moves cannot read a map that has one, so the first move waits until every process supports them.
//!
//! Deliberately absent: how slots are copied, sealed and compared in the stores, how long each may take, and which slots
//! should move ([`plan()`](crate::plan())).
//!
//! [`Change::FlipMove`]: crate::Change::FlipMove
//! [`Change::AbortMove`]: crate::Change::AbortMove

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use serde::{Deserialize, Serialize};

use crate::{ChangeRefused, Epoch, MoveId, ShardMap, Slot, SlotCount, SlotEntry, StoreId, StoreState, UnsoundMap};

/// The maximum number of slots in one move.
pub const MAX_SLOTS_PER_MOVE: usize = 1_024;
/// The maximum number of moves in progress.
pub const MAX_MOVES: usize = 256;

const _: () = assert!(MAX_MOVES * MAX_SLOTS_PER_MOVE >= SlotCount::MAX as usize, "all slots may be under way");

/// A slot that is to move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovingSlot {
    pub slot: Slot,
    /// The slot's epoch as the proposer saw it. If it differs now, the proposer used an old map.
    pub expected_epoch: Epoch,
}

/// A move to start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewMove {
    pub source: StoreId,
    /// It must not be draining when the move starts.
    pub target: StoreId,
    /// 1 to [`MAX_SLOTS_PER_MOVE`], all in the source and in no other move.
    pub slots: Vec<MovingSlot>,
}

/// A move in progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveEntry {
    pub source: StoreId,
    pub target: StoreId,
    pub slots: BTreeSet<Slot>,
    pub step: MoveStep,
}

/// The current step of a move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum MoveStep {
    /// The source serves the slots while the target is prepared, filled and caught up.
    Copying,
    /// Neither store takes writes for the slots.
    Sealed,
    /// The target serves the slots. Their data in the source awaits clean-up.
    Flipped,
    /// The source serves the slots. Their copy in the target awaits clean-up.
    Aborted(AbortReason),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum AbortReason {
    Operator,
    /// The source or target failed over, so the copy may no longer match.
    TimelineChanged,
    /// A step exceeded its time limit.
    Stalled,
    /// The target's copy differs from the source.
    VerificationFailed,
    StoreUnavailable,
}

impl MoveEntry {
    /// The store that currently holds the slots.
    pub fn store(&self) -> StoreId {
        match self.step {
            MoveStep::Copying | MoveStep::Sealed | MoveStep::Aborted(_) => self.source,
            MoveStep::Flipped => self.target,
        }
    }

    /// The store that will hold the slots when the move ends.
    pub fn destination(&self) -> StoreId {
        match self.step {
            MoveStep::Copying | MoveStep::Sealed | MoveStep::Flipped => self.target,
            MoveStep::Aborted(_) => self.source,
        }
    }

    fn involves(&self, store: StoreId) -> bool {
        [self.source, self.target].contains(&store)
    }

    /// Computes the entry of one of this move's slots. The step determines its store and seal, and a change to either
    /// raises the epoch.
    fn slot_entry(&self, id: MoveId, was: SlotEntry) -> SlotEntry {
        let seal = (self.step == MoveStep::Sealed).then_some(id);
        let is = SlotEntry { store: self.store(), sealed_by: seal, ..was };
        if is == was { was } else { SlotEntry { epoch: was.epoch.next(), ..is } }
    }
}

impl MoveStep {
    /// Whether a move may go from this step to `next`.
    fn leads_to(self, next: Self) -> bool {
        matches!(
            (self, next),
            (Self::Copying, Self::Sealed | Self::Aborted(_)) | (Self::Sealed, Self::Flipped | Self::Aborted(_))
        )
    }

    /// Whether [`Change::EndMove`](crate::Change::EndMove) may follow.
    pub fn is_last(self) -> bool {
        matches!(self, Self::Flipped | Self::Aborted(_))
    }
}

/// Queries about moves.
impl ShardMap {
    /// The moves in progress, in id order.
    pub fn moves(&self) -> impl ExactSizeIterator<Item = (MoveId, &MoveEntry)> + DoubleEndedIterator {
        self.moves.iter().map(|(&id, entry)| (id, entry))
    }

    /// Returns a move, or `None` if it has ended or never existed.
    pub fn move_entry(&self, id: MoveId) -> Option<&MoveEntry> {
        self.moves.get(&id)
    }

    /// The move that a slot is in.
    pub fn move_of(&self, slot: Slot) -> Option<(MoveId, &MoveEntry)> {
        self.moves().find(|(_, entry)| entry.slots.contains(&slot))
    }

    /// The destination store of each moving slot.
    pub(crate) fn destinations(&self) -> BTreeMap<Slot, StoreId> {
        let of_move = |entry: &MoveEntry| {
            let destination = entry.destination();
            entry.slots.iter().map(|&slot| (slot, destination)).collect::<Vec<_>>()
        };
        self.moves.values().flat_map(of_move).collect()
    }
}

/// The changes of moves. Each works on a copy that `apply` discards on an error.
impl ShardMap {
    /// The move's id is the version of the map that it begins with.
    pub(crate) fn begin_move(&mut self, new: &NewMove) -> Result<(), ChangeRefused> {
        let &NewMove { source, target, ref slots } = new;
        self.known_store(source)?;
        if self.known_store(target)?.state == StoreState::Draining {
            return Err(ChangeRefused::StoreDraining(target));
        }
        if source == target {
            return Err(ChangeRefused::MoveToItself(source));
        }
        if slots.is_empty() {
            return Err(ChangeRefused::Unchanged);
        }
        if slots.len() > MAX_SLOTS_PER_MOVE {
            return Err(ChangeRefused::TooManySlots);
        }
        if self.moves.len() >= MAX_MOVES {
            return Err(ChangeRefused::TooManyMoves);
        }
        let mut chosen = BTreeSet::new();
        for &MovingSlot { slot, expected_epoch } in slots {
            let entry = self.get(slot).ok_or(ChangeRefused::UnknownSlot(slot))?;
            if !chosen.insert(slot) {
                return Err(ChangeRefused::SlotTwice(slot));
            }
            if entry.store != source {
                return Err(ChangeRefused::SlotElsewhere { slot, store: entry.store });
            }
            if entry.epoch != expected_epoch {
                return Err(ChangeRefused::EpochMismatch { slot, current: entry.epoch });
            }
            if let Some((id, _)) = self.move_of(slot) {
                return Err(ChangeRefused::SlotInMove { slot, id });
            }
        }
        let entry = MoveEntry { source, target, slots: chosen, step: MoveStep::Copying };
        self.moves.insert(MoveId::from(self.version), entry);
        Ok(())
    }

    pub(crate) fn take_move_to(&mut self, id: MoveId, step: MoveStep) -> Result<(), ChangeRefused> {
        let entry = self.moves.get_mut(&id).ok_or(ChangeRefused::UnknownMove(id))?;
        if !entry.step.leads_to(step) {
            return Err(ChangeRefused::MoveIsAt { id, step: entry.step });
        }
        entry.step = step;
        for slot in &entry.slots {
            let slot = &mut self.slots[slot.index()];
            *slot = entry.slot_entry(id, *slot);
        }
        let slots = entry.slots.len();
        self.count_move(id, step, slots);
        Ok(())
    }

    pub(crate) fn end_move(&mut self, id: MoveId) -> Result<(), ChangeRefused> {
        let entry = self.moves.get(&id).ok_or(ChangeRefused::UnknownMove(id))?;
        if !entry.step.is_last() {
            return Err(ChangeRefused::MoveIsAt { id, step: entry.step });
        }
        self.moves.remove(&id);
        Ok(())
    }

    /// Refuses to remove a store until the moves that involve it are cleaned up.
    pub(crate) fn no_move_involves(&self, store: StoreId) -> Result<(), ChangeRefused> {
        match self.moves().find(|(_, entry)| entry.involves(store)) {
            Some((id, _)) => Err(ChangeRefused::StoreInMove { store, id }),
            None => Ok(()),
        }
    }
}

/// Checks of the invariants of moves.
impl ShardMap {
    pub(crate) fn check_moves(&self) -> Result<(), UnsoundMap> {
        if self.moves.len() > MAX_MOVES {
            return Err(UnsoundMap::Moves(self.moves.len()));
        }
        let mut by_slot = BTreeMap::new();
        for (id, entry) in self.moves() {
            self.check_move(id, entry)?;
            for &slot in &entry.slots {
                if let Some(other) = by_slot.insert(slot, id) {
                    return Err(UnsoundMap::SlotInMoves { slot, first: other, second: id });
                }
            }
        }
        // A slot outside any move must not be sealed. The others were checked against their moves above.
        match self.slots().find(|(slot, entry)| entry.sealed_by.is_some() && !by_slot.contains_key(slot)) {
            Some((slot, _)) => Err(UnsoundMap::SlotSeal(slot)),
            None => Ok(()),
        }
    }

    fn check_move(&self, id: MoveId, entry: &MoveEntry) -> Result<(), UnsoundMap> {
        if !(1..=self.version.get()).contains(&id.get()) {
            return Err(UnsoundMap::MoveId(id));
        }
        if entry.source == entry.target {
            return Err(UnsoundMap::MoveToItself(id));
        }
        if let Some(&store) = [entry.source, entry.target].iter().find(|store| !self.stores.contains_key(store)) {
            return Err(UnsoundMap::MoveStore { id, store });
        }
        if !(1..=MAX_SLOTS_PER_MOVE).contains(&entry.slots.len()) {
            return Err(UnsoundMap::MoveSlots { id, slots: entry.slots.len() });
        }
        for &slot in &entry.slots {
            let is = self.get(slot).ok_or(UnsoundMap::MoveSlot { id, slot })?;
            if is.store != entry.store() {
                return Err(UnsoundMap::MoveSlot { id, slot });
            }
            if entry.slot_entry(id, *is) != *is {
                return Err(UnsoundMap::SlotSeal(slot));
            }
        }
        Ok(())
    }
}

impl fmt::Display for MoveStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Copying => f.write_str("copying"),
            Self::Sealed => f.write_str("sealed"),
            Self::Flipped => f.write_str("flipped"),
            Self::Aborted(reason) => write!(f, "aborted ({reason})"),
        }
    }
}

impl fmt::Display for AbortReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Operator => "an operator wanted it",
            Self::TimelineChanged => "a store failed over",
            Self::Stalled => "it took too long",
            Self::VerificationFailed => "the copy differs",
            Self::StoreUnavailable => "the stores gave only errors",
        })
    }
}

#[cfg(test)]
mod tests;
