//! `tertuliactl join`, `drain`, `weight`, `home` and `remove`: set which nodes own slots, and how many. The cluster's
//! controller moves the slots while the command shows the progress.

use std::{
    io::{self, BufRead as _, IsTerminal as _, Write as _},
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use tertulia_runtime::config::Config;
use tertulia_shard_map::{Change, NewNode, NodeId, NodeState, ShardMap, StoreId, TopologyChange, Weight, plan};
use tertulia_wire::cluster::MembershipChange;
use tokio::time::{Instant, sleep};

use crate::{nodes::Nodes, output, preflight, progress::Progress};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Parses text such as `node-2` or `2`.
pub fn parse_node(text: &str) -> Result<NodeId, String> {
    let number = text.trim_prefix("node-");
    number.parse().map(NodeId::new).map_err(|_| "expected a node, such as node-2 or 2".to_owned())
}

pub fn parse_weight(text: &str) -> Result<Weight, String> {
    let number: f64 = text.parse().map_err(|_| "not a number".to_owned())?;
    Weight::try_from(number).map_err(|error| error.to_string())
}

#[derive(Debug, Args)]
pub struct Watching {
    /// Return without waiting for the slots to move
    #[arg(long)]
    no_wait: bool,
    /// How long to wait for the slots to move
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    wait: u64,
}

#[derive(Debug, Args)]
pub struct JoinArgs {
    /// The node; it must be running, and be in both this configuration and its own
    #[arg(value_parser = parse_node)]
    node: NodeId,
    #[command(flatten)]
    watching: Watching,
}

#[derive(Debug, Args)]
pub struct DrainArgs {
    /// The node, such as node-2 or 2
    #[arg(value_parser = parse_node)]
    node: NodeId,
    /// Let the node own slots again
    #[arg(long)]
    undo: bool,
    #[command(flatten)]
    watching: Watching,
}

#[derive(Debug, Args)]
pub struct WeightArgs {
    /// The node, such as node-2 or 2
    #[arg(value_parser = parse_node)]
    node: NodeId,
    /// The node's share of the slots relative to the other nodes: 0.01 to 16
    #[arg(value_parser = parse_weight)]
    weight: Weight,
    #[command(flatten)]
    watching: Watching,
}

#[derive(Debug, Args)]
pub struct RemoveArgs {
    /// The node, such as node-2 or 2
    #[arg(value_parser = parse_node)]
    node: NodeId,
    /// Drain the node first
    #[arg(long)]
    drain: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    watching: Watching,
}

#[derive(Debug, Args)]
pub struct HomeArgs {
    /// The node, such as node-2 or 2
    #[arg(value_parser = parse_node)]
    node: NodeId,
    /// The number of the store whose slots the node should prefer
    store: u32,
    #[command(flatten)]
    watching: Watching,
}

pub async fn join(config: &Config, args: &JoinArgs) -> anyhow::Result<()> {
    let id = args.node;
    let entry = config.nodes.get(&id).with_context(|| format!("the configuration has no [nodes.{id}]"))?;
    let address = entry.cluster_address.to_string();
    with_nodes(config, async |nodes| {
        let map = nodes.newest_map().await?;
        if map.node(id).is_none() {
            let node = NewNode { id, address: address.clone(), home_store: entry.home_store, weight: entry.weight };
            nodes.propose(Change::AddNode(node)).await?;
        }
        // Add the node to Raft first: it starts only once Raft has sent it a shard map.
        nodes.change_membership(MembershipChange::Add { node: id, address: address.clone() }).await?;
        print_line(&format!("node-{id} is a Raft member"));
        until_balanced(nodes, &args.watching, id).await
    })
    .await
}

pub async fn drain(config: &Config, args: &DrainArgs) -> anyhow::Result<()> {
    let state = if args.undo { NodeState::Active } else { NodeState::Draining };
    with_nodes(config, async |nodes| {
        if !args.undo {
            preflight::before_drain(nodes, &*nodes.newest_map().await?, args.node).await?;
        }
        nodes.propose(Change::SetNodeState { node: args.node, state }).await?;
        until_balanced(nodes, &args.watching, args.node).await
    })
    .await
}

pub async fn weigh(config: &Config, args: &WeightArgs) -> anyhow::Result<()> {
    with_nodes(config, async |nodes| {
        nodes.propose(Change::SetNodeWeight { node: args.node, weight: args.weight }).await?;
        until_balanced(nodes, &args.watching, args.node).await
    })
    .await
}

pub async fn home(config: &Config, args: &HomeArgs) -> anyhow::Result<()> {
    with_nodes(config, async |nodes| {
        nodes.propose(Change::SetNodeHome { node: args.node, store: StoreId::new(args.store) }).await?;
        until_balanced(nodes, &args.watching, args.node).await
    })
    .await
}

pub async fn remove(config: &Config, args: &RemoveArgs) -> anyhow::Result<()> {
    let id = args.node;
    with_nodes(config, async |nodes| {
        let map = nodes.newest_map().await?;
        ensure!(map.node(id).is_some(), "the cluster has no node-{id}");
        let owned = map.owned_by(id).count();
        ensure!(
            owned == 0 || args.drain,
            "node-{id} still owns {owned} slots: run tertuliactl drain node-{id} first, or add --drain"
        );
        preflight::before_remove(nodes, &map, id).await?;
        if !args.yes {
            confirm(&format!("node-{id} will be removed permanently, and its id cannot be reused."))?;
        }
        nodes.propose(TopologyChange::RetireNode { node: id }.into()).await?;
        until_removed(nodes, &args.watching, id, map.topology().joined.contains_key(&id)).await
    })
    .await
}

pub async fn with_nodes<T>(config: &Config, work: impl AsyncFnOnce(&Nodes) -> anyhow::Result<T>) -> anyhow::Result<T> {
    let nodes = Nodes::connect(config)?;
    let outcome = work(&nodes).await;
    nodes.close().await;
    outcome
}

/// Watches the controller until every slot has the owner it should have.
async fn until_balanced(nodes: &Nodes, watching: &Watching, node: NodeId) -> anyhow::Result<()> {
    let deadline = Instant::now() + Duration::from_secs(watching.wait);
    let mut printed = String::new();
    loop {
        let map = nodes.next_map().await?;
        let progress = progress(&map, node);
        if progress != printed {
            print_line(&progress);
            printed = progress;
        }
        // A node that is joining owns nothing before it has started.
        let has_started = map.node(node).is_some_and(|entry| entry.incarnation.get() > 0);
        if watching.no_wait || has_started && plan(&map).owner_changes.is_empty() {
            let owned = map.owned_by(node).count();
            return output::print(|out| writeln!(out, "node-{node} owns {owned} slots"));
        }
        if Instant::now() > deadline {
            bail!("timed out after {} s: {printed}; the controller continues in the background", watching.wait);
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Watches the leader, which drains and removes the node.
async fn until_removed(nodes: &Nodes, watching: &Watching, node: NodeId, has_joined: bool) -> anyhow::Result<()> {
    let (deadline, mut shown) = (Instant::now() + Duration::from_secs(watching.wait), Progress::new());
    loop {
        let map = nodes.next_map().await?;
        if map.was_node_removed(node) {
            let rest = if has_joined { "folder" } else { "section from the configuration" };
            return output::print(|out| {
                writeln!(out, "node-{node} is removed, and stops by itself: delete its {rest}")
            });
        }
        ensure!(map.topology().leaving.contains(&node), "the removal of node-{node} was cancelled");
        if watching.no_wait {
            return output::print(|out| writeln!(out, "node-{node} is leaving"));
        }
        ensure!(
            Instant::now() < deadline,
            "timed out after {} s: {}; the leader continues in the background",
            watching.wait,
            progress(&map, node)
        );
        shown.show([progress(&map, node)].into_iter())?;
        sleep(POLL_INTERVAL).await;
    }
}

fn progress(map: &ShardMap, node: NodeId) -> String {
    let (owned, left) = (map.owned_by(node).count(), plan(map).owner_changes.len());
    format!("node-{node} owns {owned} slots, {left} have yet to change owner")
}

/// Prints progress to standard error.
fn print_line(line: &str) {
    eprintln!("{line}");
}

pub fn confirm(what: &str) -> anyhow::Result<()> {
    ensure!(io::stdin().is_terminal(), "{what} Pass --yes to confirm without a terminal");
    eprint!("{what} Type yes: ");
    io::stderr().flush()?;
    let mut answer = String::new();
    io::stdin().lock().read_line(&mut answer)?;
    ensure!(answer.trim() == "yes", "nothing was changed");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_argument_is_accepted_with_or_without_the_node_prefix() {
        assert_eq!(parse_node("node-2"), Ok(NodeId::new(2)));
        assert_eq!(parse_node("2"), Ok(NodeId::new(2)));
        for bad in ["", "node-", "router-1", "-1", "two"] {
            assert!(parse_node(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_weight_is_within_its_bounds() {
        assert!(parse_weight("0.5").is_ok());
        for bad in ["", "heavy", "0", "-1", "17"] {
            assert!(parse_weight(bad).is_err(), "{bad}");
        }
    }
}
