//! `tertuliactl status`.

use std::{
    collections::BTreeMap,
    io::{self, Write},
    process::ExitCode,
};

use serde::Serialize;
use tertulia_runtime::config::Config;
use tertulia_shard_map::{ClusterId, Level, NodeId, StoreId};
use tertulia_wire::cluster::{Check, CheckScope, Levels, NodeStatus, ProcessLevel, Severity};

use crate::{
    OutputArgs,
    copies::{Short, short},
    nodes::{Nodes, checkers},
    output,
};

#[derive(Debug, Serialize)]
struct Report {
    healthy: bool,
    cluster: Option<ClusterId>,
    nodes: Vec<Line>,
    /// The stores whose acknowledged messages are on fewer machines than configured.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stores_short: Vec<Short>,
    /// As a node finds it. It does not count for `healthy`, because people can chat without it.
    #[serde(skip_serializing_if = "Option::is_none")]
    redis: Option<Check>,
    /// The cluster's level; 0 if no node reports it.
    level: Level,
    processes: Vec<Process>,
}

#[derive(Debug, PartialEq, Eq, Serialize)]
struct Process {
    process: String,
    /// The node's release; absent for the first release, which does not report it.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    level: Level,
}

#[derive(Debug, Serialize)]
struct Line {
    node: NodeId,
    /// Why the node did not answer. The other fields are then absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    #[serde(flatten)]
    state: Option<State>,
}

#[derive(Debug, Serialize)]
struct State {
    role: &'static str,
    term: u64,
    map_version: u64,
    slots_owned: u32,
    slots_serving: u32,
    sessions: u64,
    /// Stores that do not answer the node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stores_away: Vec<StoreId>,
}

pub async fn run(config: &Config, args: &OutputArgs) -> anyhow::Result<ExitCode> {
    let nodes = Nodes::connect(config)?;
    let (map, mut statuses) = tokio::join!(nodes.newest_map(), nodes.statuses());
    let redis = match checkers(&statuses).first() {
        Some(node) => nodes.check(*node, CheckScope::Redis).await.unwrap_or_default().into_iter().next(),
        None => None,
    };
    nodes.close().await;
    let takes_part = |store: StoreId| map.as_ref().is_ok_and(|map| map.store(store).is_some());
    for status in statuses.iter_mut().filter_map(|(_, status)| status.as_mut().ok()) {
        status.stores.retain(|seen| takes_part(seen.store));
    }

    let stores_short = short(config, &statuses);
    let cluster = statuses.iter().find_map(|(_, status)| status.as_ref().ok()?.cluster);
    let healthy = stores_short.is_empty() && statuses.iter().all(|(_, status)| status.as_ref().is_ok_and(is_healthy));
    let levels: Vec<Levels> = statuses.iter().filter_map(|(_, status)| status.as_ref().ok()?.levels.clone()).collect();
    let level = levels.iter().map(|seen| seen.level).max().unwrap_or_default();
    let processes = processes(levels);
    let lines = statuses.into_iter().map(|(node, status)| match status {
        Ok(status) => Line { node, error: None, state: Some(state(&status)) },
        Err(error) => Line { node, error: Some(error.to_string()), state: None },
    });
    let report = Report { healthy, cluster, nodes: lines.collect(), stores_short, redis, level, processes };
    if args.json {
        let text = serde_json::to_string_pretty(&report)?;
        output::print(|out| writeln!(out, "{text}"))?;
    } else {
        output::print(|out| write_text(out, &report))?;
    }
    Ok(if healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Whether the node has a leader, serves all its slots and reaches all stores.
fn is_healthy(status: &NodeStatus) -> bool {
    let is_serving = status.slots_serving == status.slots_owned && status.stores_away().next().is_none();
    status.cluster.is_some() && status.raft_leader.is_some() && is_serving
}

fn state(status: &NodeStatus) -> State {
    let role = match (status.cluster, status.raft_leader) {
        (None, _) => "uninitialised",
        (_, None) => "no leader",
        (_, Some(leader)) if leader == status.node => "leader",
        (_, Some(_)) => "follower",
    };
    State {
        role,
        term: status.raft_term,
        map_version: status.map_version.get(),
        slots_owned: status.slots_owned,
        slots_serving: status.slots_serving,
        sessions: status.sessions,
        stores_away: status.stores_away().collect(),
    }
}

/// Lists each process once. Every node sees all of them, so the last node's view is used.
fn processes(levels: Vec<Levels>) -> Vec<Process> {
    let seen = levels.into_iter().flat_map(|seen| seen.processes);
    let by_name: BTreeMap<String, ProcessLevel> = seen.map(|it| (it.name.clone(), it)).collect();
    by_name.into_values().map(|it| Process { process: it.name, version: it.version, level: it.level }).collect()
}

fn write_text(out: &mut dyn Write, report: &Report) -> io::Result<()> {
    match report.cluster {
        Some(cluster) => writeln!(out, "cluster {cluster}")?,
        None if report.nodes.iter().all(|line| line.state.is_none()) => writeln!(out, "no node is responding")?,
        None => writeln!(out, "not initialised")?,
    }
    writeln!(
        out,
        "{:<8} {:<14} {:>6} {:>6} {:>6} {:>8} {:>9}",
        "node", "role", "term", "map", "owned", "serving", "sessions"
    )?;
    for line in &report.nodes {
        match (&line.state, &line.error) {
            (Some(state), _) => writeln!(
                out,
                "{:<8} {:<14} {:>6} {:>6} {:>6} {:>8} {:>9}",
                line.node,
                state.role,
                state.term,
                state.map_version,
                state.slots_owned,
                state.slots_serving,
                state.sessions
            )?,
            (None, error) => writeln!(out, "{:<8} {}", line.node, error.as_deref().unwrap_or("unknown"))?,
        }
    }
    for line in &report.nodes {
        for store in line.state.iter().flat_map(|state| &state.stores_away) {
            writeln!(out, "store {store} does not answer node {}", line.node)?;
        }
    }
    report.stores_short.iter().try_for_each(|short| writeln!(out, "{short}"))?;
    if let Some(Check { severity, text, .. }) = &report.redis {
        writeln!(out, "Redis: {}{text}", if *severity == Severity::Ok { "" } else { "unusable: " })?;
    }
    if !report.processes.is_empty() {
        writeln!(out, "\nlevel {}\n{:<16} {:<9} {:>5}", report.level, "process", "version", "level")?;
    }
    for process in &report.processes {
        let version = process.version.as_deref().unwrap_or("before 0.2");
        writeln!(out, "{:<16} {version:<9} {:>5}", process.process, process.level)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::MapVersion;
    use tertulia_wire::cluster::StoreSeen;

    use super::*;

    fn status() -> NodeStatus {
        NodeStatus {
            node: NodeId::new(1),
            cluster: Some(ClusterId::from_u128(7)),
            raft_leader: Some(NodeId::new(1)),
            raft_term: 3,
            raft_applied: 9,
            raft_members: Vec::new(),
            map_version: MapVersion::new(4),
            slots_owned: 10,
            slots_serving: 10,
            sessions: 0,
            levels: None,
            stores: vec![StoreSeen { store: StoreId::new(1), copies: Some(1) }],
        }
    }

    #[test]
    fn each_process_is_listed_once_however_many_nodes_see_it() {
        let seen = |name: &str, version: Option<&str>, level| ProcessLevel {
            name: name.to_owned(),
            version: version.map(str::to_owned),
            level: Level::new(level),
        };
        let node = |processes| Levels { level: Level::ZERO, processes };
        let found = processes(vec![
            node(vec![seen("node-1", Some("0.2.0"), 1), seen("router-1", None, 0)]),
            node(vec![seen("node-2", Some("0.2.0"), 1), seen("router-1", None, 0)]),
        ]);
        let names: Vec<_> = found.iter().map(|it| (it.process.as_str(), it.level.get())).collect();
        assert_eq!(names, [("node-1", 1), ("node-2", 1), ("router-1", 0)]);
        assert_eq!(serde_json::to_string(&found[2]).unwrap(), r#"{"process":"router-1","level":0}"#);
    }

    #[test]
    fn a_node_is_healthy_where_it_has_a_leader_and_serves_what_it_owns() {
        assert!(is_healthy(&status()));
        assert!(!is_healthy(&NodeStatus { cluster: None, ..status() }));
        assert!(!is_healthy(&NodeStatus { raft_leader: None, ..status() }));
        assert!(!is_healthy(&NodeStatus { slots_serving: 9, ..status() }));
        let away = StoreSeen { store: StoreId::new(2), copies: None };
        assert!(!is_healthy(&NodeStatus { stores: vec![away], ..status() }));
    }

    #[test]
    fn json_of_a_node_that_is_away_has_an_error_and_no_state() {
        let away = Line { node: NodeId::new(2), error: Some("gone".into()), state: None };
        assert_eq!(serde_json::to_string(&away).unwrap(), r#"{"node":2,"error":"gone"}"#);
        let there = Line { node: NodeId::new(1), error: None, state: Some(state(&status())) };
        assert_eq!(
            serde_json::to_string(&there).unwrap(),
            r#"{"node":1,"role":"leader","term":3,"map_version":4,"slots_owned":10,"slots_serving":10,"sessions":0}"#
        );
    }
}
