//! Describes a change of the map and its reason in words.
//!
//! The text depends only on the change and the previous map, so all replicas agree. A [`Change::Reassign`] carries no
//! reason, so one is inferred: a node that loses all its slots at once without draining was considered dead or was
//! stopping. Any other reassignment is for balance.

use std::{
    collections::BTreeMap,
    fmt::{self, Write as _},
};

use crate::{Change, MapVersion, NodeId, NodeState, OwnerChange, ShardMap, StoreId, StoreState, TopologyChange};

/// The most owner-to-owner transfers, and reasons, that are listed. Further transfers are only counted.
const WAYS_MAX: usize = 6;

/// The description of a change. Each part is a sentence without its full stop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeDescription {
    pub what: String,
    /// The reason, if there is more to say.
    pub why: Option<String>,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(None).what)
    }
}

impl Change {
    /// Describes this change, given the map that it was applied to.
    pub fn describe(&self, before: Option<&ShardMap>) -> ChangeDescription {
        let what = match self {
            Self::Genesis { slots, stores, nodes, .. } => {
                let slots = count(slots.get().into(), "slot");
                let (stores, nodes) = (count(stores.len(), "store"), count(nodes.len(), "node"));
                format!("cluster created with {slots}, {stores} and {nodes}")
            }
            Self::NodeStarted { node, incarnation, .. } => format!("node-{node} has started (start {incarnation})"),
            Self::AddNode(new) => format!("node-{} was added", new.id),
            Self::RemoveNode { node } => format!("node-{node} was removed"),
            Self::AddStore(new) => format!("store {} ({}) was added", new.id, new.name),
            Self::RemoveStore { store } => format!("store {store} was removed"),
            Self::SetNodeWeight { node, weight } => format!("node-{node} has weight {weight}"),
            Self::SetNodeHome { node, store } => format!("node-{node} has home store {store}"),
            Self::SetNodeState { node, state: NodeState::Draining } => format!("node-{node} is draining"),
            Self::SetNodeState { node, state: NodeState::Active } => format!("node-{node} is active again"),
            Self::SetStoreWeight { store, weight } => format!("store {store} has weight {weight}"),
            Self::SetStoreState { store, state: StoreState::Draining } => format!("store {store} is draining"),
            Self::SetStoreState { store, state: StoreState::Active } => format!("store {store} is active again"),
            Self::Reassign { slots } => return reassigned(before, slots),
            Self::BeginMove(new) => {
                let (slots, source, target) = (count(new.slots.len(), "slot"), new.source, new.target);
                let id = before.map_or(MapVersion::ZERO, |map| map.version().next());
                format!("move {id} begins: {slots} from store {source} to store {target}")
            }
            Self::SealMove { id } => format!("move {id}: writes to its slots are paused"),
            Self::FlipMove { id } => {
                let place = before.and_then(|map| map.move_entry(*id)).map(|entry| entry.target);
                format!("move {id}: its slots are {}", in_store(place))
            }
            Self::AbortMove { id, .. } => {
                let place = before.and_then(|map| map.move_entry(*id)).map(|entry| entry.source);
                format!("move {id} is aborted: its slots stay {}", in_store(place))
            }
            Self::EndMove { id } => format!("move {id} has ended and was cleaned up"),
            Self::RaiseLevel { to } => format!("the cluster is at level {to}"),
            Self::GoBack { .. } => "all slots are reopened and clients must resync".to_owned(),
            Self::Topology(change) => return ChangeDescription { what: change.describe(before), why: None },
        };
        let why = match self {
            Self::AbortMove { reason, .. } => Some(reason.to_string()),
            Self::RaiseLevel { .. } => Some("all processes support it".to_owned()),
            Self::GoBack { .. } => Some("a store lost its most recent commits".to_owned()),
            Self::Genesis { .. }
            | Self::NodeStarted { .. }
            | Self::BeginMove(_)
            | Self::SealMove { .. }
            | Self::FlipMove { .. }
            | Self::EndMove { .. } => None,
            // Only an operator changes members and their weights.
            _ => Some("requested by an operator".to_owned()),
        };
        ChangeDescription { what, why }
    }
}

impl TopologyChange {
    /// A sentence without its full stop, given the map that the change was applied to.
    pub fn describe(&self, before: Option<&ShardMap>) -> String {
        match self {
            Self::JoinNode { address, .. } => {
                format!("node-{} joined from {address}", before.map(ShardMap::next_node_id).unwrap_or_default())
            }
            Self::SetZone { node, zone: Some(zone) } => format!("node-{node} is in zone {zone}"),
            Self::SetZone { node, zone: None } => format!("node-{node} is in no zone"),
            Self::NodeStopping { node } => format!("node-{node} is stopping"),
            Self::RetireNode { node } => format!("node-{node} is leaving"),
            Self::AddStore { store, .. } => format!("store {} ({}) was added", store.id, store.name),
            Self::SetStoreLocation { store, .. } => format!("store {store} has new connection settings"),
            Self::AddToken(token) => format!("a join token for {}s was created", token.role),
            Self::ExpireToken { id } => format!("join token {id} admits no more processes"),
            Self::RevokeToken { id } => format!("join token {id} was revoked"),
            Self::BeginRebalance(_) => "rebalancing has begun".to_owned(),
            Self::EndRebalance(end) => format!("rebalancing {end}"),
            Self::SetAutoRebalance(pace) => {
                format!("automatic rebalancing is {}", if pace.is_some() { "on" } else { "off" })
            }
        }
    }
}

fn count(count: usize, thing: &str) -> String {
    if count == 1 { format!("1 {thing}") } else { format!("{count} {thing}s") }
}

fn in_store(store: Option<StoreId>) -> String {
    store.map_or_else(|| "in an unknown store".to_owned(), |store| format!("in store {store}"))
}

fn reassigned(before: Option<&ShardMap>, slots: &[OwnerChange]) -> ChangeDescription {
    let mut ways: BTreeMap<(Option<NodeId>, NodeId), usize> = BTreeMap::new();
    for change in slots {
        let from = before.and_then(|map| map.get(change.slot)?.owner);
        *ways.entry((from, change.to)).or_default() += 1;
    }
    let verb = if slots.len() == 1 { "changes owner" } else { "change owner" };
    let mut what = format!("{} {verb}: ", count(slots.len(), "slot"));
    for (place, ((from, to), slots)) in ways.iter().take(WAYS_MAX).enumerate() {
        let from = from.map_or_else(|| "nobody".to_owned(), |from| format!("node-{from}"));
        // Writing to a `String` cannot fail.
        let _ = write!(what, "{}{from} → node-{to} ({slots})", if place > 0 { ", " } else { "" });
    }
    if ways.len() > WAYS_MAX {
        let _ = write!(what, " and {} more transfers", ways.len() - WAYS_MAX);
    }

    let mut lost: BTreeMap<NodeId, usize> = BTreeMap::new();
    for ((from, _), slots) in ways {
        if let Some(from) = from {
            *lost.entry(from).or_default() += slots;
        }
    }
    let mut reasons: Vec<String> = Vec::new();
    for (from, slots) in lost {
        let Some(entry) = before.and_then(|map| map.node(from)) else { continue };
        if entry.state == NodeState::Draining {
            reasons.push(format!("node-{from} is draining"));
        } else if before.is_some_and(|map| map.owned_by(from).count() == slots) {
            reasons.push(format!("node-{from} was unresponsive or shutting down"));
        }
    }
    reasons.truncate(WAYS_MAX);
    let why = if reasons.is_empty() { "to balance slots across nodes".to_owned() } else { reasons.join(", ") };
    ChangeDescription { what, why: Some(why) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        AbortReason, MoveId, apply,
        fixtures::{after, all_started, begun, new_move, small_map},
    };

    fn described(map: &ShardMap, change: &Change) -> (String, Option<String>) {
        apply(Some(map), change).expect("it can be applied");
        let ChangeDescription { what, why } = change.describe(Some(map));
        (what, why)
    }

    /// Reassigns `count` slots from one node to another.
    fn hand_over(map: &ShardMap, from: u32, to: u32, count: usize) -> Change {
        let owned = map.owned_by(NodeId::new(from)).take(count);
        let slots = owned.map(|(slot, entry)| OwnerChange { slot, expected_epoch: entry.epoch, to: NodeId::new(to) });
        Change::Reassign { slots: slots.collect() }
    }

    #[test]
    fn a_hand_over_description_gives_failure_draining_or_balance_as_reason() {
        let map = all_started(&small_map());
        let owned = map.owned_by(NodeId::new(1)).count();
        let (what, why) = described(&map, &hand_over(&map, 1, 3, owned));
        assert_eq!(what, format!("{owned} slots change owner: node-1 → node-3 ({owned})"));
        assert_eq!(why.as_deref(), Some("node-1 was unresponsive or shutting down"));

        let (what, why) = described(&map, &hand_over(&map, 1, 3, 1));
        assert_eq!(what, "1 slot changes owner: node-1 → node-3 (1)");
        assert_eq!(why.as_deref(), Some("to balance slots across nodes"));

        let drain = Change::SetNodeState { node: NodeId::new(1), state: NodeState::Draining };
        assert_eq!(
            described(&map, &drain),
            ("node-1 is draining".to_owned(), Some("requested by an operator".to_owned()))
        );
        let draining = after(&map, &drain);
        assert_eq!(described(&draining, &hand_over(&draining, 1, 3, 1)).1.as_deref(), Some("node-1 is draining"));
    }

    #[test]
    fn descriptions_of_a_move_use_the_same_id_at_each_step() {
        let map = small_map();
        let slot = map.held_by(StoreId::new(1)).next().map(|(slot, _)| slot).expect("it holds some");
        let begin = new_move(&map, 1, 2, [slot]);
        let (moving, id) = begun(&map, begin.clone());
        assert_eq!(id, MoveId::new(2));
        let (what, _) = described(&map, &Change::BeginMove(begin));
        assert_eq!(what, "move 2 begins: 1 slot from store 1 to store 2");
        let abort = Change::AbortMove { id, reason: AbortReason::Stalled };
        let (what, why) = described(&moving, &abort);
        assert_eq!(what, "move 2 is aborted: its slots stay in store 1");
        assert_eq!(why.as_deref(), Some("it took too long"));
        let sealed = after(&moving, &Change::SealMove { id });
        assert_eq!(described(&sealed, &Change::FlipMove { id }).0, "move 2: its slots are in store 2");
    }

    #[test]
    fn a_description_of_many_nodes_is_short() {
        let map = small_map();
        let slots = map.slots().map(|(slot, entry)| OwnerChange {
            slot,
            expected_epoch: entry.epoch,
            to: NodeId::new(100 + u32::from(slot.get())),
        });
        let ChangeDescription { what, .. } = Change::Reassign { slots: slots.collect() }.describe(Some(&map));
        assert!(what.ends_with(" and 10 more transfers") && what.len() < 250, "{what}");
    }
}
