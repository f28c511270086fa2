//! `tertuliactl rebalance`: hands the plan to the cluster, and watches the leader carry it out.

use std::{collections::BTreeSet, process::ExitCode};

use anyhow::Context as _;
use clap::{Args, ValueEnum};
use tertulia_runtime::config::Config;
use tertulia_shard_map::{self as map, MoveId, RebalanceEnd, TopologyChange, plan};

use super::{Pace, check_stores, watch::Watch};
use crate::{OutputArgs, membership::with_nodes, nodes::Nodes, output};

#[derive(Debug, Args)]
pub struct RebalanceArgs {
    /// Return once the cluster has the plan
    #[arg(long)]
    no_wait: bool,
    /// Begin no more moves of the running plan
    #[arg(long, conflicts_with = "no_wait")]
    cancel: bool,
    /// Whether the cluster starts a plan by itself whenever a store is added, drained or weighted
    #[arg(long, conflicts_with_all = ["no_wait", "cancel"])]
    auto: Option<Switch>,
    #[command(flatten)]
    pace: Pace,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

impl From<&Pace> for map::Pace {
    fn from(pace: &Pace) -> Self {
        Self { moves_at_once: pace.at_most, slots_per_move: pace.slots_per_move }
    }
}

/// Exit code 1 if the plan did not come to its end.
pub async fn rebalance(config: &Config, args: &RebalanceArgs) -> anyhow::Result<ExitCode> {
    with_nodes(config, async |nodes| {
        let change = match args {
            RebalanceArgs { cancel: true, .. } => TopologyChange::EndRebalance(RebalanceEnd::Cancelled),
            RebalanceArgs { auto: Some(switch), pace, .. } => {
                TopologyChange::SetAutoRebalance((*switch == Switch::On).then(|| pace.into()))
            }
            RebalanceArgs { no_wait: true, pace, .. } => checked_plan(nodes, pace).await?,
            RebalanceArgs { pace, output, .. } => return rebalance_with(nodes, pace, output).await,
        };
        nodes.propose(change.clone().into()).await?;
        output::print(|out| writeln!(out, "{}", change.describe(None)))?;
        Ok(ExitCode::SUCCESS)
    })
    .await
}

pub async fn rebalance_with(nodes: &Nodes, pace: &Pace, output: &OutputArgs) -> anyhow::Result<ExitCode> {
    nodes.propose(checked_plan(nodes, pace).await?.into()).await?;
    let mut watch = Watch::new(pace);
    loop {
        let map = nodes.next_map().await?;
        let running = map.topology().rebalance.context("the cluster has no plan")?;
        map.moves().filter(|(id, _)| *id > MoveId::from(running.began)).for_each(|(id, entry)| watch.add(id, entry));
        watch.follow(&map)?;
        let slots = running.slots_moved as usize;
        match running.end.filter(|_| watch.is_idle()) {
            None => watch.show_and_pause(nodes).await?,
            Some(RebalanceEnd::Done) => return watch.finish(output, slots, 0),
            Some(RebalanceEnd::Cancelled) => anyhow::bail!("the plan was cancelled after {slots} slots"),
            Some(RebalanceEnd::Aborted(_)) => {
                let aborted = watch.aborted().max(1);
                return watch.finish(output, slots, aborted);
            }
        }
    }
}

async fn checked_plan(nodes: &Nodes, pace: &Pace) -> anyhow::Result<TopologyChange> {
    let map = nodes.newest_map().await?;
    check_stores(nodes, &map, plan(&map).store_moves.iter().map(|it| (it.from, it.to)).collect::<BTreeSet<_>>())
        .await?;
    Ok(TopologyChange::BeginRebalance(pace.into()))
}
