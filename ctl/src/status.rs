//! `tertuliactl status`. It writes nothing, so it can run every few seconds.

use std::{
    io::{self, Write},
    process::ExitCode,
};

use serde::Serialize;
use tertulia_runtime::{
    config::Config,
    diagnosis::{self, Process},
};
use tertulia_shard_map::{ClusterId, Level, NodeId, ShardMap, StoreId};
use tertulia_wire::cluster::{Check, CheckScope, LEVEL, NodeStatus, OLDEST, Severity};

use crate::{
    OutputArgs,
    copies::{CopyShortfall, short},
    nodes::{Nodes, Statuses, answering, reachable},
    output, processes,
};

const RUN_DOCTOR: &str = "tertuliactl doctor looks for the cause";

#[derive(Debug, Default, Serialize)]
struct Report {
    healthy: bool,
    cluster: Option<ClusterId>,
    nodes: Vec<Line>,
    /// The stores whose acknowledged messages are on fewer machines than configured.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stores_short: Vec<CopyShortfall>,
    /// Redis's state, as a node sees it. It does not affect `healthy`, because people can chat without Redis.
    #[serde(skip_serializing_if = "Option::is_none")]
    redis: Option<Check>,
    /// The cluster's level; 0 if no node reports it.
    level: Level,
    processes: Vec<Process>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    findings: Vec<Check>,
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
    let check = async |scope| match reachable(&statuses).first() {
        Some(node) => nodes.check(*node, scope).await.unwrap_or_default(),
        None => Vec::new(),
    };
    let (mut redis, paths) = tokio::join!(check(CheckScope::Redis), check(CheckScope::Serving));
    // List the processes after the checks, so that their reports include a write that timed out during a check.
    let processes = processes::list(&nodes, &statuses).await;
    redis.truncate(1);
    nodes.close().await;
    let takes_part = |store: StoreId| map.as_ref().is_ok_and(|map| map.store(store).is_some());
    for status in statuses.iter_mut().filter_map(|(_, status)| status.as_mut().ok()) {
        status.stores.retain(|seen| takes_part(seen.store));
    }

    let stores_short = short(config, &statuses);
    let cluster = statuses.iter().find_map(|(_, status)| status.as_ref().ok()?.cluster);
    let level = answering(&statuses).filter_map(|it| Some(it.levels.as_ref()?.level)).max().unwrap_or_default();
    let mut findings = [paths, diagnosis::troubles(&processes)].concat();
    findings.extend(map.as_deref().ok().and_then(|map| held_below_oldest(map, &statuses, &processes)));
    let healthy = stores_short.is_empty()
        && statuses.iter().all(|(_, status)| status.as_ref().is_ok_and(is_healthy))
        && !findings.iter().any(diagnosis::is_problem);
    let findings = Check::tidy([findings, diagnosis::differences(&processes)].concat());
    let lines = statuses.into_iter().map(|(node, status)| match status {
        Ok(status) => Line { node, error: None, state: Some(state(&status)) },
        Err(error) => Line { node, error: Some(error.to_string()), state: None },
    });
    let mut report = Report {
        healthy,
        cluster,
        nodes: lines.collect(),
        stores_short,
        redis: redis.pop(),
        level,
        processes,
        findings,
    };
    if args.json {
        report.findings.extend(findings_in(&report));
        let text = serde_json::to_string_pretty(&report)?;
        output::print(|out| writeln!(out, "{text}"))?;
    } else {
        output::print(|out| write_text(out, &report))?;
    }
    Ok(if healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Names what keeps the cluster below the lowest level at which this release serves.
fn held_below_oldest(map: &ShardMap, statuses: &Statuses, processes: &[Process]) -> Option<Check> {
    if map.level() >= OLDEST {
        return None;
    }
    let answers = reachable(statuses);
    let silent =
        map.nodes().filter(|(node, _)| !answers.contains(node)).map(|(node, _)| format!("node-{node} does not answer"));
    let older = processes.iter().filter(|it| it.level < LEVEL).map(|it| format!("{} runs {}", it.process, it.version));
    let level = format!("the cluster is at level {}, and this release serves from level {OLDEST}", map.level());
    let text = Vec::from_iter([level].into_iter().chain(silent).chain(older)).join("; ");
    let fix = "stop every process, then start all of them with this release. Remove a lost node with tertuliactl remove NODE --drain";
    Some(Check::problem("level", text, fix))
}

/// Turns the problems that the text output shows separately into findings, so that the JSON has one whenever `healthy`
/// is false.
fn findings_in(report: &Report) -> Vec<Check> {
    let of_node = |Line { node, error, state }: &Line| {
        let text = match state {
            None => error.clone().unwrap_or_default(),
            Some(State { role: role @ ("uninitialised" | "no leader"), .. }) => (*role).to_owned(),
            Some(State { stores_away: away, .. }) if !away.is_empty() => format!("store {} does not answer", away[0]),
            Some(it) if it.slots_serving != it.slots_owned => {
                format!("serves {} of {} slots", it.slots_serving, it.slots_owned)
            }
            Some(_) => return None,
        };
        Some(Check::problem(format!("node-{node}"), text, RUN_DOCTOR))
    };
    let of_stores = report.stores_short.iter().map(|short| Check::problem("stores", short.to_string(), RUN_DOCTOR));
    report.nodes.iter().filter_map(of_node).chain(of_stores).collect()
}

/// Prints a JSON report when no node can be found, so that scripts always get JSON.
pub fn print_unreachable(error: &anyhow::Error) -> anyhow::Result<()> {
    let findings = vec![Check::problem("cluster", format!("{error:#}"), RUN_DOCTOR)];
    let text = serde_json::to_string_pretty(&Report { findings, ..Report::default() })?;
    output::print(|out| writeln!(out, "{text}"))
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
    out.write_all(diagnosis::as_text(&report.findings).as_bytes())?;
    if report.processes.is_empty() {
        return Ok(());
    }
    writeln!(out, "\nlevel {}", report.level)?;
    processes::write_table(out, &report.processes)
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
