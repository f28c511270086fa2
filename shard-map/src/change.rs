//! Changes of the shard map: the commands that Raft replicates, and the one function that carries them out.
//!
//! [`apply`] works on a copy, so a change is either applied whole or refused with a reason. It is pure, so all replicas
//! reach the same map or the same refusal. A change without effect is also refused ([`ChangeRefused::Unchanged`]), so
//! each version of the map differs from the previous one.
//!
//! Not here: the rules of moves between stores and of the topology, which have files of their own.

mod refused;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

pub use self::refused::ChangeRefused;
use crate::{
    AbortReason, ClusterId, Epoch, Incarnation, Level, MapVersion, MoveId, MoveStep, NewMove, NodeEntry, NodeId,
    NodeState, Rev, ShardMap, Slot, SlotCount, SlotEntry, StoreEntry, StoreId, StoreState, Topology, TopologyChange,
    Weight,
    map::{self, MAX_COUNTER, MAX_NODES, MAX_RETIRED_IDS, MAX_STORES},
    plan,
};

/// A store that joins the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewStore {
    pub id: StoreId,
    pub name: String,
    pub weight: Weight,
}

/// A node that joins the cluster. It counts as never started until its [`Change::NodeStarted`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewNode {
    pub id: NodeId,
    /// `host:port`
    pub address: String,
    pub home_store: StoreId,
    pub weight: Weight,
}

/// A slot's new owner, inside the same store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnerChange {
    pub slot: Slot,
    /// The slot's epoch as the proposer saw it. If it differs now, the proposer used an old map.
    pub expected_epoch: Epoch,
    pub to: NodeId,
}

/// One change of the shard map.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// The first change of a cluster. It gives every slot a store and an owner, at epoch 1.
    Genesis {
        cluster: ClusterId,
        slots: SlotCount,
        stores: Vec<NewStore>,
        nodes: Vec<NewNode>,
        /// Stored entries may lack it, and then begin at level 0.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        inherited: Option<Inherited>,
    },
    /// A node has started, with an incarnation above all its earlier ones. A restart is a change of owner, so the epoch
    /// of each of its slots grows by one.
    NodeStarted {
        node: NodeId,
        incarnation: Incarnation,
        address: String,
    },
    /// Adds a node without slots; the planner gives it its share. The id of a removed node cannot be reused.
    AddNode(NewNode),
    /// Removes a node that owns no slots.
    RemoveNode {
        node: NodeId,
    },
    /// Adds a store without slots.
    AddStore(NewStore),
    /// Removes a store that holds no slots, is no node's home and is not part of a move.
    RemoveStore {
        store: StoreId,
    },
    SetNodeWeight {
        node: NodeId,
        weight: Weight,
    },
    SetNodeHome {
        node: NodeId,
        store: StoreId,
    },
    SetNodeState {
        node: NodeId,
        state: NodeState,
    },
    SetStoreWeight {
        store: StoreId,
        weight: Weight,
    },
    SetStoreState {
        store: StoreId,
        state: StoreState,
    },
    /// Hands slots over, or takes them from a dead node, atomically.
    Reassign {
        slots: Vec<OwnerChange>,
    },
    /// Starts moving slots to another store. The move's id is the version of the resulting map.
    BeginMove(NewMove),
    /// From [`MoveStep::Copying`]: stops writes to the slots.
    SealMove {
        id: MoveId,
    },
    /// From [`MoveStep::Sealed`]: switches the slots to the target, keeping their owners.
    FlipMove {
        id: MoveId,
    },
    /// From [`MoveStep::Copying`] or [`MoveStep::Sealed`]: the slots stay in the source.
    AbortMove {
        id: MoveId,
        reason: AbortReason,
    },
    /// From [`MoveStep::Flipped`] or [`MoveStep::Aborted`], once the stores are cleaned up: removes the move from the
    /// map.
    EndMove {
        id: MoveId,
    },
    /// All processes support this level, so its features may be used from now on. The level never falls.
    RaiseLevel {
        to: Level,
    },
    /// A store lost its newest commits, for example because a lagging standby was promoted. Owners take their slots
    /// over again, and clients must sync from the start.
    GoBack {
        /// The value that the proposer saw, because several nodes may report the same loss.
        known: Rev,
        /// Higher than any rev ever sent to a client: see [`ShardMap::client_rev`].
        revs_from: Rev,
    },
    Topology(Box<TopologyChange>),
}

impl From<TopologyChange> for Change {
    fn from(change: TopologyChange) -> Self {
        Self::Topology(Box::new(change))
    }
}

/// What a cluster begins with beside its members: its level, the state of adopted stores, and a topology.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inherited {
    pub slots: Vec<HeldSlot>,
    /// Higher than any rev ever sent to a client: see [`ShardMap::client_rev`].
    pub revs_from: Rev,
    /// The level at which the cluster starts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<Level>,
    /// Only with `level`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topology: Option<Box<Topology>>,
}

/// A slot that a store holds, and the last epoch at which it had an owner there.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldSlot {
    pub slot: Slot,
    pub store: StoreId,
    pub epoch: Epoch,
}

/// Returns the map after the change. Pass `None` for a cluster that is not initialised yet.
pub fn apply(map: Option<&ShardMap>, change: &Change) -> Result<ShardMap, ChangeRefused> {
    let Some(map) = map else {
        return match change {
            Change::Genesis { cluster, slots, stores, nodes, inherited } => {
                genesis(*cluster, *slots, stores, nodes, inherited.as_ref())
            }
            _ => Err(ChangeRefused::NotInitialised),
        };
    };
    let mut next = map.clone();
    next.version = map.version.next();
    match change {
        Change::Genesis { .. } => return Err(ChangeRefused::AlreadyInitialised(map.cluster)),
        Change::NodeStarted { node, incarnation, address } => next.node_started(*node, *incarnation, address)?,
        Change::AddNode(node) => next.add_node(node)?,
        Change::RemoveNode { node } => next.remove_node(*node)?,
        Change::AddStore(store) => next.add_store(store)?,
        Change::RemoveStore { store } => next.remove_store(*store)?,
        Change::SetNodeWeight { node, weight } => set(&mut next.known_node(*node)?.weight, *weight)?,
        Change::SetNodeHome { node, store } => {
            next.known_store(*store)?;
            set(&mut next.known_node(*node)?.home_store, *store)?;
        }
        Change::SetNodeState { node, state } => {
            set(&mut next.known_node(*node)?.state, *state)?;
            next.topology.leaving.remove(node);
        }
        Change::SetStoreWeight { store, weight } => set(&mut next.known_store(*store)?.weight, *weight)?,
        Change::SetStoreState { store, state } => set(&mut next.known_store(*store)?.state, *state)?,
        Change::Reassign { slots } => next.reassign(slots)?,
        Change::BeginMove(new) => next.begin_move(new)?,
        Change::SealMove { id } => next.take_move_to(*id, MoveStep::Sealed)?,
        Change::FlipMove { id } => next.take_move_to(*id, MoveStep::Flipped)?,
        Change::AbortMove { id, reason } => next.take_move_to(*id, MoveStep::Aborted(*reason))?,
        Change::EndMove { id } => next.end_move(*id)?,
        Change::RaiseLevel { to } if *to > map.level => next.level = *to,
        Change::RaiseLevel { .. } => return Err(ChangeRefused::Unchanged),
        Change::GoBack { known, revs_from } if *known == map.revs_from && revs_from > known => {
            next.revs_from = *revs_from;
            next.slots.iter_mut().filter(|slot| slot.owner.is_some()).for_each(|slot| slot.epoch = slot.epoch.next());
        }
        Change::GoBack { .. } => return Err(ChangeRefused::Unchanged),
        Change::Topology(change) => next.change_topology(change)?,
    }
    if matches!(change, Change::AddStore(_) | Change::SetStoreWeight { .. } | Change::SetStoreState { .. }) {
        next.stores_changed();
    }
    Ok(next)
}

fn genesis(
    cluster: ClusterId,
    slot_count: SlotCount,
    stores: &[NewStore],
    nodes: &[NewNode],
    inherited: Option<&Inherited>,
) -> Result<ShardMap, ChangeRefused> {
    let mut map = ShardMap {
        cluster,
        version: MapVersion::ZERO.next(),
        slot_count,
        stores: BTreeMap::new(),
        nodes: BTreeMap::new(),
        slots: Vec::new(),
        retired_stores: BTreeSet::new(),
        retired_nodes: BTreeSet::new(),
        moves: BTreeMap::new(),
        level: inherited.and_then(|inherited| inherited.level).unwrap_or(Level::ZERO),
        revs_from: inherited.map_or(Rev::ZERO, |inherited| inherited.revs_from),
        topology: inherited.and_then(|inherited| inherited.topology.as_deref().cloned()).unwrap_or_default(),
    };
    stores.iter().try_for_each(|store| map.add_store(store))?;
    nodes.iter().try_for_each(|node| map.add_node(node))?;
    if map.stores.is_empty() {
        return Err(ChangeRefused::NoStores);
    }
    if map.nodes.is_empty() {
        return Err(ChangeRefused::NoNodes);
    }
    if !map.is_topology_sound() {
        return Err(ChangeRefused::BadTopology);
    }
    let first = Epoch::ZERO.next();
    let placed = plan::place_all(slot_count, &map.stores, &map.nodes);
    let entry = |at: plan::Placed| SlotEntry { store: at.store, owner: Some(at.owner), epoch: first, sealed_by: None };
    map.slots = placed.into_iter().map(entry).collect();
    for HeldSlot { slot, store, epoch } in inherited.map_or(&[][..], |inherited| &inherited.slots) {
        map.known_store(*store)?;
        let entry = map.slots.get_mut(usize::from(slot.get())).ok_or(ChangeRefused::UnknownSlot(*slot))?;
        if entry.epoch != first {
            return Err(ChangeRefused::SlotTwice(*slot));
        }
        (entry.store, entry.epoch) = (*store, epoch.next());
    }
    Ok(map)
}

/// The rules, one function per change. Each works on a copy that `apply` discards on an error.
impl ShardMap {
    pub(crate) fn known_node(&mut self, node: NodeId) -> Result<&mut NodeEntry, ChangeRefused> {
        self.nodes.get_mut(&node).ok_or(ChangeRefused::UnknownNode(node))
    }

    pub(crate) fn known_store(&mut self, store: StoreId) -> Result<&mut StoreEntry, ChangeRefused> {
        self.stores.get_mut(&store).ok_or(ChangeRefused::UnknownStore(store))
    }

    fn node_started(&mut self, node: NodeId, incarnation: Incarnation, address: &str) -> Result<(), ChangeRefused> {
        let entry = self.known_node(node)?;
        if incarnation <= entry.incarnation {
            return Err(ChangeRefused::StaleIncarnation { node, known: entry.incarnation });
        }
        if incarnation.get() > MAX_COUNTER {
            return Err(ChangeRefused::IncarnationOutOfRange(incarnation));
        }
        // An address that another node has is not refused: a dead node's may have been given to this one, and which
        // node answers there is proven by its certificate.
        if !map::is_address(address) {
            return Err(ChangeRefused::BadAddress(node));
        }
        entry.incarnation = incarnation;
        address.clone_into(&mut entry.address);
        for slot in self.slots.iter_mut().filter(|slot| slot.owner == Some(node)) {
            slot.epoch = slot.epoch.next();
        }
        Ok(())
    }

    pub(crate) fn add_node(&mut self, new: &NewNode) -> Result<(), ChangeRefused> {
        let id = new.id;
        if self.nodes.contains_key(&id) {
            return Err(ChangeRefused::NodeExists(id));
        }
        if self.retired_nodes.contains(&id) {
            return Err(ChangeRefused::NodeRetired(id));
        }
        if self.nodes.len() >= MAX_NODES {
            return Err(ChangeRefused::TooManyNodes);
        }
        if !map::is_address(&new.address) {
            return Err(ChangeRefused::BadAddress(id));
        }
        if let Some((other, _)) =
            self.nodes().find(|(other, entry)| entry.address == new.address && !self.topology.leaving.contains(other))
        {
            return Err(ChangeRefused::AddressTaken(other));
        }
        self.known_store(new.home_store)?;
        let entry = NodeEntry {
            address: new.address.clone(),
            incarnation: Incarnation::ZERO,
            weight: new.weight,
            home_store: new.home_store,
            state: NodeState::Active,
        };
        self.nodes.insert(id, entry);
        Ok(())
    }

    fn remove_node(&mut self, node: NodeId) -> Result<(), ChangeRefused> {
        self.known_node(node)?;
        let slots = self.owned_by(node).count() as u32;
        if slots > 0 {
            return Err(ChangeRefused::NodeOwnsSlots { node, slots });
        }
        if self.nodes.len() == 1 {
            return Err(ChangeRefused::LastNode(node));
        }
        if self.retired_nodes.len() >= MAX_RETIRED_IDS {
            return Err(ChangeRefused::TooManyRetired);
        }
        self.nodes.remove(&node);
        self.retired_nodes.insert(node);
        self.topology.forget_node(node);
        Ok(())
    }

    pub(crate) fn add_store(&mut self, new: &NewStore) -> Result<(), ChangeRefused> {
        let id = new.id;
        if self.stores.contains_key(&id) {
            return Err(ChangeRefused::StoreExists(id));
        }
        if self.retired_stores.contains(&id) {
            return Err(ChangeRefused::StoreRetired(id));
        }
        if self.stores.len() >= MAX_STORES {
            return Err(ChangeRefused::TooManyStores);
        }
        if !map::is_store_name(&new.name) {
            return Err(ChangeRefused::BadStoreName(id));
        }
        if let Some((other, _)) = self.stores().find(|(_, entry)| entry.name == new.name) {
            return Err(ChangeRefused::StoreNameTaken(other));
        }
        let entry = StoreEntry { name: new.name.clone(), weight: new.weight, state: StoreState::Active };
        self.stores.insert(id, entry);
        Ok(())
    }

    fn remove_store(&mut self, store: StoreId) -> Result<(), ChangeRefused> {
        self.known_store(store)?;
        let slots = self.held_by(store).count() as u32;
        if slots > 0 {
            return Err(ChangeRefused::StoreHoldsSlots { store, slots });
        }
        if let Some((node, _)) = self.nodes().find(|(_, entry)| entry.home_store == store) {
            return Err(ChangeRefused::StoreIsHome { store, node });
        }
        self.no_move_involves(store)?;
        if self.retired_stores.len() >= MAX_RETIRED_IDS {
            return Err(ChangeRefused::TooManyRetired);
        }
        self.stores.remove(&store);
        self.retired_stores.insert(store);
        self.topology.locations.remove(&store);
        Ok(())
    }

    fn reassign(&mut self, changes: &[OwnerChange]) -> Result<(), ChangeRefused> {
        if changes.is_empty() {
            return Err(ChangeRefused::Unchanged);
        }
        let mut seen = BTreeSet::new();
        for &OwnerChange { slot, expected_epoch, to } in changes {
            if self.known_node(to)?.state == NodeState::Draining {
                return Err(ChangeRefused::NodeDraining(to));
            }
            let entry = self.slots.get_mut(slot.index()).ok_or(ChangeRefused::UnknownSlot(slot))?;
            if !seen.insert(slot) {
                return Err(ChangeRefused::SlotTwice(slot));
            }
            if entry.epoch != expected_epoch {
                return Err(ChangeRefused::EpochMismatch { slot, current: entry.epoch });
            }
            if entry.owner == Some(to) {
                return Err(ChangeRefused::AlreadyOwner { slot, node: to });
            }
            entry.owner = Some(to);
            entry.epoch = entry.epoch.next();
        }
        Ok(())
    }
}

pub(crate) fn set<T: PartialEq>(field: &mut T, value: T) -> Result<(), ChangeRefused> {
    if *field == value {
        return Err(ChangeRefused::Unchanged);
    }
    *field = value;
    Ok(())
}

#[cfg(test)]
mod sequence_tests;
#[cfg(test)]
mod tests;
