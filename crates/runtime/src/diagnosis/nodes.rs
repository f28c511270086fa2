//! Judges the nodes by their statuses.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{NodeId, ShardMap};
use tertulia_wire::cluster::{Check, NodeStatus, Severity};

use super::is_problem;
use crate::rpc::CallError;

pub type Statuses = [(NodeId, Result<NodeStatus, CallError>)];

pub fn answering(statuses: &Statuses) -> impl Iterator<Item = &NodeStatus> {
    statuses.iter().filter_map(|(_, status)| status.as_ref().ok())
}

/// The nodes that answer. Those that have a map come first.
pub fn reachable(statuses: &Statuses) -> Vec<NodeId> {
    let mut able: Vec<&NodeStatus> = answering(statuses).collect();
    able.sort_by_key(|status| status.cluster.is_none());
    able.into_iter().map(|status| status.node).collect()
}

/// Formats as `node-2, node-3`
pub fn names<'a>(nodes: impl IntoIterator<Item = &'a NodeId>) -> String {
    nodes.into_iter().map(|node| format!("node-{node}")).collect::<Vec<_>>().join(", ")
}

/// The number of slots that no node serves. A node whose map is far behind may report slots that it has lost, so its
/// count is capped at the number that it owns.
pub fn unserved_slots(map: &ShardMap, statuses: &Statuses) -> usize {
    let serving = |(node, status): &(NodeId, Result<NodeStatus, _>)| {
        status.as_ref().map_or(0, |it| (it.slots_serving as usize).min(map.owned_by(*node).count()))
    };
    // Sealed slots do not count as unserved, because a move seals them only for a moment.
    let sealed = map.slots().filter(|(_, entry)| entry.sealed_by.is_some()).count();
    map.slots().len().saturating_sub(statuses.iter().map(serving).sum::<usize>() + sealed)
}

/// The nodes that can renew certificates.
pub fn issuers(by_node: &BTreeMap<NodeId, Vec<Check>>) -> BTreeSet<NodeId> {
    let issues = |checks: &[Check]| checks.iter().any(|it| it.subject == Check::ISSUER && !is_problem(it));
    by_node.iter().filter(|(_, checks)| issues(checks)).map(|(node, _)| *node).collect()
}

pub fn needs_issuer(map: &ShardMap) -> bool {
    !map.topology().joined.is_empty() || !map.topology().tokens.is_empty()
}

/// Merges the nodes' findings. A finding names its nodes only if not all of them report it.
pub fn merge(by_node: BTreeMap<NodeId, Vec<Check>>) -> Vec<Check> {
    let (all, mut found) = (by_node.len(), BTreeMap::<Check, Vec<String>>::new());
    for (node, checks) in by_node {
        checks.into_iter().for_each(|check| found.entry(check).or_default().push(format!("node-{node}")));
    }
    let named = |(check, nodes): (Check, Vec<String>)| match nodes.len() < all && check.severity != Severity::Ok {
        true => Check { text: format!("{} ({})", check.text, nodes.join(", ")), ..check },
        false => check,
    };
    found.into_iter().map(named).collect()
}

/// Every process connects to every node, so all nodes should see the same processes.
pub fn missing_links(statuses: &Statuses) -> Vec<Check> {
    let seen_by = |status: &NodeStatus| {
        let (own, others) = (format!("node-{}", status.node), &status.levels.as_ref()?.processes);
        let names = others.iter().map(|it| it.name.clone()).chain([own]).filter(|name| name != "operator");
        status.cluster.map(|_| (status.node, BTreeSet::from_iter(names)))
    };
    let seen: BTreeMap<NodeId, BTreeSet<String>> = answering(statuses).filter_map(seen_by).collect();
    let check = |name: &String| {
        let missed = Vec::from_iter(seen.iter().filter(|(_, names)| !names.contains(name)).map(|(node, _)| *node));
        let fix = "check UDP between their machines, and read the log of the first";
        (!missed.is_empty())
            .then(|| Check::problem("network", format!("{name} is not connected to {}", names(&missed)), fix))
    };
    BTreeSet::from_iter(seen.values().flatten()).into_iter().filter_map(check).collect()
}

/// What is broken among the nodes. `issuers` counts those that can renew certificates.
pub fn cluster_faults(statuses: &Statuses, map: Option<&ShardMap>, issuers: usize) -> Vec<Check> {
    let mut checks = Vec::new();
    let status = answering(statuses).max_by_key(|status| status.raft_applied);
    let silent: Vec<NodeId> = statuses.iter().filter(|(_, status)| status.is_err()).map(|(node, _)| *node).collect();
    let members = status.into_iter().flat_map(|status| &status.raft_members);
    let voters: Vec<NodeId> = members.filter(|it| it.is_voter).map(|it| it.node).collect();
    // Count the voters too, because a leader that has lost its majority still reports itself as leader.
    let has_majority = 2 * voters.iter().filter(|node| !silent.contains(node)).count() > voters.len();
    let is_led = has_majority && status.is_some_and(|status| status.raft_leader.is_some());
    for (node, status) in statuses {
        let address = map.and_then(|map| map.node(*node)).map(|entry| &entry.address);
        match (status, address) {
            (Err(error), _) => {
                let reach =
                    address.map(|address| format!(", and see that it is reachable at {address}")).unwrap_or_default();
                let remove = format!("; if it is gone for good, run tertuliactl remove node-{node} --drain");
                let fix = format!("start it{reach}{}", if is_led { &remove } else { "" });
                checks.push(Check::problem("nodes", format!("node-{node}: {error}"), fix));
            }
            (Ok(status), Some(address)) if status.cluster.is_none() => {
                let fix = format!("see that the other nodes reach it at {address}, and read its log");
                checks.push(Check::problem("nodes", format!("node-{node} has no shard map"), fix));
            }
            (Ok(_), _) => {}
        }
    }
    if status.is_none() {
        return checks;
    }
    let Some(map) = map else {
        return [checks, vec![Check::problem("cluster", "is not initialised", "tertuliactl init")]].concat();
    };
    checks.push(match (unserved_slots(map, statuses), map.slots().len()) {
        (0, slots) => Check::ok("slots", format!("all {slots} are served")),
        (unserved, slots) => Check::problem(
            "slots",
            format!("{unserved} of {slots} are not served"),
            "tertuliactl status names their nodes: check those and their stores",
        ),
    });
    if !is_led {
        let lost = names(&silent).replace(' ', "");
        let fix = match has_majority {
            true => "check UDP between the nodes".to_owned(),
            false => {
                format!(
                    "start a majority of the voters; if they are lost for good, run tertuliactl recover --lost {lost}"
                )
            }
        };
        checks.push(Check::problem("nodes", "have no leader with a majority", fix));
    }
    if needs_issuer(map) && issuers < map.nodes().len().min(2) {
        let severity = if issuers == 0 { Severity::Problem } else { Severity::Warning };
        let text = format!("{issuers} of the nodes can renew certificates");
        let fix = "copy issuer.pem and issuer.key into tls.dir on two nodes or more";
        checks.push(Check { severity, ..Check::warning(Check::ISSUER, text, fix) });
    }
    checks
}
