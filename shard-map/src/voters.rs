//! Decides which nodes take part in Raft, and which of them vote. The leader takes one step at a time.
//!
//! - At most [`MAX_VOTERS`] nodes vote, spread over as many zones as possible. The others only receive the log.
//! - Votes are added two at a time, because an even number tolerates no more failures than the odd one below it.
//! - The voters never change unless most of the new ones are up to date.
//! - A leaving node loses its vote, then its place in Raft, and only then its place in the map. So it runs for as long as a
//!   majority may need it.

use std::collections::{BTreeMap, BTreeSet};

use crate::{NodeId, NodeState, ShardMap};

pub const MAX_VOTERS: usize = 5;

/// Raft's members, as the leader sees them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RaftMembers {
    pub leader: NodeId,
    pub voters: BTreeSet<NodeId>,
    pub learners: BTreeSet<NodeId>,
    /// Members that are alive and have the log.
    pub ready: BTreeSet<NodeId>,
    /// Members that have been unreachable long enough to be replaced as voters.
    pub lost: BTreeSet<NodeId>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MemberStep {
    AddLearner(NodeId),
    /// Former voters become learners.
    SetVoters(BTreeSet<NodeId>),
    RemoveLearner(NodeId),
    RemoveFromMap(NodeId),
}

/// `None` if the members are as they should be, or must wait.
pub fn next_member_step(map: &ShardMap, members: &RaftMembers) -> Option<MemberStep> {
    let topology = map.topology();
    let is_member = |node: &NodeId| members.voters.contains(node) || members.learners.contains(node);
    let must_go = |node: &NodeId| {
        map.was_node_removed(*node) || topology.leaving.contains(node) && map.owned_by(*node).next().is_none()
    };
    if let Some(node) = members.learners.iter().find(|node| must_go(node)) {
        return Some(MemberStep::RemoveLearner(*node));
    }
    if let Some(node) = topology.leaving.iter().find(|node| must_go(node) && !is_member(node)) {
        return Some(MemberStep::RemoveFromMap(*node));
    }
    if let Some(node) = topology.joined.keys().find(|node| !is_member(node) && !topology.leaving.contains(node)) {
        return Some(MemberStep::AddLearner(*node));
    }
    let voters = best_voters(map, members, must_go);
    let has_majority = 2 * voters.intersection(&members.ready).count() > voters.len();
    (has_majority && voters != members.voters).then_some(MemberStep::SetVoters(voters))
}

fn best_voters(map: &ShardMap, members: &RaftMembers, must_go: impl Fn(&NodeId) -> bool) -> BTreeSet<NodeId> {
    let is_active = |node: NodeId| map.node(node).is_some_and(|entry| entry.state == NodeState::Active);
    let mut pool: BTreeSet<NodeId> = members.voters.iter().copied().filter(|node| !must_go(node)).collect();
    let staying = pool.len();
    pool.extend(members.learners.intersection(&members.ready).filter(|node| is_active(**node)));
    let odd = pool.len().saturating_sub(1) / 2 * 2 + 1;
    let zone = |node: NodeId| map.topology().zones.get(&node);
    let (mut chosen, mut in_zone) = (BTreeSet::new(), BTreeMap::new());
    for _ in 0..staying.max(odd).min(MAX_VOTERS) {
        let rank = |&node: &NodeId| {
            let crowd: usize = in_zone.get(&zone(node)).copied().unwrap_or_default();
            let is_new = !members.voters.contains(&node);
            (node != members.leader, members.lost.contains(&node), !is_active(node), crowd, is_new)
        };
        let Some(best) = pool.iter().copied().min_by_key(rank) else { break };
        *in_zone.entry(zone(best)).or_default() += 1;
        pool.remove(&best);
        chosen.insert(best);
    }
    chosen
}

#[cfg(test)]
mod tests;
