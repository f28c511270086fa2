//! openraft's type configuration for our log, state and nodes.

use std::sync::Arc;

use openraft::type_config::alias;
use serde::{Deserialize, Serialize};
use tertulia_shard_map::{Change, ChangeRefused, MapVersion, NodeId, ShardMap};

openraft::declare_raft_types!(
    /// Entries carry a [`Change`], the state is the map, a node is its cluster address.
    pub(super) Types:
        D = Change,
        R = EntryOutcome,
        NodeId = RaftNodeId,
        Node = openraft::BasicNode,
);

pub(super) type RaftNodeId = u64;
pub(super) type Entry = alias::EntryOf<Types>;
pub(super) type LogId = alias::LogIdOf<Types>;
pub(super) type Vote = alias::VoteOf<Types>;
pub(super) type Membership = alias::StoredMembershipOf<Types>;
pub(super) type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub(super) type Snapshot = alias::SnapshotOf<Types, State>;

/// The replicated state: no map until the change that makes the cluster is applied.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct State {
    pub(super) map: Option<Arc<ShardMap>>,
}

/// What applying one log entry led to. A refused change is an ordinary outcome, the same on every node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) enum EntryOutcome {
    Applied(MapVersion),
    Refused(ChangeRefused),
    /// The entry carried no change: a blank one, or a change of Raft's own membership.
    NoChange,
}

/// Converts openraft's id back. Each was made from a [`NodeId`], so the cast cannot truncate.
pub(super) fn node_id(id: RaftNodeId) -> NodeId {
    NodeId::new(id as u32)
}

/// The position `index`, as written by the leader `node` in `term`.
pub(super) fn log_id(term: u64, node: RaftNodeId, index: u64) -> LogId {
    LogId::new(alias::CommittedLeaderIdOf::<Types> { term, node_id: node }, index)
}
