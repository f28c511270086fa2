//! `tertuliactl doctor`: checks everything that the cluster depends on, and explains how to fix what is missing.
//!
//! Each process checks what it uses, with its own credentials and from its own machine. Only while no node answers does
//! this program try the stores and Redis itself.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    process::ExitCode,
    time::Duration,
};

use anyhow::ensure;
use clap::Args;
use futures_util::future::join_all;
use tertulia_connect::{Dsn, StoreUse, check_store, redis_client};
use tertulia_runtime::{
    config::Config,
    diagnosis::{
        Process, as_text, cluster_faults, differences, is_problem, issuers, merge, missing_links, troubles,
        unserved_slots,
    },
};
use tertulia_shard_map::{NodeId, RebalanceEnd, ShardMap};
use tertulia_wire::cluster::{Check, CheckScope, LEVEL, NodeStatus, Severity, call::Request};
use tokio::time::{Instant, sleep};

use crate::{
    OutputArgs, bundle,
    discover::{Passwords, complete},
    init::RETRY_INTERVAL,
    membership::with_nodes,
    nodes::{Nodes, answering, operator, reachable},
    output, processes,
};

/// Longer than slots take to change their owner, and processes to connect again.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, Args)]
pub struct DoctorArgs {
    #[command(flatten)]
    output: OutputArgs,
    /// Also write a file for a bug report: findings, processes, the shard map and metrics, without secrets or messages
    #[arg(long, value_name = "FILE")]
    bundle: Option<PathBuf>,
    /// Only have each node post a test message to monitor.webhook_url, and call monitor.heartbeat_url
    #[arg(long, conflicts_with = "bundle")]
    test_alert: bool,
}

#[derive(Default)]
pub struct Examination {
    pub checks: Vec<Check>,
    pub processes: Vec<Process>,
    pub statuses: Vec<NodeStatus>,
    pub map: Option<Box<ShardMap>>,
    /// Whether any node has run its checks.
    has_checked: bool,
}

/// Exit code 1 if something does not work. Warnings do not change it.
pub async fn run(config: &Config, args: &DoctorArgs) -> anyhow::Result<ExitCode> {
    let ask = async |nodes: &Nodes| if args.test_alert { test_alert(nodes).await } else { examine(nodes).await };
    let asked = async { with_nodes(&complete(config.clone(), Passwords::Unneeded).await?, ask).await };
    let mut found = asked.await.unwrap_or_else(|error| {
        let check = Check::problem("cluster", format!("{error:#}"), "start the nodes, and check --join and [tls]");
        Examination { checks: vec![check], ..Examination::default() }
    });
    if !found.has_checked {
        found.checks.extend(check_from_here(config).await);
    }
    found.checks.extend(operator(config).map(|identity| Check { subject: "operator".to_owned(), ..identity.check() }));
    found.checks = Check::tidy(found.checks);
    output::print(|out| {
        if args.output.json {
            return writeln!(out, "{}", serde_json::to_string_pretty(&found.checks)?);
        }
        out.write_all(as_text(&found.checks).as_bytes())?;
        if found.processes.is_empty() {
            return Ok(());
        }
        writeln!(out)?;
        processes::write_table(out, &found.processes)
    })?;
    if let Some(file) = &args.bundle {
        bundle::write(file, &found).await?;
    }
    Ok(if found.checks.iter().any(is_problem) { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// Has these nodes run the same check, and fails with every problem that they find. Warnings are only printed.
pub async fn require(
    nodes: &Nodes,
    asked: &[NodeId],
    check: impl Request<Reply = Vec<Check>> + Clone,
) -> anyhow::Result<()> {
    refuse(findings(nodes, asked, check).await)
}

pub async fn findings(nodes: &Nodes, asked: &[NodeId], check: impl Request<Reply = Vec<Check>> + Clone) -> Vec<Check> {
    merge(ask_each(nodes, asked, check).await)
}

/// Prints the problems and warnings, and fails if there is a problem.
pub fn refuse(checks: Vec<Check>) -> anyhow::Result<()> {
    let mut checks = Check::tidy(checks);
    checks.retain(|check| check.severity != Severity::Ok);
    eprint!("{}", as_text(&checks));
    ensure!(!checks.iter().any(is_problem), "nothing was changed: fix the problems above first");
    Ok(())
}

async fn examine(nodes: &Nodes) -> anyhow::Result<Examination> {
    let deadline = Instant::now() + HAND_OVER_TIMEOUT;
    let (statuses, map) = loop {
        let (statuses, map) = tokio::join!(nodes.statuses(), nodes.newest_map());
        let is_unserved = map.as_ref().is_ok_and(|map| unserved_slots(map, &statuses) > 0);
        if !is_unserved && missing_links(&statuses).is_empty() || Instant::now() > deadline {
            break (statuses, map.ok());
        }
        sleep(RETRY_INTERVAL).await;
    };
    let asked = reachable(&statuses);
    let (of_nodes, of_others, of_paths) = tokio::join!(
        ask_each(nodes, &asked, CheckScope::Node),
        findings(nodes, &asked[..asked.len().min(1)], CheckScope::Processes),
        findings(nodes, &asked[..asked.len().min(1)], CheckScope::Probe),
    );
    // List the processes after the checks, so that their reports include a write that timed out during a check.
    let processes = processes::list(nodes, &statuses).await;
    let mut of_cluster = cluster_faults(&statuses, map.as_deref(), issuers(&of_nodes).len());
    if let (Some(status), Some(map)) = (answering(&statuses).max_by_key(|status| status.raft_applied), &map) {
        of_cluster.extend(advise(status, map));
    }
    let of_processes = [troubles(&processes), differences(&processes)].concat();
    Ok(Examination {
        checks: [of_cluster, missing_links(&statuses), merge(of_nodes), of_others, of_paths, of_processes].concat(),
        processes,
        statuses: answering(&statuses).cloned().collect(),
        map,
        has_checked: !asked.is_empty(),
    })
}

pub async fn ask_each(
    nodes: &Nodes,
    asked: &[NodeId],
    check: impl Request<Reply = Vec<Check>> + Clone,
) -> BTreeMap<NodeId, Vec<Check>> {
    let failed = |error| vec![Check::problem("nodes", format!("{error:#}"), "see the node's log")];
    let ask = async |node: &NodeId| (*node, nodes.check(*node, check.clone()).await.unwrap_or_else(failed));
    join_all(asked.iter().map(ask)).await.into_iter().collect()
}

/// Judges how the cluster is set up. The routine checks leave this out, because it can be intended.
fn advise(status: &NodeStatus, map: &ShardMap) -> Vec<Check> {
    let voters = Vec::from_iter(status.raft_members.iter().filter(|it| it.is_voter).map(|it| it.node));
    let zones = &map.topology().zones;
    let holds_half =
        |zone: &&String| 2 * voters.iter().filter(|node| zones.get(node) == Some(*zone)).count() >= voters.len();
    let mut checks = vec![match (voters.len(), zones.values().find(holds_half)) {
        (..3, _) => Check::warning("nodes", "the cluster cannot survive the loss of a node", "run three nodes"),
        (_, Some(zone)) => Check::warning(
            "nodes",
            format!("the cluster cannot survive the loss of zone {zone}"),
            "run nodes in three zones",
        ),
        (voters, None) => Check::ok("nodes", format!("{}, of which {voters} vote", map.nodes().len())),
    }];
    let processes = status.levels.iter().flat_map(|levels| &levels.processes);
    let versions = Vec::from_iter(processes.map(|it| it.version.as_str()).collect::<BTreeSet<_>>()).join(", ");
    let text = format!("{versions}, at level {}", map.level());
    checks.push(match versions.contains(',') || map.level() < LEVEL {
        true => Check::warning("versions", text, "finish the upgrade, and remove cluster.level_max"),
        false => Check::ok("versions", text),
    });
    if let Some(end @ RebalanceEnd::Aborted(_)) = map.topology().rebalance.and_then(|plan| plan.end) {
        checks.push(Check::warning("rebalancing", end.to_string(), "tertuliactl rebalance"));
    }
    checks
}

/// Any node may come to run the routine checks, so all are asked.
async fn test_alert(nodes: &Nodes) -> anyhow::Result<Examination> {
    let asked = nodes.reachable().await;
    ensure!(!asked.is_empty(), "no node answers");
    let checks = findings(nodes, &asked, CheckScope::TestAlert).await;
    Ok(Examination { checks, has_checked: true, ..Examination::default() })
}

async fn check_from_here(config: &Config) -> Vec<Check> {
    let unusable = |subject: &str, error: anyhow::Error| {
        vec![Check::problem(subject, format!("{error:#}"), "correct the configuration")]
    };
    let purpose = if config.stores.len() == 1 { StoreUse::Sole } else { StoreUse::Serve };
    let stores = config.stores.iter().map(async |(id, store)| {
        let (subject, parse) = (format!("store {id}"), || anyhow::Ok(Dsn::parse(store.dsn.expose())?));
        match config.require_secrets("stores").map_err(Into::into).and_then(|()| parse()) {
            Ok(dsn) => check_store(&subject, &dsn, purpose, config.cluster.slots).await,
            Err(error) => unusable(&subject, error),
        }
    });
    let redis = match config.require_secrets("redis").and_then(|()| redis_client(&config.redis)) {
        Ok(redis) => redis.check().await,
        Err(error) => unusable("Redis", error.into()),
    };
    [join_all(stores).await.concat(), redis].concat()
}
