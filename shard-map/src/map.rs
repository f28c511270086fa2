//! The shard map: each slot's store, owner and epoch, and the moves in progress.
//!
//! A map changes only through [`apply`](crate::apply), which returns the next version. [`ShardMap::check`] states the
//! invariants. Decoding runs it too, so every map in memory is valid.
//!
//! Not here: load bounds, which are a goal of [`plan()`](crate::plan()) (an unbalanced map still routes), and
//! passwords, which each node has in its configuration or in a file.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
};

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser::SerializeStruct};

use crate::{
    ClusterId, ConversationId, Epoch, Incarnation, Level, MapVersion, MoveEntry, MoveId, NodeId, Rev, Slot, SlotCount,
    StoreId, Topology, UserId, Weight,
    moves::{MAX_MOVES, MAX_SLOTS_PER_MOVE},
};

/// The maximum number of stores in a cluster.
pub const MAX_STORES: usize = 256;
/// The maximum number of nodes in a cluster.
pub const MAX_NODES: usize = 256;
/// How many ids of removed stores, and of removed nodes, a map remembers to prevent their reuse.
pub const MAX_RETIRED_IDS: usize = 4_096;
/// Longest name of a store.
pub const MAX_NAME_BYTES: usize = 64;
/// Longest address of a node: a DNS name of 253 bytes, a colon and a port.
pub const MAX_ADDRESS_BYTES: usize = 259;
/// Counters are kept in signed 64-bit columns of the stores.
pub(crate) const MAX_COUNTER: u64 = i64::MAX as u64;

/// Whether a node takes part in placement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum NodeState {
    /// May own slots.
    Active,
    /// Keeps its slots until the planner has reassigned them, and gets no new ones.
    Draining,
}

/// Whether a store takes part in placement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum StoreState {
    /// May hold slots.
    Active,
    /// Keeps its slots until they have moved, and gets no new ones.
    Draining,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreEntry {
    /// A unique name for people: 1 to 64 bytes of `[a-z0-9_-]`.
    pub name: String,
    pub weight: Weight,
    pub state: StoreState,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeEntry {
    /// `host:port` of the node's cluster endpoint (QUIC).
    pub address: String,
    /// The node's newest start; 0 until it has started for the first time.
    pub incarnation: Incarnation,
    pub weight: Weight,
    /// The store whose slots this node owns by preference.
    pub home_store: StoreId,
    pub state: NodeState,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlotEntry {
    pub store: StoreId,
    pub owner: Option<NodeId>,
    /// Grows by one at each change of owner, store or seal, and never goes down; 0 only while the slot has never had an
    /// owner.
    pub epoch: Epoch,
    /// The move that has sealed the slot. Nobody writes the slot until that move flips or aborts. The owner still takes
    /// the slot at this epoch, to serve reads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed_by: Option<MoveId>,
}

/// Who may write a slot, and with which fence. Even the owner cannot write a sealed slot: see [`SlotEntry::sealed_by`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Owner {
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub epoch: Epoch,
    pub store: StoreId,
}

/// One version of the shard map. It is always valid: see [`ShardMap::check`].
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(remote = "Self")]
pub struct ShardMap {
    pub(crate) cluster: ClusterId,
    pub(crate) version: MapVersion,
    pub(crate) slot_count: SlotCount,
    pub(crate) stores: BTreeMap<StoreId, StoreEntry>,
    pub(crate) nodes: BTreeMap<NodeId, NodeEntry>,
    pub(crate) slots: Vec<SlotEntry>,
    pub(crate) retired_stores: BTreeSet<StoreId>,
    pub(crate) retired_nodes: BTreeSet<NodeId>,
    #[serde(default)]
    pub(crate) moves: BTreeMap<MoveId, MoveEntry>,
    #[serde(default)]
    pub(crate) level: Level,
    #[serde(default)]
    pub(crate) revs_from: Rev,
    #[serde(default)]
    pub(crate) topology: Topology,
}

/// Fields added after the first release come last and are omitted while empty, so the bytes then match the first
/// release's. In a positional format, every field before a present one must be present too.
impl Serialize for ShardMap {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let has_topology = self.topology != Topology::default();
        let has_revs = has_topology || self.revs_from > Rev::ZERO;
        let has_level = has_revs || self.level > Level::ZERO;
        let has_moves = has_level || !self.moves.is_empty();
        let later = [has_moves, has_level, has_revs, has_topology].into_iter().map(usize::from).sum::<usize>();
        let mut map = serializer.serialize_struct("ShardMap", 8 + later)?;
        map.serialize_field("cluster", &self.cluster)?;
        map.serialize_field("version", &self.version)?;
        map.serialize_field("slot_count", &self.slot_count)?;
        map.serialize_field("stores", &self.stores)?;
        map.serialize_field("nodes", &self.nodes)?;
        map.serialize_field("slots", &self.slots)?;
        map.serialize_field("retired_stores", &self.retired_stores)?;
        map.serialize_field("retired_nodes", &self.retired_nodes)?;
        if has_moves {
            map.serialize_field("moves", &self.moves)?;
        }
        if has_level {
            map.serialize_field("level", &self.level)?;
        }
        if has_revs {
            map.serialize_field("revs_from", &self.revs_from)?;
        }
        if has_topology {
            map.serialize_field("topology", &self.topology)?;
        }
        map.end()
    }
}

impl<'de> Deserialize<'de> for ShardMap {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // This calls the derived inherent function, which does not validate.
        let map = Self::deserialize(deserializer)?;
        map.check().map_err(de::Error::custom)?;
        Ok(map)
    }
}

/// A violated invariant of the map.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UnsoundMap {
    #[error("the map's version is {0}: expected 1 or more")]
    Version(MapVersion),
    #[error("the map lists {len} slots: expected {count}", count = .slot_count.get())]
    SlotsListed { len: usize, slot_count: SlotCount },
    #[error("{0} stores: expected 1 to {MAX_STORES}")]
    Stores(usize),
    #[error("{0} nodes: expected 1 to {MAX_NODES}")]
    Nodes(usize),
    #[error("more than {MAX_RETIRED_IDS} retired ids")]
    Retired,
    #[error("the name of store {0} is not allowed")]
    StoreName(StoreId),
    #[error("stores {0} and {1} have the same name")]
    StoreNameTwice(StoreId, StoreId),
    #[error("store {0} is both present and retired")]
    StoreRetired(StoreId),
    #[error("the address of node {0} is not host:port")]
    NodeAddress(NodeId),
    #[error("node {0} is both present and retired")]
    NodeRetired(NodeId),
    #[error("the incarnation of node {0} is out of range")]
    NodeIncarnation(NodeId),
    #[error("node {node} has home store {store}, which does not exist")]
    HomeStore { node: NodeId, store: StoreId },
    #[error("slot {slot} is in store {store}, which does not exist")]
    SlotStore { slot: Slot, store: StoreId },
    #[error("slot {slot} is owned by node {node}, which does not exist")]
    SlotOwner { slot: Slot, node: NodeId },
    #[error("slot {slot} has epoch {epoch}: expected 1 or more for a slot with an owner")]
    SlotEpoch { slot: Slot, epoch: Epoch },
    #[error("the seal of slot {0} does not match the state of its move")]
    SlotSeal(Slot),
    #[error("slot {slot} is in moves {first} and {second}")]
    SlotInMoves { slot: Slot, first: MoveId, second: MoveId },
    #[error("{0} moves: expected at most {MAX_MOVES}")]
    Moves(usize),
    #[error("invalid move id {0}: expected a map version no higher than the current one")]
    MoveId(MoveId),
    #[error("move {0} has the same source and target")]
    MoveToItself(MoveId),
    #[error("move {id} refers to store {store}, which does not exist")]
    MoveStore { id: MoveId, store: StoreId },
    #[error("move {id} has {slots} slots: expected 1 to {MAX_SLOTS_PER_MOVE}")]
    MoveSlots { id: MoveId, slots: usize },
    #[error("move {id} includes slot {slot}, which is not in the expected store")]
    MoveSlot { id: MoveId, slot: Slot },
    #[error("the topology names a node or store that does not exist, or exceeds a limit")]
    Topology,
}

impl ShardMap {
    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    pub fn version(&self) -> MapVersion {
        self.version
    }

    /// The feature level that all processes support. Anything that an older release cannot read belongs to a higher
    /// level, and is neither written nor sent until the cluster reaches it.
    pub fn level(&self) -> Level {
        self.level
    }

    /// The offset that [`Self::client_rev`] adds.
    pub fn revs_from(&self) -> Rev {
        self.revs_from
    }

    /// Converts a mailbox's rev to the one that clients see. A restored store reuses revs that clients already know
    /// with other contents. Adding an offset above all of those keeps each rev unambiguous.
    pub fn client_rev(&self, rev: Rev) -> Rev {
        Rev::new(self.revs_from.get().saturating_add(rev.get()))
    }

    /// Converts a client's rev back to the mailbox's. Returns `None` if it predates a restore, in which case the
    /// client's state cannot be trusted.
    pub fn own_rev(&self, sent: Rev) -> Option<Rev> {
        sent.get().checked_sub(self.revs_from.get()).map(Rev::new)
    }

    pub fn slot_count(&self) -> SlotCount {
        self.slot_count
    }

    /// Returns a slot's entry.
    ///
    /// # Panics
    /// If the cluster has no such slot. Use [`Self::get`] for a slot that came over the wire.
    pub fn slot(&self, slot: Slot) -> &SlotEntry {
        &self.slots[slot.index()]
    }

    /// Returns a slot's entry, or `None` if the cluster has no such slot.
    pub fn get(&self, slot: Slot) -> Option<&SlotEntry> {
        self.slots.get(slot.index())
    }

    pub fn slots(&self) -> impl ExactSizeIterator<Item = (Slot, &SlotEntry)> + DoubleEndedIterator {
        self.slot_count.slots().zip(&self.slots)
    }

    /// Returns a slot's owner, or `None` if it has none or the cluster has no such slot.
    pub fn owner(&self, slot: Slot) -> Option<Owner> {
        let entry = self.get(slot)?;
        let node = entry.owner?;
        let incarnation = self.node(node)?.incarnation;
        Some(Owner { node, incarnation, epoch: entry.epoch, store: entry.store })
    }

    pub fn owned_by(&self, node: NodeId) -> impl Iterator<Item = (Slot, &SlotEntry)> {
        self.slots().filter(move |(_, entry)| entry.owner == Some(node))
    }

    pub fn held_by(&self, store: StoreId) -> impl Iterator<Item = (Slot, &SlotEntry)> {
        self.slots().filter(move |(_, entry)| entry.store == store)
    }

    pub fn node(&self, node: NodeId) -> Option<&NodeEntry> {
        self.nodes.get(&node)
    }

    /// The nodes, in id order.
    pub fn nodes(&self) -> impl ExactSizeIterator<Item = (NodeId, &NodeEntry)> + DoubleEndedIterator {
        self.nodes.iter().map(|(&id, entry)| (id, entry))
    }

    pub fn store(&self, store: StoreId) -> Option<&StoreEntry> {
        self.stores.get(&store)
    }

    /// The stores, in id order.
    pub fn stores(&self) -> impl ExactSizeIterator<Item = (StoreId, &StoreEntry)> + DoubleEndedIterator {
        self.stores.iter().map(|(&id, entry)| (id, entry))
    }

    pub fn slot_of_user(&self, user: UserId) -> Slot {
        self.slot_count.of_user(user)
    }

    pub fn slot_of_conversation(&self, conversation: ConversationId) -> Slot {
        self.slot_count.of_conversation(conversation)
    }

    /// Checks every invariant of the map.
    pub fn check(&self) -> Result<(), UnsoundMap> {
        if !in_counter_range(self.version.get(), 1) {
            return Err(UnsoundMap::Version(self.version));
        }
        if self.slots.len() != usize::from(self.slot_count.get()) {
            return Err(UnsoundMap::SlotsListed { len: self.slots.len(), slot_count: self.slot_count });
        }
        self.check_stores()?;
        self.check_nodes()?;
        self.slots().try_for_each(|(slot, entry)| self.check_slot(slot, entry))?;
        if !self.is_topology_sound() {
            return Err(UnsoundMap::Topology);
        }
        self.check_moves()
    }

    fn check_stores(&self) -> Result<(), UnsoundMap> {
        const COUNT: RangeInclusive<usize> = 1..=MAX_STORES;
        if !COUNT.contains(&self.stores.len()) {
            return Err(UnsoundMap::Stores(self.stores.len()));
        }
        if self.retired_stores.len() > MAX_RETIRED_IDS {
            return Err(UnsoundMap::Retired);
        }
        let mut by_name = BTreeMap::new();
        for (id, entry) in self.stores() {
            if !is_store_name(&entry.name) {
                return Err(UnsoundMap::StoreName(id));
            }
            if let Some(other) = by_name.insert(&entry.name, id) {
                return Err(UnsoundMap::StoreNameTwice(other, id));
            }
            if self.retired_stores.contains(&id) {
                return Err(UnsoundMap::StoreRetired(id));
            }
        }
        Ok(())
    }

    fn check_nodes(&self) -> Result<(), UnsoundMap> {
        const COUNT: RangeInclusive<usize> = 1..=MAX_NODES;
        if !COUNT.contains(&self.nodes.len()) {
            return Err(UnsoundMap::Nodes(self.nodes.len()));
        }
        if self.retired_nodes.len() > MAX_RETIRED_IDS {
            return Err(UnsoundMap::Retired);
        }
        for (id, entry) in self.nodes() {
            if !is_address(&entry.address) {
                return Err(UnsoundMap::NodeAddress(id));
            }
            if self.retired_nodes.contains(&id) {
                return Err(UnsoundMap::NodeRetired(id));
            }
            if !in_counter_range(entry.incarnation.get(), 0) {
                return Err(UnsoundMap::NodeIncarnation(id));
            }
            if !self.stores.contains_key(&entry.home_store) {
                return Err(UnsoundMap::HomeStore { node: id, store: entry.home_store });
            }
        }
        Ok(())
    }

    fn check_slot(&self, slot: Slot, entry: &SlotEntry) -> Result<(), UnsoundMap> {
        if !self.stores.contains_key(&entry.store) {
            return Err(UnsoundMap::SlotStore { slot, store: entry.store });
        }
        if let Some(node) = entry.owner.filter(|node| !self.nodes.contains_key(node)) {
            return Err(UnsoundMap::SlotOwner { slot, node });
        }
        let least = u64::from(entry.owner.is_some());
        if !in_counter_range(entry.epoch.get(), least) {
            return Err(UnsoundMap::SlotEpoch { slot, epoch: entry.epoch });
        }
        Ok(())
    }
}

fn in_counter_range(value: u64, least: u64) -> bool {
    (least..=MAX_COUNTER).contains(&value)
}

pub(crate) fn is_store_name(name: &str) -> bool {
    let allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_' || byte == b'-';
    (1..=MAX_NAME_BYTES).contains(&name.len()) && name.bytes().all(allowed)
}

/// Whether the text is `host:port`, with an IPv6 host in brackets and a port other than 0. The name is not resolved.
pub(crate) fn is_address(address: &str) -> bool {
    let Some((host, port)) = address.rsplit_once(':') else { return false };
    let host_is_sound = match host.strip_prefix('[') {
        Some(rest) => rest.strip_suffix(']').is_some_and(|inside| inside.parse::<std::net::Ipv6Addr>().is_ok()),
        None => {
            let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_');
            !host.is_empty() && host.bytes().all(allowed)
        }
    };
    let port_is_sound =
        port.bytes().all(|byte| byte.is_ascii_digit()) && port.parse::<u16>().is_ok_and(|port| port != 0);
    address.len() <= MAX_ADDRESS_BYTES && host_is_sound && port_is_sound
}

#[cfg(test)]
mod tests;
