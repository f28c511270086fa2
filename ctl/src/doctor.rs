//! `tertuliactl doctor`: checks everything that the cluster depends on, and explains how to fix what is missing.
//!
//! Each process checks what it uses, with its own credentials and from its own machine. Only while no node answers does
//! this program try the stores and Redis itself.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    path::PathBuf,
    process::ExitCode,
    time::Duration,
};

use anyhow::ensure;
use clap::Args;
use futures_util::future::join_all;
use tertulia_connect::{Dsn, StoreUse, check_store, redis_client};
use tertulia_runtime::config::Config;
use tertulia_shard_map::{NodeId, RebalanceEnd, ShardMap};
use tertulia_wire::cluster::{Check, CheckScope, LEVEL, NodeStatus, PROBES, Severity, TOPOLOGY, call::Request};
use tokio::time::{Instant, sleep};

use crate::{
    OutputArgs, bundle,
    discover::{Passwords, complete},
    init::RETRY_INTERVAL,
    membership::with_nodes,
    nodes::{Nodes, Statuses, answering, names, operator, supporting},
    output,
    processes::{self, Process},
    ready::unserved_slots,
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
    let asked = async { with_nodes(&complete(config.clone(), Passwords::Unneeded).await?, examine).await };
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
    check: impl Request<Answer = Vec<Check>> + Clone,
) -> anyhow::Result<()> {
    refuse(findings(nodes, asked, check).await)
}

pub async fn findings(nodes: &Nodes, asked: &[NodeId], check: impl Request<Answer = Vec<Check>> + Clone) -> Vec<Check> {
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

pub const fn is_problem(check: &Check) -> bool {
    matches!(check.severity, Severity::Problem)
}

/// The nodes that can renew certificates.
pub fn issuers(by_node: &BTreeMap<NodeId, Vec<Check>>) -> BTreeSet<NodeId> {
    let issues = |checks: &[Check]| checks.iter().any(|it| it.subject == Check::ISSUER && !is_problem(it));
    by_node.iter().filter(|(_, checks)| issues(checks)).map(|(node, _)| *node).collect()
}

pub fn needs_issuer(map: &ShardMap) -> bool {
    !map.topology().joined.is_empty() || !map.topology().tokens.is_empty()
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
    let (asked, probers) = (supporting(&statuses, TOPOLOGY), supporting(&statuses, PROBES));
    let (of_nodes, of_others, of_paths, processes) = tokio::join!(
        ask_each(nodes, &asked, CheckScope::Node),
        findings(nodes, &asked[..asked.len().min(1)], CheckScope::Processes),
        findings(nodes, &probers[..probers.len().min(1)], CheckScope::Probe),
        processes::list(nodes, &statuses),
    );
    let of_cluster = judge_cluster(&statuses, map.as_deref(), issuers(&of_nodes).len());
    let of_processes = [processes::troubles(&processes), processes::differences(&processes)].concat();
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
    check: impl Request<Answer = Vec<Check>> + Clone,
) -> BTreeMap<NodeId, Vec<Check>> {
    let failed = |error| vec![Check::problem("nodes", format!("{error:#}"), "see the node's log")];
    let ask = async |node: &NodeId| (*node, nodes.check(*node, check.clone()).await.unwrap_or_else(failed));
    join_all(asked.iter().map(ask)).await.into_iter().collect()
}

/// Merges the nodes' findings. A finding names its nodes only if not all of them report it.
fn merge(by_node: BTreeMap<NodeId, Vec<Check>>) -> Vec<Check> {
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
fn missing_links(statuses: &Statuses) -> Vec<Check> {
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

fn judge_cluster(statuses: &Statuses, map: Option<&ShardMap>, issuers: usize) -> Vec<Check> {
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
    let Some(status) = status else { return checks };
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

    let zones = &map.topology().zones;
    let holds_half =
        |zone: &&String| 2 * voters.iter().filter(|node| zones.get(node) == Some(*zone)).count() >= voters.len();
    checks.push(match (voters.len(), zones.values().find(holds_half)) {
        _ if !is_led => {
            let lost = names(&silent).replace(' ', "");
            let fix = format!(
                "start a majority of the voters; if they are lost for good, run tertuliactl recover --lost {lost}"
            );
            Check::problem(
                "nodes",
                "have no leader with a majority",
                if has_majority { "check UDP between the nodes" } else { &fix },
            )
        }
        (..3, _) => Check::warning("nodes", "the cluster cannot survive the loss of a node", "run three nodes"),
        (_, Some(zone)) => Check::warning(
            "nodes",
            format!("the cluster cannot survive the loss of zone {zone}"),
            "run nodes in three zones",
        ),
        (voters, None) => Check::ok("nodes", format!("{}, of which {voters} vote", map.nodes().len())),
    });
    let processes = status.levels.iter().flat_map(|levels| &levels.processes);
    let versions =
        Vec::from_iter(processes.map(|it| it.version.as_deref().unwrap_or("0.1")).collect::<BTreeSet<_>>()).join(", ");
    let text = format!("{versions}, at level {}", map.level());
    checks.push(match versions.contains(',') || map.level() < LEVEL {
        true => Check::warning("versions", text, "finish the upgrade, and remove cluster.level_max"),
        false => Check::ok("versions", text),
    });
    if needs_issuer(map) && issuers < map.nodes().len().min(2) {
        let severity = if issuers == 0 { Severity::Problem } else { Severity::Warning };
        let text = format!("{issuers} of the nodes can renew certificates");
        let fix = "copy issuer.pem and issuer.key into tls.dir on two nodes or more";
        checks.push(Check { severity, ..Check::warning(Check::ISSUER, text, fix) });
    }
    if let Some(end @ RebalanceEnd::Aborted(_)) = map.topology().rebalance.and_then(|plan| plan.end) {
        checks.push(Check::warning("rebalancing", end.to_string(), "tertuliactl rebalance"));
    }
    checks
}

async fn check_from_here(config: &Config) -> Vec<Check> {
    let unusable = |subject: &str, error: anyhow::Error| {
        vec![Check::problem(subject, format!("{error:#}"), "correct the configuration")]
    };
    let stores = config.stores.iter().map(async |(id, store)| {
        let (subject, parse) = (format!("store {id}"), || anyhow::Ok(Dsn::parse(store.dsn.expose())?));
        match config.require_secrets("stores").map_err(Into::into).and_then(|()| parse()) {
            Ok(dsn) => check_store(&subject, &dsn, StoreUse::Serve, config.cluster.slots).await,
            Err(error) => unusable(&subject, error),
        }
    });
    let redis = match config.require_secrets("redis").and_then(|()| redis_client(&config.redis)) {
        Ok(redis) => redis.check().await,
        Err(error) => unusable("Redis", error.into()),
    };
    [join_all(stores).await.concat(), redis].concat()
}

pub fn as_text(checks: &[Check]) -> String {
    let width = checks.iter().map(|check| check.subject.len()).max().unwrap_or_default();
    let mut text = String::new();
    for Check { severity, subject, text: what, fix } in checks {
        let severity = match severity {
            Severity::Problem => "problem",
            Severity::Warning => "warning",
            Severity::Ok => "ok",
        };
        // Writing to a `String` cannot fail.
        let _ = writeln!(text, "{severity:<7}  {subject:<width$}  {what}");
        let _ = fix.iter().try_for_each(|fix| writeln!(text, "{:<7}  {:<width$}  fix: {fix}", "", ""));
    }
    text
}
