//! `tertuliactl doctor`: checks everything that the cluster depends on, and says how to mend what is missing.
//!
//! Each process checks what it uses, with its own credentials and from its own machine. Only while no node answers does this
//! program try the stores and Redis itself.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    process::ExitCode,
};

use anyhow::ensure;
use futures_util::future::join_all;
use tertulia_connect::{Dsn, StoreUse, check_store, redis_client};
use tertulia_runtime::{config::Config, rpc::CallError};
use tertulia_shard_map::{NodeId, RebalanceEnd, ShardMap};
use tertulia_wire::cluster::{Check, CheckScope, LEVEL, NodeStatus, Severity, call::Request};

use crate::{
    OutputArgs,
    discover::{Passwords, complete},
    membership::with_nodes,
    nodes::{Nodes, checkers, operator},
    output,
};

type Statuses = [(NodeId, Result<NodeStatus, CallError>)];

/// Exit code 1 if something does not work. Warnings do not change it.
pub async fn run(config: &Config, args: &OutputArgs) -> anyhow::Result<ExitCode> {
    let asked = async { with_nodes(&complete(config.clone(), Passwords::Unneeded).await?, ask_cluster).await };
    let (mut checks, has_checked) = asked.await.unwrap_or_else(|error| {
        (vec![Check::problem("cluster", format!("{error:#}"), "start the nodes, and check --join and [tls]")], false)
    });
    if !has_checked {
        checks.extend(check_from_here(config).await);
    }
    checks.extend(operator(config).map(|identity| Check { subject: "operator".to_owned(), ..identity.check() }));
    let checks = Check::tidy(checks);
    let text = if args.json { serde_json::to_string_pretty(&checks)? + "\n" } else { as_text(&checks) };
    output::print(|out| out.write_all(text.as_bytes()))?;
    Ok(if checks.iter().any(is_problem) { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

/// Has these nodes run the same check, and fails with every problem that they find. Warnings are only printed.
pub async fn require(
    nodes: &Nodes,
    asked: &[NodeId],
    check: impl Request<Answer = Vec<Check>> + Clone,
) -> anyhow::Result<()> {
    let mut checks = Check::tidy(merge(ask_each(nodes, asked, check).await));
    checks.retain(|check| check.severity != Severity::Ok);
    eprint!("{}", as_text(&checks));
    ensure!(!checks.iter().any(is_problem), "nothing was changed: mend the problems above first");
    Ok(())
}

const fn is_problem(check: &Check) -> bool {
    matches!(check.severity, Severity::Problem)
}

/// Also says whether any node has run its checks.
async fn ask_cluster(nodes: &Nodes) -> anyhow::Result<(Vec<Check>, bool)> {
    let (statuses, map) = tokio::join!(nodes.statuses(), nodes.newest_map());
    let asked = checkers(&statuses);
    let (of_nodes, of_others) = tokio::join!(
        ask_each(nodes, &asked, CheckScope::Node),
        ask_each(nodes, &asked[..asked.len().min(1)], CheckScope::Processes),
    );
    let issues = |checks: &&Vec<Check>| checks.iter().any(|it| it.subject == Check::ISSUER && !is_problem(it));
    let issuers = of_nodes.values().filter(issues).count();
    let of_cluster = judge_cluster(&statuses, map.ok().as_deref(), issuers);
    Ok(([of_cluster, merge(of_nodes), merge(of_others)].concat(), !asked.is_empty()))
}

async fn ask_each(
    nodes: &Nodes,
    asked: &[NodeId],
    check: impl Request<Answer = Vec<Check>> + Clone,
) -> BTreeMap<NodeId, Vec<Check>> {
    let failed = |error| vec![Check::problem("nodes", format!("{error:#}"), "see the node's log")];
    let ask = async |node: &NodeId| (*node, nodes.check(*node, check.clone()).await.unwrap_or_else(failed));
    join_all(asked.iter().map(ask)).await.into_iter().collect()
}

/// Names the nodes only for what some of them have not found.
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

fn judge_cluster(statuses: &Statuses, map: Option<&ShardMap>, issuers: usize) -> Vec<Check> {
    let mut checks = Vec::new();
    for (node, error) in statuses.iter().filter_map(|(node, status)| Some((node, status.as_ref().err()?))) {
        let fix = format!("start it, or run tertuliactl remove node-{node} --drain");
        checks.push(Check::problem("nodes", format!("node-{node}: {error}"), fix));
    }
    let newest =
        statuses.iter().filter_map(|(_, status)| status.as_ref().ok()).max_by_key(|status| status.raft_applied);
    let Some(status) = newest else { return checks };
    let Some(map) = map else {
        return [checks, vec![Check::problem("cluster", "is not initialised", "tertuliactl init")]].concat();
    };

    let voters: Vec<NodeId> = status.raft_members.iter().filter(|it| it.is_voter).map(|it| it.node).collect();
    let zones = &map.topology().zones;
    let holds_half =
        |zone: &&String| 2 * voters.iter().filter(|node| zones.get(node) == Some(*zone)).count() >= voters.len();
    checks.push(match (status.raft_leader, voters.len(), zones.values().find(holds_half)) {
        (None, ..) => Check::problem("nodes", "have no leader", "start a majority of the voters"),
        (_, ..3, _) => Check::warning("nodes", "the cluster cannot survive the loss of a node", "run three nodes"),
        (_, _, Some(zone)) => Check::warning(
            "nodes",
            format!("the cluster cannot survive the loss of zone {zone}"),
            "run nodes in three zones",
        ),
        (_, voters, None) => Check::ok("nodes", format!("{}, of which {voters} vote", map.nodes().len())),
    });
    let processes = status.levels.iter().flat_map(|levels| &levels.processes);
    let versions =
        Vec::from_iter(processes.map(|it| it.version.as_deref().unwrap_or("0.1")).collect::<BTreeSet<_>>()).join(", ");
    let text = format!("{versions}, at level {}", map.level());
    checks.push(match versions.contains(',') || map.level() < LEVEL {
        true => Check::warning("versions", text, "finish the upgrade, and remove cluster.level_max"),
        false => Check::ok("versions", text),
    });
    let has_joiners = !map.topology().joined.is_empty() || !map.topology().tokens.is_empty();
    if has_joiners && issuers < map.nodes().len().min(2) {
        let text = format!("{issuers} of the nodes can renew certificates");
        checks.push(Check::warning(
            Check::ISSUER,
            text,
            "copy issuer.pem and issuer.key into tls.dir on two nodes or more",
        ));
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

fn as_text(checks: &[Check]) -> String {
    let width = checks.iter().map(|check| check.subject.len()).max().unwrap_or_default();
    let mut text = String::new();
    for Check { severity, subject, text: what, fix } in checks {
        let severity = match severity {
            Severity::Problem => "problem",
            Severity::Warning => "warning",
            Severity::Ok => "ok",
        };
        // A String takes whatever is written.
        let _ = writeln!(text, "{severity:<7}  {subject:<width$}  {what}");
        let _ = fix.iter().try_for_each(|fix| writeln!(text, "{:<7}  {:<width$}  fix: {fix}", "", ""));
    }
    text
}
