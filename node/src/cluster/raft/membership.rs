//! Raft membership: the changes that an operator asks for, and those of the leader's own [upkeep](crate::cluster::upkeep).

use std::{collections::BTreeSet, time::Duration};

use openraft::{BasicNode, ChangeMembers, rt::WatchReceiver};
use tertulia_shard_map::{MAX_VOTERS, NodeId, RaftMembers};
use tertulia_wire::cluster::MembershipChange;
use tokio::sync::MutexGuard;

use super::{
    ProposeError, Raft,
    types::{LogId, RaftNodeId, node_id},
};

/// How long a new member may take to receive the log or a snapshot.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(30);
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);
/// A member that lags by at most this many entries counts as caught up.
const BEHIND_MAX: u64 = 16;

/// Whether removed voters stay as learners or leave the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Former {
    Learn,
    Leave,
}

fn ids<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> BTreeSet<RaftNodeId> {
    nodes.into_iter().map(|node| node.get().into()).collect()
}

impl Raft {
    /// Applies a membership change. Works only on the leader, and is idempotent.
    pub async fn change_membership(&self, change: MembershipChange) -> Result<(), ProposeError> {
        let _turn = self.turn_to_change_members().await;
        match change {
            MembershipChange::Add { node, address } => {
                // Add the node as a learner first. A voter without the log would raise the quorum without helping to
                // reach it.
                let learn = || self.inner.raft.add_learner(node.get().into(), BasicNode::new(&address), true);
                self.write(CATCH_UP_TIMEOUT, learn).await?;
                let voters = self.members().map_or(0, |(members, _)| members.voters.len());
                if voters >= MAX_VOTERS {
                    return Ok(());
                }
                self.change_members(ChangeMembers::AddVoterIds(ids([&node])), Former::Leave).await
            }
            MembershipChange::Remove { node } => {
                self.change_members(ChangeMembers::RemoveVoters(ids([&node])), Former::Leave).await?;
                // Also remove the node if it was only a learner.
                self.remove_learner(node).await
            }
            MembershipChange::Snapshot => self.inner.raft.trigger().snapshot().await.map_err(|_| ProposeError::Stopped),
        }
    }

    /// Raft takes one change of members at a time.
    pub async fn turn_to_change_members(&self) -> MutexGuard<'_, ()> {
        self.inner.changing_members.lock().await
    }

    /// The members, with `lost` left empty, and whether a change of voters is in progress. `None` unless this node
    /// leads.
    pub fn members(&self) -> Option<(RaftMembers, bool)> {
        let metrics = self.inner.raft.metrics().borrow_watched().clone();
        let (membership, last) = (metrics.membership_config.membership(), metrics.last_log_index?);
        let has_log = |matched: &Option<LogId>| matched.is_some_and(|it| it.index + BEHIND_MAX >= last);
        let members = RaftMembers {
            leader: node_id(metrics.id),
            voters: membership.voter_ids().map(node_id).collect(),
            learners: membership.non_write_voter_ids().map(node_id).collect(),
            ready: metrics
                .replication
                .as_ref()?
                .iter()
                .filter(|(_, it)| has_log(it))
                .map(|(id, _)| node_id(*id))
                .collect(),
            lost: BTreeSet::new(),
        };
        Some((members, membership.get_joint_config().len() > 1))
    }

    /// Does not wait until the node has the log.
    pub async fn add_learner(&self, node: NodeId, address: String) -> Result<(), ProposeError> {
        let nodes = [(node.get().into(), BasicNode::new(address))].into();
        self.change_members(ChangeMembers::AddNodes(nodes), Former::Learn).await
    }

    pub async fn set_voters(&self, voters: &BTreeSet<NodeId>) -> Result<(), ProposeError> {
        self.change_members(ChangeMembers::ReplaceAllVoters(ids(voters)), Former::Learn).await
    }

    pub async fn remove_learner(&self, node: NodeId) -> Result<(), ProposeError> {
        self.change_members(ChangeMembers::RemoveNodes(ids([&node])), Former::Leave).await
    }

    async fn change_members(
        &self,
        change: ChangeMembers<RaftNodeId, BasicNode>,
        former: Former,
    ) -> Result<(), ProposeError> {
        let attempt = || self.inner.raft.change_membership(change.clone(), former == Former::Learn);
        self.write(CHANGE_TIMEOUT, attempt).await.map(drop)
    }
}
