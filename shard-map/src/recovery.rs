//! What a cluster is rebuilt from after it has lost all its nodes, or a majority of them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{
    AbortReason, ClusterId, Epoch, JoinTokenId, Level, MapVersion, MoveId, MoveStep, NewStore, NodeId, NodeState, Pace,
    Rev, ShardMap, Slot, SlotCount, StoreEntry, StoreId, StoreLocation, UnsoundMap,
};

/// How far a recovered map's version and epochs are above all that are known. The lost nodes may have gone further than
/// anybody has seen, but not that far.
const MARGIN: u64 = 1_000_000;
/// 2026-01-01, in Unix time.
const TOKEN_CLOCK_START_S: u64 = 1_767_225_600;

/// The part of the map that the stores' data does not imply. Every store keeps it as JSON. It has no secret, and no hash of one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopologyCopy {
    format: u32,
    pub cluster: ClusterId,
    /// The version of the map that this copy was made from.
    pub version: MapVersion,
    pub slots: SlotCount,
    pub stores: Vec<NewStore>,
    pub locations: BTreeMap<StoreId, StoreLocation>,
    /// The nodes' addresses.
    pub nodes: BTreeMap<NodeId, String>,
    /// The join tokens that are not revoked.
    pub tokens: BTreeSet<JoinTokenId>,
    pub auto_rebalance: Option<Pace>,
}

impl TopologyCopy {
    const FORMAT: u32 = 1;

    pub fn of(map: &ShardMap) -> Self {
        let store =
            |(id, store): (StoreId, &StoreEntry)| NewStore { id, name: store.name.clone(), weight: store.weight };
        Self {
            format: Self::FORMAT,
            cluster: map.cluster,
            version: map.version,
            slots: map.slot_count,
            stores: map.stores().map(store).collect(),
            locations: map.topology.locations.clone(),
            nodes: map.nodes().map(|(id, node)| (id, node.address.clone())).collect(),
            tokens: map.topology.tokens.keys().copied().collect(),
            auto_rebalance: map.topology.auto_rebalance,
        }
    }

    /// Whether this release understands it.
    pub const fn is_readable(&self) -> bool {
        self.format == Self::FORMAT
    }

    /// Whether both describe the same topology, whatever their versions.
    pub fn has_content_of(&self, other: &Self) -> bool {
        *self == Self { version: self.version, ..other.clone() }
    }

    /// The newest copy. Cluster ids are compared first, because a cluster that adopts stores takes the next id and
    /// restarts its versions at 1.
    pub fn newest<'a>(copies: impl IntoIterator<Item = &'a Self>) -> Option<&'a Self> {
        copies.into_iter().max_by_key(|copy| (copy.cluster.to_bytes(), copy.version))
    }
}

/// The `last_token` of a history that replaces a lost one. It is above every number that the lost history has given out, so
/// tokens that are not carried over count as revoked.
pub fn last_token_after_loss(known: JoinTokenId, unix_s: u64) -> JoinTokenId {
    known.max(JoinTokenId::new(u32::try_from(unix_s.saturating_sub(TOKEN_CLOCK_START_S)).unwrap_or(0)))
}

/// A store's record of a slot's last owner there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fence {
    pub slot: Slot,
    pub store: StoreId,
    pub epoch: Epoch,
    /// `false` once the slot has left the store, and before it has arrived.
    pub has_owner: bool,
}

/// What the stores show of the changes that the lost nodes have made.
#[derive(Debug, Clone, Default)]
pub struct StoresEvidence {
    pub fences: Vec<Fence>,
    pub copy: Option<TopologyCopy>,
    pub level: Level,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecoveryRefused {
    #[error("the remaining nodes have missed a move of slot {0}")]
    MissedMove(Slot),
    #[error("the remaining nodes have missed a change of the stores")]
    MissedStores,
    #[error("expected some of the cluster's nodes to remain")]
    NoSurvivor,
    #[error(transparent)]
    Unsound(#[from] UnsoundMap),
}

impl ShardMap {
    /// The map with which `survivors` continue alone. All other nodes count as removed, and moves that have not flipped are
    /// aborted. `revs_from` and `unix_s` come from the clock.
    pub fn after_lost_majority(
        &self,
        survivors: &BTreeSet<NodeId>,
        evidence: &StoresEvidence,
        revs_from: Rev,
        unix_s: u64,
    ) -> Result<Self, RecoveryRefused> {
        if survivors.is_empty() || survivors.iter().any(|node| self.node(*node).is_none()) {
            return Err(RecoveryRefused::NoSurvivor);
        }
        let newer = evidence.copy.as_ref().filter(|copy| copy.cluster == self.cluster && copy.version > self.version);
        self.refuse_missed_changes(&evidence.fences, newer)?;

        let mut next = self.clone();
        let version = newer.map_or(self.version, |copy| copy.version);
        next.version = MapVersion::new(version.get().saturating_add(MARGIN));
        (next.level, next.revs_from) = (self.level.max(evidence.level), self.revs_from.max(revs_from));
        let unflipped: Vec<MoveId> = self.moves().filter(|(_, it)| !it.step.is_last()).map(|(id, _)| id).collect();
        for id in unflipped {
            let aborted = next.take_move_to(id, MoveStep::Aborted(AbortReason::Operator));
            aborted.expect("a move can be aborted until it has flipped");
        }
        next.keep_only(survivors, newer.into_iter().flat_map(|copy| copy.nodes.keys().copied()));
        let mut highest: Vec<Epoch> = next.slots.iter().map(|entry| entry.epoch).collect();
        for fence in &evidence.fences {
            if let Some(epoch) = highest.get_mut(fence.slot.index()) {
                *epoch = fence.epoch.max(*epoch);
            }
        }
        for (entry, epoch) in next.slots.iter_mut().zip(highest) {
            entry.epoch = Epoch::new(epoch.get().saturating_add(MARGIN));
        }
        let topology = &mut next.topology;
        topology.tokens.retain(|id, _| newer.is_none_or(|copy| copy.tokens.contains(id)));
        topology.last_token = last_token_after_loss(topology.last_token, unix_s);
        next.check()?;
        Ok(next)
    }

    fn refuse_missed_changes(&self, fences: &[Fence], newer: Option<&TopologyCopy>) -> Result<(), RecoveryRefused> {
        let has_other_stores = |copy: &TopologyCopy| {
            !copy.stores.iter().map(|store| &store.id).eq(self.stores.keys())
                || copy.locations != self.topology.locations
        };
        if newer.is_some_and(has_other_stores) {
            return Err(RecoveryRefused::MissedStores);
        }
        let contradicts = |fence: &&Fence| {
            self.get(fence.slot).is_some_and(|entry| match fence.store == entry.store {
                true => !fence.has_owner && fence.epoch >= entry.epoch,
                false => fence.has_owner && fence.epoch > entry.epoch,
            })
        };
        fences.iter().find(contradicts).map_or(Ok(()), |fence| Err(RecoveryRefused::MissedMove(fence.slot)))
    }

    /// Removes all other nodes, also `unknown` ones that this map does not have, and deals their slots out. The planner
    /// balances them later.
    fn keep_only(&mut self, survivors: &BTreeSet<NodeId>, unknown: impl Iterator<Item = NodeId>) {
        let lost: Vec<NodeId> =
            self.nodes.keys().copied().chain(unknown).filter(|it| !survivors.contains(it)).collect();
        for node in lost {
            self.nodes.remove(&node);
            self.retired_nodes.insert(node);
            self.topology.forget_node(node);
        }
        self.topology.leaving.clear();
        self.nodes.values_mut().for_each(|node| node.state = NodeState::Active);
        let orphans = self.slots.iter_mut().filter(|slot| slot.owner.is_none_or(|node| !survivors.contains(&node)));
        for (slot, node) in orphans.zip(survivors.iter().cycle()) {
            slot.owner = Some(*node);
        }
    }
}

#[cfg(test)]
mod tests;
