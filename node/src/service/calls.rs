//! The table of calls: who may make each, and which part of the node handles it.

use tertulia_runtime::PeerName;
use tertulia_shard_map::{Change, TopologyChange};
use tertulia_wire::cluster::{Call, NotifyCall, ProcessCall, ReportCall};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// The map, Raft, and the node itself.
    Cluster,
    Audit,
    Conversations,
    Feed,
    Import,
    Mailboxes,
    Notifications,
    Keys,
    Lists,
    Reports,
    Retention,
    Personal,
    Processes,
    Schedule,
    ExternalIds,
    Relayed,
}

/// The kinds of peers that may make a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Callers {
    routers: bool,
    nodes: bool,
    workers: bool,
    operators: bool,
}

const NOBODY: Callers = Callers { routers: false, nodes: false, workers: false, operators: false };
const EVERYBODY: Callers = Callers { routers: true, nodes: true, workers: true, operators: true };
const ROUTERS: Callers = Callers { routers: true, ..NOBODY };
const NODES: Callers = Callers { nodes: true, ..NOBODY };
const OPERATORS: Callers = Callers { operators: true, ..NOBODY };
const WORKERS: Callers = Callers { workers: true, ..NOBODY };
const NODES_AND_ROUTERS: Callers = Callers { routers: true, ..NODES };
const NODES_AND_OPERATORS: Callers = Callers { operators: true, ..NODES };
const ROUTERS_AND_WORKERS: Callers = Callers { workers: true, ..ROUTERS };
const ALL_BUT_NODES: Callers = Callers { nodes: false, ..EVERYBODY };
const ALL_BUT_OPERATORS: Callers = Callers { operators: false, ..EVERYBODY };

impl Callers {
    pub const fn include(self, peer: PeerName) -> bool {
        match peer {
            PeerName::Router(_) => self.routers,
            PeerName::Node(_) => self.nodes,
            PeerName::Worker(_) => self.workers,
            PeerName::Operator => self.operators,
        }
    }
}

/// A router cannot write mailboxes directly, a node cannot pose as an operator.
pub fn place(call: &Call) -> (Callers, Part) {
    match call {
        Call::Ping | Call::Introduce(_) | Call::WatchMap { .. } | Call::Status => (EVERYBODY, Part::Cluster),
        Call::Raft(_) | Call::Heartbeat { .. } => (NODES, Part::Cluster),
        Call::Propose(change) => (proposers(change), Part::Cluster),
        Call::Processes(call) => match **call {
            ProcessCall::Report(_) => (ALL_BUT_OPERATORS, Part::Processes),
            ProcessCall::Findings(_) => (ROUTERS_AND_WORKERS, Part::Processes),
            ProcessCall::Routers => (ROUTERS, Part::Processes),
            ProcessCall::Check(_) | ProcessCall::CheckLocation { .. } => (OPERATORS, Part::Processes),
        },
        // Nodes, for the operator who looks at the console of one.
        Call::Load | Call::Moves => (NODES_AND_OPERATORS, Part::Cluster),
        Call::ChangeMembership(_) | Call::Initialise | Call::Adopt | Call::Found(_) => (OPERATORS, Part::Cluster),
        Call::Audit(_) => (EVERYBODY, Part::Audit),
        Call::Import(_) | Call::ImportProfile(_) => (OPERATORS, Part::Import),
        Call::Mark(_)
        | Call::Block(_)
        | Call::HistoryBatch(_)
        | Call::Threads(_)
        | Call::HasWritten { .. }
        | Call::Live(_)
        | Call::Typing(_) => (ROUTERS, Part::Conversations),
        // Nodes gather the evidence of reports.
        Call::Conversation(_) | Call::Thread(_) => (NODES_AND_ROUTERS, Part::Conversations),
        // Nodes append scheduled messages.
        Call::Append(_) | Call::Members(_) => (NODES_AND_ROUTERS, Part::Conversations),
        Call::History(_) => (ALL_BUT_OPERATORS, Part::Conversations),
        Call::Interest(_) | Call::Heads(_) => (NODES, Part::Conversations),
        Call::Attach(_)
        | Call::Detach { .. }
        | Call::Sync(_)
        | Call::Inbox(_)
        | Call::Blocks(_)
        | Call::SetProfile(_)
        | Call::Sanction(_)
        | Call::Keep(_)
        | Call::WhoAdds(_)
        | Call::Strangers(_)
        | Call::WatchPresence(_)
        | Call::UnwatchPresence(_) => (ROUTERS, Part::Mailboxes),
        Call::NotificationSettings { .. } | Call::SetNotifications(_) => (ROUTERS, Part::Notifications),
        Call::ReadKeys(_) | Call::WriteKeys(_) => (ROUTERS, Part::Keys),
        Call::Reports(call) if matches!(**call, ReportCall::Written(_)) => (NODES, Part::Reports),
        Call::Reports(_) => (ROUTERS, Part::Reports),
        Call::List(_) => (ROUTERS, Part::Lists),
        Call::Feed(_) => (ROUTERS, Part::Feed),
        Call::Retention(_) => (ROUTERS, Part::Retention),
        // Each has its own callers: see `personal::may_make`.
        Call::Personal(_) => (ALL_BUT_NODES, Part::Personal),
        Call::ChangeSchedule(_) | Call::Schedule { .. } => (ROUTERS, Part::Schedule),
        Call::StoreUserTexts { .. } | Call::UserTexts { .. } => (ALL_BUT_NODES, Part::ExternalIds),
        Call::Relay { .. } => (ROUTERS, Part::Relayed),
        Call::Profiles { .. } => (ALL_BUT_OPERATORS, Part::Mailboxes),
        Call::Devices { .. } | Call::ChangeDevice(_) => (ROUTERS_AND_WORKERS, Part::Notifications),
        Call::Notify(call) if matches!(**call, NotifyCall::Attempts { .. }) => (ROUTERS, Part::Notifications),
        Call::Notify(call) if matches!(**call, NotifyCall::Explain { .. }) => (OPERATORS, Part::Notifications),
        Call::Notification(_) | Call::CheckUnread(_) | Call::Notify(_) => (WORKERS, Part::Notifications),
        Call::Deliver(_) | Call::DeliverLive(_) | Call::DeliverTyping(_) | Call::Announce(_) => {
            (NODES, Part::Mailboxes)
        }
    }
}

/// Nodes admit other nodes. The rest of the topology says where passwords go and who may join, and is the operator's.
fn proposers(change: &Change) -> Callers {
    use TopologyChange::{JoinNode, NodeStopping, SetZone};
    match change {
        Change::Topology(it) if matches!(**it, JoinNode { .. } | SetZone { .. } | NodeStopping { .. }) => NODES,
        Change::Topology(_) => OPERATORS,
        _ => NODES_AND_OPERATORS,
    }
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{NodeId, RouterId, SessionId, Slot, UserId, WorkerId};

    use super::*;

    #[test]
    fn a_peer_may_make_its_own_calls_only() {
        let peers = [
            PeerName::Router(RouterId::new(1)),
            PeerName::Node(NodeId::new(1)),
            PeerName::Worker(WorkerId::new(1)),
            PeerName::Operator,
        ];
        let detach = Call::Detach { user: UserId::from_u128(1), session: SessionId::from_u128(2) };
        let profiles = Call::Profiles { slot: Slot::new(1), users: vec![] };
        for (call, expected) in [
            (Call::Status, [true, true, true, true]),
            (Call::Raft(vec![].into()), [false, true, false, false]),
            (Call::Heads(vec![]), [false, true, false, false]),
            (Call::Announce(vec![]), [false, true, false, false]),
            (Call::Initialise, [false, false, false, true]),
            (Call::Propose(Box::new(TopologyChange::SetAutoRebalance(None).into())), [false, false, false, true]),
            (Call::Load, [false, true, false, true]),
            (detach, [true, false, false, false]),
            (profiles, [true, true, true, false]),
            (Call::Devices { user: UserId::from_u128(1) }, [true, false, true, false]),
        ] {
            let (callers, _) = place(&call);
            assert_eq!(peers.map(|peer| callers.include(peer)), expected, "{call:?}");
        }
    }
}
