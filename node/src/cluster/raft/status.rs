//! Converts openraft's status to our own types.

use std::collections::BTreeMap;

use anyhow::bail;
use openraft::{
    RaftMetrics, ServerState,
    errors::Fatal,
    rt::WatchReceiver,
    type_config::{
        TypeConfigExt,
        alias::{InstantOf, WatchReceiverOf},
    },
};
use tertulia_shard_map::NodeId;
use tertulia_wire::cluster::RaftMember;
use tokio::sync::watch;

use super::types::{RaftNodeId, Types, node_id};

type Metrics = RaftMetrics<Types>;
pub(super) type LedAt = Option<InstantOf<Types>>;

/// The leader, as far as a node knows. Another may have been elected since; only a commit or a linearizable read rules
/// that out.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Leadership {
    /// No leader is known: none is elected, or the cluster is not initialised.
    #[default]
    Unknown,
    /// This node leads.
    Leading {
        term: u64,
    },
    Following {
        term: u64,
        leader: NodeId,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Receives the log and has no vote; also what a node is before it belongs to a cluster.
    Learner,
    Follower,
    Candidate,
    Leader,
    Stopped,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Voting {
    Voter,
    Learner,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub address: String,
    pub voting: Voting,
}

impl Member {
    pub fn of(self, node: NodeId) -> RaftMember {
        RaftMember { node, address: self.address, is_voter: self.voting == Voting::Voter }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RaftStatus {
    pub leader: Option<NodeId>,
    pub term: u64,
    /// Index of the last log entry that the map reflects; 0 where none is.
    pub applied: u64,
    pub role: Role,
    /// Empty until this node belongs to a cluster.
    pub members: BTreeMap<NodeId, Member>,
}

impl RaftStatus {
    pub(super) fn of(metrics: &Metrics) -> Self {
        let membership = metrics.membership_config.membership();
        let voters: Vec<RaftNodeId> = membership.voter_ids().collect();
        let members = membership.nodes().map(|(id, node)| {
            let voting = if voters.contains(id) { Voting::Voter } else { Voting::Learner };
            (node_id(*id), Member { address: node.addr.clone(), voting })
        });
        Self {
            leader: metrics.current_leader.map(node_id),
            term: metrics.current_term,
            applied: metrics.last_applied.map_or(0, |applied| applied.index),
            role: match metrics.state {
                ServerState::Learner => Role::Learner,
                ServerState::Follower => Role::Follower,
                ServerState::Candidate => Role::Candidate,
                ServerState::Leader => Role::Leader,
                ServerState::Shutdown => Role::Stopped,
            },
            members: members.collect(),
        }
    }
}

fn leadership(metrics: &Metrics) -> Leadership {
    let term = metrics.current_term;
    match metrics.current_leader.map(node_id) {
        None => Leadership::Unknown,
        Some(_) if metrics.state == ServerState::Leader => Leadership::Leading { term },
        // A leader that has lost the role, or that has stopped, may still name itself for a moment.
        Some(leader) if RaftNodeId::from(leader.get()) == metrics.id => Leadership::Unknown,
        Some(leader) => Leadership::Following { term, leader },
    }
}

/// When there last was a leader with a majority behind it, as far as this node knows. A partitioned leader still
/// reports itself as leader, so its last quorum acknowledgement counts. A follower counts its leader's last request.
pub(super) fn led_at(metrics: &Metrics) -> LedAt {
    let at = match leadership(metrics) {
        Leadership::Unknown => None,
        Leadership::Following { .. } => metrics.last_leader_contact,
        // The only voter is its own majority, and gets no acknowledgement.
        Leadership::Leading { .. } if metrics.membership_config.voter_ids().eq([metrics.id]) => {
            Some(Types::now().into())
        }
        Leadership::Leading { .. } => metrics.last_quorum_acked,
    };
    at.map(|at| at.into_inner())
}

/// Publishes the leadership as it changes, and when it last had a majority. Fails if openraft stops unexpectedly, which
/// ends the process.
pub(super) async fn follow(
    mut metrics: WatchReceiverOf<Types, Metrics>,
    publish: watch::Sender<Leadership>,
    led: watch::Sender<LedAt>,
) -> anyhow::Result<()> {
    loop {
        let (now, led_at, running) = {
            let metrics = metrics.borrow_watched();
            (leadership(&metrics), led_at(&metrics), metrics.running_state.clone())
        };
        publish.send_if_modified(|published| std::mem::replace(published, now) != now);
        if led_at.is_some() {
            led.send_replace(led_at);
        }
        match running {
            Ok(()) => {}
            Err(Fatal::Stopped) => return Ok(()),
            Err(fatal) => return Err(anyhow::Error::new(fatal).context("raft stopped")),
        }
        if metrics.changed().await.is_err() {
            bail!("raft stopped unexpectedly without reporting an error");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use openraft::rt::WatchSender;

    use super::*;

    async fn follow_until(running_state: Result<(), Fatal<Types>>) -> anyhow::Result<()> {
        let (metrics, seen) = Types::watch_channel(Metrics::new_initial(1));
        let following = tokio::spawn(follow(seen, watch::Sender::default(), watch::Sender::default()));
        metrics.send(Metrics { running_state, ..Metrics::new_initial(1) }).unwrap();
        following.await.unwrap()
    }

    #[tokio::test]
    async fn a_raft_panic_is_an_error_and_a_normal_stop_is_not() {
        assert!(follow_until(Err(Fatal::Panicked)).await.is_err());
        assert!(follow_until(Err(Fatal::Stopped)).await.is_ok());
    }

    #[test]
    fn a_leader_that_no_longer_leads_is_not_reported_as_leading() {
        let mut metrics = Metrics::new_initial(1);
        metrics.current_term = 4;
        assert_eq!(leadership(&metrics), Leadership::Unknown);
        metrics.current_leader = Some(1);
        metrics.state = ServerState::Leader;
        assert_eq!(leadership(&metrics), Leadership::Leading { term: 4 });
        metrics.state = ServerState::Follower;
        assert_eq!(leadership(&metrics), Leadership::Unknown);
        metrics.current_leader = Some(2);
        assert_eq!(leadership(&metrics), Leadership::Following { term: 4, leader: NodeId::new(2) });
    }

    #[test]
    fn a_node_counts_as_led_only_up_to_the_last_quorum_ack_or_request_of_its_leader() {
        let then = Types::now() - Duration::from_secs(5);
        let mut metrics = Metrics::new_initial(1);
        assert_eq!(led_at(&metrics), None);
        metrics.current_leader = Some(1);
        metrics.state = ServerState::Leader;
        assert_eq!(led_at(&metrics), None, "it was elected, and has heard nothing since");
        metrics.last_quorum_acked = Some(then.into());
        assert_eq!(led_at(&metrics), Some(then));
        metrics.current_leader = Some(2);
        metrics.state = ServerState::Follower;
        assert_eq!(led_at(&metrics), None, "it has restarted, and remembers its leader");
        metrics.last_leader_contact = Some(then.into());
        assert_eq!(led_at(&metrics), Some(then));
    }
}
