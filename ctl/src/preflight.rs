//! Checks, before a node gives up its slots or leaves, that the others can do without it.

use std::collections::BTreeSet;

use tertulia_runtime::diagnosis::{issuers, needs_issuer};
use tertulia_shard_map::{NodeId, NodeState, ShardMap};
use tertulia_wire::cluster::{Check, CheckScope, NodeStatus};

use crate::{
    doctor,
    nodes::{Nodes, Statuses, answering, names, reachable},
};

/// Fails unless each of the node's slots can get another owner.
pub async fn before_drain(nodes: &Nodes, map: &ShardMap, node: NodeId) -> anyhow::Result<()> {
    doctor::refuse(orphans(map, &nodes.statuses().await, node))
}

/// Fails unless the node's slots can get other owners, and a Raft majority and a certificate issuer remain.
pub async fn before_remove(nodes: &Nodes, map: &ShardMap, node: NodeId) -> anyhow::Result<()> {
    let statuses = nodes.statuses().await;
    let mut checks = orphans(map, &statuses, node);
    let members = answering(&statuses).max_by_key(|it| it.raft_applied).into_iter().flat_map(|it| &it.raft_members);
    let voters = BTreeSet::from_iter(members.filter(|it| it.is_voter && it.node != node).map(|it| it.node));
    let silent = Vec::from_iter(voters.iter().filter(|voter| !answering(&statuses).any(|it| it.node == **voter)));
    if !silent.is_empty() && 2 * silent.len() >= voters.len() {
        let text = format!("without node-{node}, no majority of the voters answers");
        checks.push(Check::problem(
            "nodes",
            text,
            format!("start {} first, or see tertuliactl recover", names(silent)),
        ));
    }
    if needs_issuer(map) {
        let issuers = issuers(&doctor::ask_each(nodes, &reachable(&statuses), CheckScope::Node).await);
        if issuers == BTreeSet::from([node]) {
            let text = format!("only node-{node} has it, so no certificate could be renewed");
            checks.push(Check::problem(
                Check::ISSUER,
                text,
                "copy issuer.pem and issuer.key into tls.dir on another node",
            ));
        }
    }
    doctor::refuse(checks)
}

/// The stores in which the node has slots that no other node could serve.
fn orphans(map: &ShardMap, statuses: &Statuses, node: NodeId) -> Vec<Check> {
    let is_successor =
        |it: &&NodeStatus| it.node != node && map.node(it.node).is_some_and(|entry| entry.state == NodeState::Active);
    let successors = Vec::from_iter(answering(statuses).filter(is_successor));
    let mut stores = BTreeSet::from_iter(map.owned_by(node).map(|(_, entry)| entry.store));
    stores.retain(|store| successors.iter().all(|successor| successor.stores_away().any(|away| away == *store)));
    let text = format!("no other node that answers, and is not draining, could serve node-{node}'s slots in it");
    let fix = "start or add a node, and see that it reaches the store";
    stores.into_iter().map(|store| Check::problem(format!("store {store}"), &text, fix)).collect()
}
