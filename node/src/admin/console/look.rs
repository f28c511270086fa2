//! Asks the nodes, the driver of the moves and Redis for their status, all at once. A late answer counts as none.

use std::time::Duration;

use futures_util::future::join_all;
use tertulia_queue::{Depth, Operator, QueueName};
use tertulia_runtime::{PeerName, clock, rpc::CallOptions};
use tertulia_shard_map::{NodeId, ShardMap};
use tertulia_wire::cluster::{
    MoveProgress, NodeLoad, NodeStatus, ProcessLevel,
    call::{self, Request},
};
use tokio::time::timeout;

use crate::{cluster::peers::Peers, service::Own};

/// The timeout for a node's status. Shorter than the one-second polling interval.
const NODES_TIMEOUT: Duration = Duration::from_millis(700);
const REDIS_TIMEOUT: Duration = Duration::from_millis(500);

/// A node's status and load. `None` if it did not answer.
pub struct NodeReport {
    pub node: NodeId,
    pub status: Option<NodeStatus>,
    pub load: Option<NodeLoad>,
}

pub struct QueueSeen {
    pub queue: QueueName,
    pub depth: Depth,
    /// When the oldest dead letter failed last, in milliseconds since 1970.
    pub oldest_dead_ms: Option<i64>,
}

/// The sources of the console's data.
pub struct Sources {
    pub node: NodeId,
    pub own: Own,
    pub peers: Peers,
    /// Empty if no feature uses workers.
    pub queues: Vec<(QueueName, Operator)>,
}

impl Sources {
    /// A report for every node in the map, in id order.
    pub async fn nodes(&self, map: &ShardMap) -> Vec<NodeReport> {
        join_all(map.nodes().map(|(node, _)| self.node(node))).await
    }

    async fn node(&self, node: NodeId) -> NodeReport {
        if node == self.node {
            return NodeReport { node, status: Some(self.own.status()), load: Some(self.own.load()) };
        }
        let (status, load) = tokio::join!(self.ask(node, call::Status), self.ask(node, call::Load));
        NodeReport { node, status, load }
    }

    /// The progress of the running moves. Empty if there is no Raft leader, or it does not answer.
    pub async fn moves(&self, leader: Option<NodeId>) -> Vec<MoveProgress> {
        if let Some(moves) = self.own.moves() {
            return moves;
        }
        let Some(leader) = leader.filter(|leader| *leader != self.node) else { return Vec::new() };
        self.ask(leader, call::Moves).await.unwrap_or_default()
    }

    async fn ask<R: Request>(&self, node: NodeId, request: R) -> Option<R::Reply> {
        self.peers.data(node)?.ask(request, CallOptions::within(NODES_TIMEOUT)).await.ok()
    }

    /// `None` if Redis does not answer.
    pub async fn queues(&self) -> Option<Vec<QueueSeen>> {
        let all = join_all(self.queues.iter().map(|(queue, operator)| look_into(*queue, operator)));
        timeout(REDIS_TIMEOUT, all).await.ok()?.into_iter().collect()
    }
}

/// The node itself and the processes that are connected to it.
pub fn connected(status: &NodeStatus) -> impl Iterator<Item = (PeerName, &ProcessLevel)> {
    let processes = status.levels.iter().flat_map(|levels| &levels.processes);
    processes.filter_map(|process| Some((process.name.parse().ok()?, process)))
}

async fn look_into(queue: QueueName, operator: &Operator) -> Option<QueueSeen> {
    let depth = operator.depth().await.ok()?;
    let oldest = if depth.dead > 0 { operator.dead(1).await.ok()? } else { Vec::new() };
    let oldest_dead_ms = oldest.first().map(|letter| letter.last_ms.min(clock::unix_ms()));
    Some(QueueSeen { queue, depth, oldest_dead_ms })
}
