//! Continues Raft with the nodes that are left after a majority is lost for good.
//!
//! Each of them installs the same snapshot, as if a leader of a far later term had sent it. Its members are only these nodes,
//! so they elect a leader among themselves. Nothing restarts.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use openraft::BasicNode;
use tertulia_shard_map::MAX_VOTERS;
use tertulia_wire::cluster::RecoveredState;

use super::{
    ProposeError, Raft,
    types::{Membership, RaftNodeId, Snapshot, SnapshotMeta, State, Vote, log_id},
};

/// Added to the term and index, so that they exceed any that a surviving node has reached since the recovery was
/// planned.
const MARGIN: u64 = 1_000_000;
/// No node has this id.
const NOBODY: RaftNodeId = 0;

impl Raft {
    /// Does nothing if this node has that state already, or a later one.
    pub async fn recover(&self, RecoveredState { map, term, index }: RecoveredState) -> Result<(), ProposeError> {
        let (term, index) = (term.saturating_add(MARGIN), index.saturating_add(MARGIN));
        let nodes: BTreeMap<RaftNodeId, BasicNode> =
            map.nodes().map(|(id, node)| (id.get().into(), BasicNode::new(&node.address))).collect();
        let voters: BTreeSet<RaftNodeId> = nodes.keys().copied().take(MAX_VOTERS).collect();
        let last_log_id = Some(log_id(term, NOBODY, index));
        let members = openraft::Membership::new(vec![voters], nodes).expect("each voter is one of the nodes");
        let last_membership = Membership::new(last_log_id, members);
        let meta = SnapshotMeta { last_log_id, last_membership };
        let snapshot = Snapshot { meta, snapshot: State { map: Some(Arc::new(map)) } };
        let installed = self.inner.raft.install_full_snapshot(Vote::new_committed(term, NOBODY), snapshot).await;
        installed.map(drop).map_err(|_| ProposeError::Stopped)
    }
}
