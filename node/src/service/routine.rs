//! One round of the routine checks: those of `tertuliactl doctor` that are cheap, without its advice on the set-up.
//!
//! The Raft leader checks the whole cluster. Without a leader, the lowest of the nodes that reach each other does.

use std::{collections::BTreeMap, time::Duration};

use futures_util::future::join_all;
use tertulia_connect::StoreUse;
use tertulia_runtime::{
    PeerName,
    diagnosis::{self, Statuses, answering, is_problem},
    rpc::{CallError, CallOptions},
};
use tertulia_shard_map::{NodeId, ShardMap};
use tertulia_wire::cluster::{
    Check, CheckScope, NodeStatus,
    call::{self, Request},
};

use super::{Shared, probes::Depth};
use crate::features::monitor::Round;

/// Longer than a node's check of its disk.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(7);

impl Shared {
    /// `None` without a cluster, or if the node that checks it does not answer.
    pub(super) async fn routine_round(&self) -> Option<Round> {
        let map = self.map.borrow().clone()?;
        let connected = self.directory.listings();
        let is_up = |node: &NodeId| *node == self.node || connected.contains_key(&PeerName::Node(*node));
        let checker = self.raft.status().leader.into_iter().chain(map.nodes().map(|(node, _)| node)).find(is_up)?;
        if checker == self.node {
            return Some(Round::Checked(self.check_cluster(&map).await));
        }
        self.ask_node(checker, call::processes::Monitor).await.ok().map(Round::Copied)
    }

    async fn check_cluster(&self, map: &ShardMap) -> Vec<Check> {
        let (nodes, stores, mut redis, mut paths, clocks) = tokio::join!(
            self.check_nodes(map),
            self.check_stores(StoreUse::Routine),
            self.redis.check(),
            self.check_paths(Depth::Routine),
            self.check_clocks(),
        );
        redis.retain(is_problem);
        // One cause is one finding: what cannot be reached takes no writes either.
        paths.retain(|path| match path.subject.starts_with("queue ") {
            true => redis.is_empty(),
            false => !stores.iter().any(|it| is_problem(it) && it.subject == path.subject),
        });
        [nodes, stores, redis, paths, clocks, self.check_lost()].concat()
    }

    async fn check_nodes(&self, map: &ShardMap) -> Vec<Check> {
        let statuses = join_all(Vec::from_iter(map.nodes().map(|(node, _)| self.status_of(node)))).await;
        let report = |node| async move {
            if node == self.node {
                return Some((node, tokio::join!(self.check_machine(), self.describe(true))));
            }
            let describe = self.ask_node(node, call::processes::Describe { with_others: false });
            Some((node, tokio::try_join!(self.ask_node(node, CheckScope::Machine), describe).ok()?))
        };
        let reports = join_all(diagnosis::reachable(&statuses).into_iter().map(report)).await;
        let (mut machines, mut entries) = (BTreeMap::new(), Vec::new());
        for (node, (machine, described)) in reports.into_iter().flatten() {
            machines.insert(node, machine);
            entries.extend(described);
        }
        // Assume that a node whose description is late has a certificate issuer.
        let issuers = diagnosis::issuers(&machines).len() + answering(&statuses).count() - machines.len();
        let processes = diagnosis::list_processes(&statuses, entries.into_iter());
        [
            diagnosis::cluster_faults(&statuses, Some(map), issuers),
            diagnosis::missing_links(&statuses),
            diagnosis::merge(machines),
            diagnosis::troubles(&processes),
            diagnosis::differences(&processes),
            unreached_stores(&statuses, map),
        ]
        .concat()
    }

    async fn status_of(&self, node: NodeId) -> (NodeId, Result<NodeStatus, CallError>) {
        (node, if node == self.node { Ok(self.status()) } else { self.ask_node(node, call::Status).await })
    }

    async fn ask_node<R: Request>(&self, node: NodeId, request: R) -> Result<R::Reply, CallError> {
        self.peers.data(node).ok_or(CallError::Unreachable)?.ask(request, CallOptions::within(ANSWER_TIMEOUT)).await
    }
}

/// The stores that only some nodes reach. If none does, the store's own check has the cause.
fn unreached_stores(statuses: &Statuses, map: &ShardMap) -> Vec<Check> {
    let check = |(store, _)| {
        let (away, reached): (Vec<_>, Vec<_>) =
            answering(statuses).partition(|it| it.stores_away().any(|id| id == store));
        let text = format!("does not answer {}", diagnosis::names(away.iter().map(|it| &it.node)));
        (!away.is_empty() && !reached.is_empty())
            .then(|| Check::problem(format!("store {store}"), text, "tertuliactl doctor looks for the cause"))
    };
    map.stores().filter_map(check).collect()
}
