//! `tertuliactl recover`: continues with the nodes that are left, after a majority is lost for good.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Context as _, ensure};
use clap::Args;
use futures_util::future::join_all;
use tertulia_runtime::config::Config;
use tertulia_shard_map::{NodeId, ShardMap};
use tertulia_wire::cluster::{Check, NodeStatus, RecoveredState, call::processes::PlanRecovery};
use tokio::time::{Instant, sleep};

use crate::{
    doctor,
    init::RETRY_INTERVAL,
    membership::{confirm, parse_node, with_nodes},
    nodes::{Nodes, Statuses, answering, names},
    output,
    ready::until_all_slots_are_served,
};

/// Planning a recovery takes long, because the node reads every store.
const PLAN_TIMEOUT: Duration = Duration::from_secs(60);
const INSTALL_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
pub struct RecoverArgs {
    /// Every node that does not answer, such as node-2,node-3. They can never return under these ids
    #[arg(long, value_name = "NODES", required = true, value_delimiter = ',', value_parser = parse_node)]
    lost: Vec<NodeId>,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    /// How long to wait until every slot is served
    #[arg(long, value_name = "SECONDS", default_value_t = 120)]
    wait: u64,
}

pub async fn run(config: &Config, args: &RecoverArgs) -> anyhow::Result<()> {
    let lost = BTreeSet::from_iter(args.lost.iter().copied());
    let survivors = with_nodes(config, async |nodes| {
        let (map, statuses) = tokio::join!(nodes.newest_map(), nodes.statuses());
        let map = map.context("no node is left that has the shard map: see tertuliactl init --adopt")?;
        let survivors = BTreeSet::from_iter(map.nodes().map(|(id, _)| id).filter(|id| !lost.contains(id)));
        if !lost.iter().all(|node| map.was_node_removed(*node)) {
            doctor::refuse(obstacles(&map, &statuses, &lost))?;
            if !args.yes {
                confirm(&format!("{} will be removed permanently. Make sure that they are stopped.", names(&lost)))?;
            }
            recover(nodes, &survivors).await?;
        }
        Ok(survivors)
    })
    .await?;
    let served = until_all_slots_are_served(config, Duration::from_secs(args.wait)).await;
    served.context("the lost nodes are removed, but the cluster does not serve yet: see tertuliactl doctor")?;
    output::print(|out| {
        writeln!(out, "every slot is served, by {}: add nodes, and run tertuliactl doctor", names(&survivors))
    })
}

fn obstacles(map: &ShardMap, statuses: &Statuses, lost: &BTreeSet<NodeId>) -> Vec<Check> {
    let mut checks = Vec::new();
    let mut problem = |text: String, fix: &str| checks.push(Check::problem("recovery", text, fix));
    let answers = BTreeSet::from_iter(answering(statuses).map(|it| it.node));
    for node in lost.iter().filter(|node| map.node(**node).is_none() && !map.was_node_removed(**node)) {
        problem(format!("the cluster has no node-{node}"), "correct --lost");
    }
    for (node, _) in map.nodes() {
        match (lost.contains(&node), answers.contains(&node)) {
            (true, true) => problem(format!("node-{node} answers"), "leave it out of --lost"),
            (false, false) => problem(format!("node-{node} does not answer"), "start it, or add it to --lost"),
            _ => {}
        }
    }
    let members = answering(statuses).max_by_key(|it| it.raft_applied).into_iter().flat_map(|it| &it.raft_members);
    let voters = BTreeSet::from_iter(members.filter(|member| member.is_voter).map(|member| member.node));
    if 2 * voters.intersection(&answers).count() > voters.len() {
        problem(
            "a majority of the voters answers".to_owned(),
            "remove a lost node with tertuliactl remove NODE --drain",
        );
    }
    checks
}

async fn recover(nodes: &Nodes, survivors: &BTreeSet<NodeId>) -> anyhow::Result<()> {
    // Fetch the statuses again, because the confirmation may have taken long.
    let statuses = nodes.statuses().await;
    let highest = |of: fn(&NodeStatus) -> u64| answering(&statuses).map(of).max().unwrap_or_default();
    let newest = answering(&statuses).max_by_key(|it| it.map_version).context("no node is responding")?.node;
    let planned = nodes.ask(newest, PlanRecovery { survivors: survivors.clone() }, PLAN_TIMEOUT).await;
    let map = planned.with_context(|| format!("nothing was changed: node-{newest}"))?;
    let version = map.version();
    let state = RecoveredState { map, term: highest(|it| it.raft_term), index: highest(|it| it.raft_applied) };
    let installs = join_all(survivors.iter().map(|node| nodes.ask(*node, state.clone(), INSTALL_TIMEOUT))).await;
    // One success is enough: that node replicates the state to the others.
    if installs.iter().all(Result::is_err) {
        installs.into_iter().collect::<Result<(), _>>()?;
    }
    let deadline = Instant::now() + INSTALL_TIMEOUT;
    while nodes.prompt_map(RETRY_INTERVAL).await.is_none_or(|map| map.version() < version) {
        ensure!(Instant::now() < deadline, "no node has the recovered shard map: repeat this command");
        sleep(RETRY_INTERVAL).await;
    }
    Ok(())
}
