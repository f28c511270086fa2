//! `tertuliactl store`: sets which stores take part, where they are, and their share of the slots.

use std::{process::ExitCode, time::Duration};

use anyhow::{Context as _, bail, ensure};
use clap::{Args, Subcommand};
use futures_util::future::join_all;
use tertulia_connect::{Dsn, is_about_moves, locate_store};
use tertulia_runtime::config::{Config, StoreConfig};
use tertulia_shard_map::{
    Change, NewStore, NodeId, ShardMap, StoreId, StoreLocation, StoreState, TopologyChange, Weight,
};
use tertulia_wire::cluster::{Check, CheckScope, call};
use tokio::time::{Instant, sleep, timeout};
use tokio_postgres::config::TargetSessionAttrs;

use crate::{
    OutputArgs, doctor,
    location::LocationArgs,
    membership::{confirm, parse_weight, with_nodes},
    moves::{Pace, nodes_without_store, rebalance_with},
    nodes::Nodes,
    output,
};

/// Nodes read their configuration again every two seconds.
const OPENED_WITHIN: Duration = Duration::from_secs(6);
const REACHED_WITHIN: Duration = Duration::from_secs(30);
const OPENED_POLL: Duration = Duration::from_millis(200);
const PRIMARY_TIMEOUT: Duration = Duration::from_secs(5);
/// Identifies a running primary and its database. It differs even between a server and its copy.
const PRIMARY_IDENTITY: &str =
    "SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(), current_schema())";

#[derive(Debug, Subcommand)]
pub enum StoreCommand {
    /// Add a store: one at --dsn, or one that is in every node's configuration
    Add(AddArgs),
    /// Change a store's address or other connection settings; no process restarts
    Set(SetArgs),
    /// Give a store no more slots; tertuliactl rebalance then empties it
    Drain(DrainArgs),
    /// Give a store a larger or smaller share of the slots
    Weight(WeightArgs),
    /// Remove an empty store permanently
    Remove(RemoveArgs),
}

#[derive(Debug, Args)]
pub struct AddArgs {
    /// The store's number; with --dsn, the default is the next one
    #[arg(required_unless_present = "dsn")]
    store: Option<u32>,
    #[command(flatten)]
    location: LocationArgs,
    /// The store's name; the default is db-N
    #[arg(long, requires = "dsn")]
    name: Option<String>,
    /// The store's share of the slots relative to the other stores: 0.01 to 16
    #[arg(long, requires = "dsn", value_parser = parse_weight)]
    weight: Option<Weight>,
    /// Give the store its share of the slots, as tertuliactl rebalance does
    #[arg(long)]
    rebalance: bool,
    #[command(flatten)]
    pace: Pace,
}

#[derive(Debug, Args)]
pub struct SetArgs {
    /// The store's number
    store: u32,
    #[command(flatten)]
    location: LocationArgs,
}

#[derive(Debug, Args)]
pub struct DrainArgs {
    /// The store's number
    store: u32,
    /// Let the store hold slots again
    #[arg(long)]
    undo: bool,
}

#[derive(Debug, Args)]
pub struct WeightArgs {
    /// The store's number
    store: u32,
    /// The store's share of the slots relative to the other stores: 0.01 to 16
    #[arg(value_parser = parse_weight)]
    weight: Weight,
}

#[derive(Debug, Args)]
pub struct RemoveArgs {
    #[command(flatten)]
    confirmed: ConfirmedArgs,
    /// Move its slots to the other stores first
    #[arg(long)]
    drain: bool,
    #[command(flatten)]
    pace: Pace,
}

#[derive(Debug, Args)]
pub struct ConfirmedArgs {
    /// The store's number
    store: u32,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
}

pub async fn run(config: &Config, command: &StoreCommand) -> anyhow::Result<ExitCode> {
    with_nodes(config, async |nodes| match command {
        StoreCommand::Add(args) => add(config, nodes, args).await,
        StoreCommand::Set(args) => set(config, nodes, args).await,
        StoreCommand::Drain(args) => {
            let id = StoreId::new(args.store);
            let state = if args.undo { StoreState::Active } else { StoreState::Draining };
            nodes.propose(Change::SetStoreState { store: id, state }).await?;
            let held = nodes.newest_map().await?.held_by(id).count();
            done(&match state {
                StoreState::Active => format!("store {id} has {held} slots, and may get more"),
                StoreState::Draining => format!("store {id} has {held} slots; tertuliactl rebalance moves them away"),
            })
        }
        StoreCommand::Weight(args) => {
            let id = StoreId::new(args.store);
            nodes.propose(Change::SetStoreWeight { store: id, weight: args.weight }).await?;
            done("see tertuliactl plan; tertuliactl rebalance moves the slots")
        }
        StoreCommand::Remove(args) => remove(nodes, args).await,
    })
    .await
}

pub fn default_name(id: StoreId) -> String {
    format!("db-{id}")
}

async fn add(config: &Config, nodes: &Nodes, args: &AddArgs) -> anyhow::Result<ExitCode> {
    let map = nodes.newest_map().await?;
    let location = args.location.over(None)?;
    // Look for a store with this DSN, so that repeating the command adds no second one.
    let same =
        map.topology().locations.iter().find(|(_, known)| location.as_ref().is_some_and(|it| it.dsn == known.dsn));
    let id = args.store.map(StoreId::new).or(same.map(|(id, _)| *id)).unwrap_or_else(|| map.next_store_id());
    ensure!(same.is_none_or(|(known, _)| *known == id), "another store has that DSN");
    if let Some(location) = location {
        let name = args.name.clone().unwrap_or_else(|| default_name(id));
        let mut checks = check_location(nodes, id, &location).await?;
        if args.rebalance || map.topology().auto_rebalance.is_some() {
            checks.extend(check_sources(nodes, &map).await);
        }
        doctor::refuse(checks)?;
        let store = NewStore { id, name, weight: args.weight.unwrap_or_default() };
        nodes.propose(TopologyChange::AddStore { store, location }.into()).await?;
        // Every node has just reached the store, so a failure here most likely means a slow machine.
        let opened = until_open(nodes, id, REACHED_WITHIN).await;
        opened.with_context(|| format!("store {id} is added, but not in use yet; repeat this command"))?;
    } else {
        let entry =
            config.stores.get(&id).with_context(|| format!("the configuration has no [stores.{id}]; or give --dsn"))?;
        let opened = until_open(nodes, id, OPENED_WITHIN).await;
        // Check it even if it is unreachable, to print the cause.
        opened.and(doctor::refuse(check_configured(nodes, id).await))?;
        nodes.propose(Change::AddStore(NewStore { id, name: entry.name.clone(), weight: entry.weight })).await?;
    }
    if args.rebalance {
        eprintln!("store {id} is added");
        return rebalance_with(nodes, &args.pace, &OutputArgs { json: false }).await;
    }
    done(&match map.topology().auto_rebalance {
        Some(_) => format!("store {id} is added, and gets its share of the slots: see tertuliactl moves"),
        None => format!("store {id} is added; run tertuliactl rebalance to give it its share of the slots"),
    })
}

/// Waits until every node has opened the store, and reaches it.
async fn until_open(nodes: &Nodes, id: StoreId, limit: Duration) -> anyhow::Result<()> {
    let began = Instant::now();
    loop {
        let look = async {
            if let Some(Check { text, fix, .. }) =
                nodes_without_store(nodes, &*nodes.newest_map().await?, id).await.pop()
            {
                bail!("{text}: {}", fix.unwrap_or_default());
            }
            for (node, status) in nodes.statuses().await {
                let is_away = status.is_ok_and(|status| status.stores_away().any(|store| store == id));
                ensure!(
                    !is_away,
                    "store {id} is unreachable from node {node}: check its DSN and that its database exists"
                );
            }
            Ok(())
        };
        match look.await {
            Err(_) if began.elapsed() < limit => sleep(OPENED_POLL).await,
            outcome => return outcome,
        }
    }
}

/// Checks that every reachable node can use the store at this location.
async fn check_location(nodes: &Nodes, store: StoreId, location: &StoreLocation) -> anyhow::Result<Vec<Check>> {
    let asked: Vec<NodeId> = nodes.reachable().await;
    Ok(doctor::findings(nodes, &asked, call::processes::CheckLocation { store, location: location.clone() }).await)
}

/// Checks that a store of the nodes' configuration can serve. It uses the check for moves, the only one that accepts a
/// store that is not in the map, and drops the findings about moves.
async fn check_configured(nodes: &Nodes, store: StoreId) -> Vec<Check> {
    let asked = nodes.reachable().await;
    let mut checks = doctor::findings(nodes, &asked, CheckScope::MoveFrom(store)).await;
    checks.retain(|check| !is_about_moves(check));
    checks
}

/// Checks that the existing stores can be the sources of moves.
async fn check_sources(nodes: &Nodes, map: &ShardMap) -> Vec<Check> {
    let asked = nodes.reachable().await;
    let sources = map.stores().map(|(id, _)| id).filter(|id| map.held_by(*id).next().is_some());
    let check = |source| doctor::findings(nodes, &asked[..asked.len().min(1)], CheckScope::MoveFrom(source));
    join_all(sources.map(check)).await.concat()
}

async fn set(config: &Config, nodes: &Nodes, args: &SetArgs) -> anyhow::Result<ExitCode> {
    let (id, map) = (StoreId::new(args.store), nodes.newest_map().await?);
    let name = &map.store(id).with_context(|| format!("the cluster has no store {id}"))?.name;
    let location = args.location.over(map.topology().locations.get(&id))?.context("give --dsn")?;
    doctor::refuse(check_location(nodes, id, &location).await?)?;
    // Refuse if both addresses lead to different live primaries: nodes switch one by one, so each would get some
    // writes.
    let new = locate_store(name, &location, &config.cluster.secrets_dir)?;
    if let Some(old) = config.stores.get(&id)
        && let (Some(old), new) = tokio::join!(primary_of(old), primary_of(&new))
    {
        ensure!(
            Some(old) == new,
            "another server or database still takes writes for store {id} at its old address: stop it first. \
             To go back to a restored copy, stop every process, and run init --adopt with new nodes"
        );
    }
    nodes.propose(TopologyChange::SetStoreLocation { store: id, location }.into()).await?;
    done(&format!("the nodes now reach store {id} with these settings"))
}

/// `None` if no server takes writes there.
async fn primary_of(store: &StoreConfig) -> Option<String> {
    let mut dsn = Dsn::parse(store.dsn.expose()).ok()?;
    dsn.target_session_attrs(TargetSessionAttrs::ReadWrite);
    // An unnamed statement also works if the old address is a transaction pooler.
    let ask = async { dsn.connect().await?.query_typed(PRIMARY_IDENTITY, &[]).await };
    timeout(PRIMARY_TIMEOUT, ask).await.ok()?.ok()?.first()?.try_get(0).ok()
}

async fn remove(nodes: &Nodes, args: &RemoveArgs) -> anyhow::Result<ExitCode> {
    let (id, map) = (StoreId::new(args.confirmed.store), nodes.newest_map().await?);
    ensure!(map.store(id).is_some(), "the cluster has no store {id}");
    let held = map.held_by(id).count();
    ensure!(
        held == 0 || args.drain,
        "store {id} still has {held} slots: run tertuliactl store drain {id}, then tertuliactl rebalance; or add --drain"
    );
    ensure!(
        map.stores().any(|(other, it)| other != id && it.state == StoreState::Active),
        "no other store could have the slots"
    );
    if !args.confirmed.yes {
        confirm(&format!("Store {id} will be removed permanently, and its id cannot be reused."))?;
    }
    nodes.propose(Change::SetStoreState { store: id, state: StoreState::Draining }).await?;
    if args.drain && rebalance_with(nodes, &args.pace, &OutputArgs { json: false }).await? != ExitCode::SUCCESS {
        return Ok(ExitCode::FAILURE);
    }
    for (node, _) in map.nodes().filter(|(_, node)| node.home_store == id) {
        let store = nodes.next_map().await?.home_for_new_node().context("the cluster has no store")?;
        nodes.propose(Change::SetNodeHome { node, store }).await?;
    }
    nodes.propose(Change::RemoveStore { store: id }).await?;
    done(&match map.topology().locations.contains_key(&id) {
        true => format!("store {id} is removed: you can drop its database"),
        false => format!("store {id} is removed: delete it from the configuration, then stop it"),
    })
}

fn done(line: &str) -> anyhow::Result<ExitCode> {
    output::print(|out| writeln!(out, "{line}")).map(|()| ExitCode::SUCCESS)
}
