//! `tertuliactl nodes`, `stores`, `plan` and `raft`: list the members, their slots and the planned changes.

use std::{
    collections::BTreeSet,
    io::{self, Write},
    process::ExitCode,
};

use anyhow::Context as _;
use clap::{Args, Subcommand};
use serde::Serialize;
use serde_json::json;
use tertulia_runtime::{config::Config, rpc::CallError};
use tertulia_shard_map::{NodeId, NodeState, Outages, Plan, StoreId, StoreState, plan_around};
use tertulia_wire::cluster::{MembershipChange, NodeStatus};

use crate::{
    OutputArgs,
    hot::{BusySlot, hot_slots, map_and_rates},
    membership::{confirm, parse_node, with_nodes},
    nodes::Nodes,
    output,
};

#[derive(Debug, Serialize)]
struct NodeLine {
    node: NodeId,
    address: String,
    state: &'static str,
    weight: f64,
    home_store: StoreId,
    /// The number of its starts; 0 if it has joined but never started.
    incarnation: u64,
    slots_owned: usize,
    /// Whether it answers this command.
    answers: bool,
}

#[derive(Debug, Serialize)]
struct StoreLine {
    store: StoreId,
    name: String,
    state: &'static str,
    weight: f64,
    slots: usize,
    /// The nodes whose home store this is.
    nodes: Vec<NodeId>,
    /// Whether every reachable node can reach it.
    answers: bool,
}

pub async fn nodes(config: &Config, args: &OutputArgs) -> anyhow::Result<()> {
    let nodes = Nodes::connect(config)?;
    let map = nodes.newest_map().await;
    let statuses = nodes.statuses().await;
    nodes.close().await;
    let map = map?;
    let answers = |node| statuses.iter().any(|(id, status)| *id == node && status.is_ok());
    let line = |(node, entry): (NodeId, &tertulia_shard_map::NodeEntry)| NodeLine {
        node,
        address: entry.address.clone(),
        state: match entry.state {
            NodeState::Active => "active",
            NodeState::Draining => "draining",
        },
        weight: entry.weight.as_f64(),
        home_store: entry.home_store,
        incarnation: entry.incarnation.get(),
        slots_owned: map.owned_by(node).count(),
        answers: answers(node),
    };
    let lines: Vec<NodeLine> = map.nodes().map(line).collect();
    print(args, &lines, |out| {
        writeln!(
            out,
            "{:<6} {:<24} {:<9} {:>6} {:>6} {:>7} {:>6}  answers",
            "node", "address", "state", "weight", "home", "starts", "slots"
        )?;
        lines.iter().try_for_each(|it| {
            writeln!(
                out,
                "{:<6} {:<24} {:<9} {:>6} {:>6} {:>7} {:>6}  {}",
                it.node,
                it.address,
                it.state,
                it.weight,
                it.home_store,
                it.incarnation,
                it.slots_owned,
                if it.answers { "yes" } else { "no" }
            )
        })
    })
}

/// Exit code 1 if a store does not answer.
pub async fn stores(config: &Config, args: &OutputArgs) -> anyhow::Result<ExitCode> {
    let nodes = Nodes::connect(config)?;
    let (map, statuses) = (nodes.newest_map().await, nodes.statuses().await);
    nodes.close().await;
    let map = map?;
    let away: BTreeSet<StoreId> = statuses
        .into_iter()
        .filter_map(|(_, status)| status.ok())
        .flat_map(|it| it.stores_away().collect::<Vec<_>>())
        .filter(|store| map.store(*store).is_some())
        .collect();
    let line = |(store, entry): (StoreId, &tertulia_shard_map::StoreEntry)| StoreLine {
        store,
        name: entry.name.clone(),
        state: match entry.state {
            StoreState::Active => "active",
            StoreState::Draining => "draining",
        },
        weight: entry.weight.as_f64(),
        slots: map.held_by(store).count(),
        nodes: map.nodes().filter(|(_, node)| node.home_store == store).map(|(id, _)| id).collect(),
        answers: !away.contains(&store),
    };
    let lines: Vec<StoreLine> = map.stores().map(line).collect();
    print(args, &lines, |out| {
        writeln!(
            out,
            "{:<6} {:<16} {:<9} {:>6} {:>6}  {:<7}  nodes",
            "store", "name", "state", "weight", "slots", "answers"
        )?;
        lines.iter().try_for_each(|it| {
            let nodes: Vec<String> = it.nodes.iter().map(ToString::to_string).collect();
            let (nodes, answers) = (nodes.join(", "), if it.answers { "yes" } else { "no" });
            let StoreLine { store, name, state, weight, slots, .. } = it;
            writeln!(out, "{store:<6} {name:<16} {state:<9} {weight:>6} {slots:>6}  {answers:<7}  {nodes}")
        })
    })?;
    Ok(if away.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Prints the plan. Exit code 1 if it is not empty.
pub async fn plan_of(config: &Config, args: &OutputArgs) -> anyhow::Result<ExitCode> {
    let nodes = Nodes::connect(config)?;
    let (known, statuses) = tokio::join!(map_and_rates(&nodes), nodes.statuses());
    nodes.close().await;
    let (map, rates) = known?;
    let outages = Outages { cut_off: cut_off(&statuses), ..Outages::default() };
    let (planned, hot) = (plan_around(&map, &outages), hot_slots(&map, &rates));
    print(args, &as_json(&planned, &hot), |out| {
        writeln!(out, "{planned}")?;
        // List hot slots separately, because the plan balances only the number of slots, not their load.
        hot.iter().try_for_each(|slot| writeln!(out, "{slot}"))
    })?;
    Ok(if planned.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The nodes that cannot reach a store that others reach. The controller gives them none of its slots.
fn cut_off(statuses: &[(NodeId, Result<NodeStatus, CallError>)]) -> BTreeSet<(NodeId, StoreId)> {
    let seen = || statuses.iter().filter_map(|(node, status)| Some((*node, status.as_ref().ok()?)));
    let away = seen().flat_map(|(node, status)| status.stores_away().map(move |store| (node, store)));
    away.filter(|(_, store)| seen().any(|(_, status)| status.stores_away().all(|away| away != *store))).collect()
}

fn as_json(plan: &Plan, hot: &[BusySlot]) -> serde_json::Value {
    let moves = plan
        .store_moves
        .iter()
        .map(|it| json!({ "slot": it.slot, "from_store": it.from, "to_store": it.to, "then_owner": it.then_owner }));
    let changes = plan.owner_changes.iter().map(
        |it| json!({ "slot": it.change.slot, "from_node": it.from, "to_node": it.change.to, "why": it.to_string() }),
    );
    json!({
        "version": plan.version,
        "store_moves": moves.collect::<Vec<_>>(),
        "owner_changes": changes.collect::<Vec<_>>(),
        "hot_slots": hot,
    })
}

#[derive(Debug, Subcommand)]
pub enum RaftCommand {
    /// List the members and their progress; exit code 1 if a voter does not answer
    Members(OutputArgs),
    /// Add a configured node to Raft, as a voter unless there are five already; tertuliactl join does this too
    Add(RaftNodeArgs),
    /// Remove a node's vote; tertuliactl remove does this too
    Remove(RaftRemoveArgs),
    /// Make the leader write a snapshot now
    Snapshot,
}

#[derive(Debug, Args)]
pub struct RaftNodeArgs {
    /// The node, such as node-2 or 2
    #[arg(value_parser = parse_node)]
    node: NodeId,
}

#[derive(Debug, Args)]
pub struct RaftRemoveArgs {
    /// The node, such as node-2 or 2
    #[arg(value_parser = parse_node)]
    node: NodeId,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

#[derive(Debug, Serialize)]
struct RaftLine {
    node: NodeId,
    address: String,
    votes: bool,
    leads: bool,
    /// The index of the last log entry applied to its map; absent if it does not answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    applied: Option<u64>,
}

pub async fn raft(config: &Config, command: &RaftCommand) -> anyhow::Result<ExitCode> {
    let (change, done) = match command {
        RaftCommand::Members(args) => return raft_members(config, args).await,
        RaftCommand::Add(RaftNodeArgs { node }) => {
            let entry = config.nodes.get(node).with_context(|| format!("the configuration has no [nodes.{node}]"))?;
            let address = entry.cluster_address.to_string();
            (MembershipChange::Add { node: *node, address }, format!("node-{node} is a Raft member"))
        }
        RaftCommand::Remove(RaftRemoveArgs { node, yes }) => {
            if !yes {
                confirm(&format!("node-{node} will stop voting, so the cluster may tolerate fewer node failures."))?;
            }
            (MembershipChange::Remove { node: *node }, format!("node-{node} is not a voter"))
        }
        RaftCommand::Snapshot => (MembershipChange::Snapshot, "the leader is writing a snapshot".to_owned()),
    };
    with_nodes(config, async |nodes| nodes.change_membership(change).await).await?;
    output::print(|out| writeln!(out, "{done}"))?;
    Ok(ExitCode::SUCCESS)
}

async fn raft_members(config: &Config, args: &OutputArgs) -> anyhow::Result<ExitCode> {
    let nodes = Nodes::connect(config)?;
    let statuses = nodes.statuses().await;
    nodes.close().await;
    let answered: Vec<NodeStatus> = statuses.into_iter().filter_map(|(_, status)| status.ok()).collect();
    // The node with the highest applied index has the newest membership.
    let best = answered.iter().max_by_key(|status| status.raft_applied).context("no node is responding")?;
    let lines: Vec<RaftLine> = best
        .raft_members
        .iter()
        .map(|member| RaftLine {
            node: member.node,
            address: member.address.clone(),
            votes: member.is_voter,
            leads: best.raft_leader == Some(member.node),
            applied: answered.iter().find(|status| status.node == member.node).map(|status| status.raft_applied),
        })
        .collect();
    print(args, &lines, |out| {
        writeln!(out, "{:<6} {:<24} {:<8} applied", "node", "address", "role")?;
        lines.iter().try_for_each(|it| {
            let role = match (it.leads, it.votes) {
                (true, _) => "leader",
                (false, true) => "voter",
                (false, false) => "learner",
            };
            let applied = it.applied.map_or_else(|| "not responding".to_owned(), |index| index.to_string());
            writeln!(out, "{:<6} {:<24} {role:<8} {applied}", it.node, it.address)
        })
    })?;
    let is_well = lines.iter().all(|line| !line.votes || line.applied.is_some());
    Ok(if is_well { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn print(
    args: &OutputArgs,
    value: &impl Serialize,
    text: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> anyhow::Result<()> {
    if args.json {
        let json = serde_json::to_string_pretty(value)?;
        output::print(|out| writeln!(out, "{json}"))
    } else {
        output::print(text)
    }
}
