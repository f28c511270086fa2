//! Makes a cluster of a node that was started with `--join`. The other nodes then join it by themselves.

use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail};
use futures_util::StreamExt;
use tertulia_runtime::{
    config::{Config, JoinConfig},
    join::Contact,
    rpc::CallError,
    tls::Identity,
};
use tertulia_shard_map::{ClusterId, NodeId, StoreId, StoreLocation};
use tertulia_wire::cluster::{
    Founding, call,
    join::{self, Members, Request, StoreRecord},
};
use tokio::time::sleep;

use crate::{
    discover::{Seed, add_node, ask_seeds},
    doctor,
    init::{ADOPT_TIMEOUT, Initialisation, RETRY_INTERVAL},
    membership::with_nodes,
    nodes::operator,
};

/// When to print a hint about an unreachable node. A node that is just starting answers sooner.
const HINT_AFTER: Duration = Duration::from_secs(5);

/// The one node to ask: a member of a cluster, or the node that is to be the first.
pub struct FirstSeed {
    address: SocketAddr,
    members: Members,
    operator: Identity,
}

impl FirstSeed {
    pub const fn is_member(&self) -> bool {
        self.members.slots.is_some()
    }

    /// Has the node inspect a database. `None` means that it is empty.
    pub async fn inspect(
        &self,
        store: StoreId,
        location: Option<&StoreLocation>,
    ) -> anyhow::Result<Option<StoreRecord>> {
        match self.ask(&Request::InspectStore { store, location: location.cloned() }).await? {
            join::JoinReply::Store { problems, record } => doctor::refuse(problems).map(|()| record.map(|it| *it)),
            other => bail!("{} did not inspect store {store}: {other:?}", self.address),
        }
    }

    async fn ask(&self, request: &Request) -> anyhow::Result<join::JoinReply> {
        let asked = async { Contact::as_member(self.address, &self.operator).await?.ask(request).await };
        asked.await.with_context(|| self.address.to_string())
    }

    /// Fails if another cluster still uses the stores. It runs before the node gets its id, which cannot be undone.
    async fn refuse_stores_in_use(&self, founding: &Founding) -> anyhow::Result<()> {
        for id in founding.stores.iter().map(|store| store.id) {
            let Some(record) = self.inspect(id, founding.topology.locations.get(&id)).await? else {
                continue;
            };
            let cluster = record.cluster;
            if let Some(writer) = record.writers.first() {
                let nodes = record.topology.map(|copy| Vec::from_iter(copy.nodes.into_values()).join(","));
                bail!(
                    "store {id} belongs to cluster {cluster}, which is running ({writer} writes to it). To add this machine to it, \
                     start its process and tertuliactl with --join {}. To replace that cluster, stop all its processes first",
                    nodes.as_deref().unwrap_or("and the addresses of its nodes")
                );
            }
            if !founding.adopts {
                bail!(
                    "store {id} belongs to cluster {cluster}. If its nodes still have their folders, start them. If all are lost, \
                     run init --adopt to keep its data in a new cluster"
                );
            }
        }
        Ok(())
    }

    /// The configuration with only this node, which is given the first id if it has none.
    async fn as_first_node(&self, config: &Config) -> anyhow::Result<Config> {
        let id = match self.members.own {
            Some(id) => id,
            None => match self.ask(&Request::BecomeFirst).await? {
                join::JoinReply::BecomeFirst => NodeId::new(1),
                _ => bail!("{} has joined a cluster meanwhile", self.address),
            },
        };
        let mut config = config.clone();
        config.nodes.clear();
        add_node(&mut config, id, &self.address.to_string())?;
        Ok(config)
    }
}

/// Can be repeated after an interruption.
pub async fn found(config: &Config, founding: &Founding, deadline: Instant) -> anyhow::Result<Initialisation> {
    let mut seed = wait_for_first_seed(config, deadline).await?;
    if !seed.is_member() {
        seed.refuse_stores_in_use(founding).await?;
    }
    loop {
        let problem = match seed.as_first_node(config).await {
            Ok(config) => match ask(&config, founding).await? {
                Ok(initialisation) => return Ok(initialisation),
                Err(problem) => problem.into(),
            },
            Err(problem) => problem,
        };
        if Instant::now() >= deadline {
            return Err(problem.context("timed out"));
        }
        sleep(RETRY_INTERVAL).await;
        seed = wait_for_first_seed(config, deadline).await?;
    }
}

pub async fn wait_for_first_seed(config: &Config, deadline: Instant) -> anyhow::Result<FirstSeed> {
    // Without a certificate, waiting does not help.
    let operator = operator(config)?;
    let mut hint_at = Some(Instant::now() + HINT_AFTER);
    loop {
        match first_seed(config).await {
            Ok((address, members)) => return Ok(FirstSeed { address, members, operator }),
            Err(problem) if Instant::now() >= deadline => return Err(problem.context("timed out")),
            Err(problem) => {
                if hint_at.take_if(|at| *at <= Instant::now()).is_some() {
                    eprintln!("waiting for every seed to answer: {problem:#}");
                }
                sleep(RETRY_INTERVAL).await;
            }
        }
    }
}

async fn first_seed(config: &Config) -> anyhow::Result<(SocketAddr, Members)> {
    let (mut answers, mut silent) = (Vec::new(), Vec::new());
    for Seed { address, members } in ask_seeds(config).await?.collect::<Vec<_>>().await {
        match members {
            Ok(members) => answers.push((address, members)),
            Err(error) => silent.push((address, error)),
        }
    }
    // Always choose the same seed: two first nodes could create two clusters.
    answers.sort_by_key(|(address, members)| (members.slots.is_none(), members.own.is_none(), *address));
    let has_member = answers.first().is_some_and(|(_, members)| members.slots.is_some());
    // A silent seed might belong to a cluster, so wait for it, unless its port was only a guess.
    let is_guess = |address: &SocketAddr| {
        let ports = [config.join.cluster_port, JoinConfig::CLUSTER_PORT];
        let is_other_port = |other: &SocketAddr| other.ip() == address.ip() && ports.contains(&other.port());
        ports.contains(&address.port()) && answers.iter().any(|(other, _)| is_other_port(other))
    };
    if let Some((_, error)) = silent.into_iter().find(|(address, _)| !has_member && !is_guess(address)) {
        let Some((answering, _)) = answers.first() else { return Err(error) };
        bail!(
            "{error:#}. Start that node; or, if it belongs to no running cluster, repeat this with only --join {answering}"
        );
    }
    answers.into_iter().next().context("there is no seed")
}

/// Asks the node to create the cluster. The inner error is temporary, and can be retried.
async fn ask(config: &Config, founding: &Founding) -> anyhow::Result<Result<Initialisation, CallError>> {
    with_nodes(config, async |nodes| {
        let Some((node, status)) = nodes.statuses().await.pop() else { bail!("there is no node") };
        let cluster: Option<ClusterId> = match status {
            Ok(status) => status.cluster,
            Err(error) => return Ok(Err(error)),
        };
        if let Some(cluster) = cluster {
            return Ok(Ok(Initialisation::Existed(cluster)));
        }
        for (&store, location) in &founding.topology.locations {
            doctor::require(nodes, &[node], call::processes::CheckLocation { store, location: location.clone() })
                .await?;
        }
        match nodes.ask(node, founding.clone(), ADOPT_TIMEOUT).await {
            Ok(cluster) => Ok(Ok(Initialisation::Made(cluster))),
            Err(CallError::Refused(refusal)) if !refusal.is_transient() => {
                bail!("node-{node} rejected the request: {refusal}")
            }
            Err(error) => Ok(Err(error)),
        }
    })
    .await
}
