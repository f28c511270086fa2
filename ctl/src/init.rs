//! `tertuliactl init`: the one-time step that turns freshly started nodes into a cluster.

use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use clap::Args;
use tertulia_connect::may_be_starting;
use tertulia_runtime::{
    config::{Config, StoreConfig},
    rpc::CallError,
};
use tertulia_shard_map::{ClusterId, NewStore, NodeId, StoreId, Topology, Weight};
use tertulia_wire::cluster::{Founding, NodeStatus, call};

use crate::{
    adoption,
    found::{found, wait_for_first_seed},
    location::{LocationArgs, Redacted, store_and_dsn},
    membership::with_nodes,
    nodes::Nodes,
    output,
    ready::until_all_slots_are_served,
    stores,
};

#[derive(Debug, Args)]
pub struct InitArgs {
    /// How long to wait for the nodes
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    wait: u64,
    /// Adopt the stores, with all their data, of a cluster whose nodes have all lost their folders
    #[arg(long)]
    adopt: bool,
    #[command(flatten)]
    location: LocationArgs,
    /// With --adopt: the connection string of a store that has moved, or that the other stores do not list; can be repeated
    #[arg(long, value_name = "STORE=DSN", requires_all = ["adopt", "dsn"], value_parser = Redacted(store_and_dsn))]
    store: Vec<(StoreId, String)>,
    /// With --adopt: connect to the stores that the given ones name, without asking for confirmation
    #[arg(long, requires = "adopt")]
    yes: bool,
}

/// The call waits for the check of the stores, for an election and for the first map to be applied.
const INITIALISE_TIMEOUT: Duration = Duration::from_secs(20);
/// Adopting takes longer than initialising, because the node first reads every store.
pub const ADOPT_TIMEOUT: Duration = Duration::from_secs(60);
pub const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// A new cluster of the configured stores.
pub fn founding(config: &Config) -> Founding {
    let store =
        |(&id, store): (&StoreId, &StoreConfig)| NewStore { id, name: store.name.clone(), weight: store.weight };
    let (slots, stores) = (config.cluster.slots, config.stores.iter().map(store).collect());
    Founding { slots, stores, topology: Topology::default(), adopts: false }
}

pub async fn run(config: &Config, args: &InitArgs) -> anyhow::Result<()> {
    let (wait, location) = (Duration::from_secs(args.wait), args.location.over(None)?);
    let has_sections = !config.nodes.is_empty() || !config.stores.is_empty();
    ensure!(
        location.is_none() || !has_sections,
        "--dsn is for a configuration without [nodes] and [stores]: set the store's dsn there, and leave --dsn out"
    );
    ensure!(location.is_some() || has_sections, "the cluster needs a store: give --dsn");
    let mut founding = Founding { adopts: args.adopt, ..founding(config) };
    if let Some(location) = location {
        let id = StoreId::new(1);
        founding.stores.push(NewStore { id, name: stores::default_name(id), weight: Weight::ONE });
        founding.topology.locations.insert(id, location);
    }
    ensure!(!founding.stores.is_empty(), "the cluster needs a store: give it a section [stores.1]");
    if args.adopt && !has_sections {
        let seed = wait_for_first_seed(config, Instant::now() + wait).await?;
        if !seed.is_member() {
            founding = adoption::find_stores(&seed, &args.location, &args.store, args.yes).await?;
        }
    }
    let outcome = create(config, &founding, wait).await?;
    output::print(|out| match outcome {
        Initialisation::Made(cluster) => writeln!(out, "created cluster {cluster}"),
        Initialisation::Existed(cluster) => writeln!(out, "already initialised, as cluster {cluster}: nothing to do"),
    })
}

/// Configured nodes use their own configuration, and take only `adopts` from `founding`. An adoption has succeeded only
/// once every slot is served.
pub async fn create(config: &Config, founding: &Founding, wait: Duration) -> anyhow::Result<Initialisation> {
    let deadline = Instant::now() + wait;
    let outcome = match config.nodes.is_empty() {
        true => found(config, founding, deadline).await?,
        false => with_nodes(config, async |nodes| initialise(nodes, founding.adopts, deadline).await).await?,
    };
    if let (Initialisation::Made(cluster), true) = (&outcome, founding.adopts) {
        let served = until_all_slots_are_served(config, wait).await;
        served
            .with_context(|| format!("cluster {cluster} is created, but does not serve yet: see tertuliactl doctor"))?;
    }
    Ok(outcome)
}

/// The cluster of the nodes that answer now, if they have one.
pub async fn existing(config: &Config) -> Option<ClusterId> {
    let config = crate::discover::complete(config.clone(), crate::discover::Passwords::Unneeded).await.ok()?;
    let surveyed = crate::membership::with_nodes(&config, async |nodes| Ok(survey(nodes).await)).await.ok()?;
    if let Survey::Initialised(cluster) = surveyed { Some(cluster) } else { None }
}

pub enum Initialisation {
    Made(ClusterId),
    Existed(ClusterId),
}

async fn initialise(nodes: &Nodes, adopts: bool, deadline: Instant) -> anyhow::Result<Initialisation> {
    let first = nodes.ids().next().context("the configuration has no nodes")?;
    let (mut asked, mut has_hinted) = (false, false);
    loop {
        let problem = match survey(nodes).await {
            Survey::Initialised(cluster) if asked => return Ok(Initialisation::Made(cluster)),
            Survey::Initialised(cluster) => return Ok(Initialisation::Existed(cluster)),
            Survey::Away(node, error) => format!("node-{node}: {error}"),
            Survey::Empty => {
                asked = true;
                // Always ask the same node: two nodes asked at once could make two clusters.
                let made = match adopts {
                    true => nodes.ask(first, call::Adopt, ADOPT_TIMEOUT).await,
                    false => nodes.ask(first, call::Initialise, INITIALISE_TIMEOUT).await,
                };
                match made {
                    Ok(cluster) => return Ok(Initialisation::Made(cluster)),
                    Err(CallError::Refused(refusal)) if may_be_starting(&refusal.to_string()) => {
                        if !std::mem::replace(&mut has_hinted, true) {
                            eprintln!("waiting for the stores: {refusal}");
                        }
                        refusal.to_string()
                    }
                    Err(CallError::Refused(refusal)) if !refusal.is_transient() => match survey(nodes).await {
                        // An earlier attempt succeeded, but its answer was lost.
                        Survey::Initialised(cluster) => return Ok(Initialisation::Made(cluster)),
                        _ => bail!("node-{first} rejected the request: {refusal}"),
                    },
                    Err(error) => format!("node-{first}: {error}"),
                }
            }
        };
        if Instant::now() >= deadline {
            bail!("timed out: {problem}");
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

enum Survey {
    Initialised(ClusterId),
    /// Every node answers, and none has a cluster. A node of an old release may report no level.
    Empty,
    /// A node does not answer. It might belong to a cluster, so none may be created.
    Away(NodeId, CallError),
}

async fn survey(nodes: &Nodes) -> Survey {
    let statuses = nodes.statuses().await;
    let known =
        statuses.iter().find_map(|(_, status)| status.as_ref().ok().and_then(|status: &NodeStatus| status.cluster));
    if let Some(cluster) = known {
        return Survey::Initialised(cluster);
    }
    match statuses.into_iter().find_map(|(id, status)| Some((id, status.err()?))) {
        Some((id, error)) => Survey::Away(id, error),
        None => Survey::Empty,
    }
}
