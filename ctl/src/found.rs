//! Makes a cluster of a node that was started with `--join`. The other nodes then join it by themselves.

use std::time::Instant;

use anyhow::{Context as _, bail};
use futures_util::StreamExt;
use tertulia_runtime::{config::Config, join::Contact, rpc::CallError};
use tertulia_shard_map::{ClusterId, NodeId};
use tertulia_wire::cluster::{
    Founding, call,
    join::{self, Members, Request},
};
use tokio::time::sleep;

use crate::{
    discover::{Seed, add_node, ask_seeds},
    doctor,
    init::{ADOPT_LIMIT, Initialisation, RETRY_INTERVAL},
    membership::with_nodes,
    nodes::operator,
};

/// Can be repeated after an interruption.
pub async fn found(config: &Config, founding: &Founding, deadline: Instant) -> anyhow::Result<Initialisation> {
    // Without a certificate, waiting does not help.
    operator(config)?;
    loop {
        let problem = match first_node(config).await {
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
    }
}

/// The configuration with the one node to ask: a member of a cluster, or the node that is to be the first.
async fn first_node(config: &Config) -> anyhow::Result<Config> {
    let mut seeds: Vec<Seed> = ask_seeds(config).await?.collect().await;
    // The same choice each time: two first nodes could make two clusters.
    seeds.sort_by_key(|seed| {
        (seed.members.as_ref().map(|it| (it.slots.is_none(), it.own.is_none())).unwrap_or((true, true)), seed.address)
    });
    let is_member = seeds[0].members.as_ref().is_ok_and(|members| members.slots.is_some());
    let (address, mut seeds) = (seeds[0].address, seeds.into_iter().map(|seed| seed.members));
    let first = seeds.next().context("there is no seed")??;
    if !is_member {
        // One that does not answer might belong to a cluster.
        seeds.try_for_each(|members| members.map(drop))?;
    }
    let id = match first {
        Members { own: Some(id), .. } => id,
        Members { own: None, .. } => {
            match Contact::as_operator(address, &operator(config)?).await?.ask(&Request::BecomeFirst).await? {
                join::Answer::BecomeFirst => NodeId::new(1),
                _ => bail!("{address} has joined a cluster meanwhile"),
            }
        }
    };
    let mut config = config.clone();
    config.nodes.clear();
    add_node(&mut config, id, &address.to_string())?;
    Ok(config)
}

/// The inner error may pass.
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
        match nodes.ask(node, founding.clone(), ADOPT_LIMIT).await {
            Ok(cluster) => Ok(Ok(Initialisation::Made(cluster))),
            Err(CallError::Refused(refusal)) if !refusal.is_transient() => {
                bail!("node-{node} rejected the request: {refusal}")
            }
            Err(error) => Ok(Err(error)),
        }
    })
    .await
}
