//! Completes the configuration with the nodes and stores that only the shard map has, so that commands treat both alike.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, bail};
use futures_util::{StreamExt, stream::FuturesUnordered};
use tertulia_connect::locate_store;
use tertulia_runtime::{
    config::{Address, Config, NodeConfig},
    join::{Contact, resolve},
};
use tertulia_shard_map::{NodeId, ShardMap, StoreId, StoreLocation, Weight};
use tertulia_wire::cluster::join::{JoinReply, Members, Request};

use crate::nodes::{Nodes, operator};

/// How long to wait for more maps after the first, which may be stale. It is short, so that a dead node causes little
/// delay.
const OTHERS_WITHIN: Duration = Duration::from_millis(200);
const NO_CLUSTER: &str = "no node at --join belongs to a cluster. If the cluster runs on other machines, name one of them in \
     --join. For a new cluster run tertuliactl init, and after the loss of all nodes tertuliactl init --adopt";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Passwords {
    /// The command connects to the stores itself.
    Needed,
    Unneeded,
}

/// Adds the nodes and stores of the shard map. Fails only if no node is configured and no seed answers; otherwise the
/// command itself reports unreachable nodes.
pub async fn complete(mut config: Config, passwords: Passwords) -> anyhow::Result<Config> {
    if !config.join.seeds.is_empty() {
        match members(&config).await {
            Ok(members) => members.nodes.iter().try_for_each(|(id, address)| add_node(&mut config, *id, address))?,
            Err(error) if config.nodes.is_empty() => return Err(error),
            Err(_) => {}
        }
    }
    let Ok(nodes) = Nodes::connect(&config) else { return Ok(config) };
    let map = nodes.prompt_map(OTHERS_WITHIN).await;
    nodes.close().await;
    map.map_or(Ok(()), |map| add_all(&mut config, &map, passwords))?;
    Ok(config)
}

/// Adds only the stores of the shard map, with their passwords. That takes the operator's certificate.
pub async fn with_stores_of_map(mut config: Config) -> anyhow::Result<Config> {
    config.stores = complete(config.clone(), Passwords::Needed).await?.stores;
    Ok(config)
}

/// Asks each `--join` address about its cluster. Yields the responses as they arrive.
pub async fn ask_seeds(config: &Config) -> anyhow::Result<FuturesUnordered<impl Future<Output = Seed> + use<>>> {
    let (addresses, operator) = (resolve(config.join.seeds.iter().map(Address::as_str)).await, operator(config)?);
    anyhow::ensure!(!addresses.is_empty(), "no address in --join resolves");
    let ask = |address| {
        let operator = operator.clone();
        let members = async move {
            match Contact::as_member(address, &operator).await?.ask(&Request::Members).await? {
                JoinReply::Members(members) => Ok(members),
                JoinReply::Refused(refused) => Err(refused.into()),
                _ => bail!("unexpected answer"),
            }
        };
        async move { Seed { address, members: members.await.with_context(|| address.to_string()) } }
    };
    Ok(addresses.into_iter().map(ask).collect())
}

pub struct Seed {
    pub address: SocketAddr,
    pub members: anyhow::Result<Members>,
}

/// Adds a node of which only the cluster address matters; the other fields are placeholders.
pub fn add_node(config: &mut Config, id: NodeId, address: &str) -> anyhow::Result<()> {
    let address = Address::try_from(address.to_owned())?;
    let (admin_address, home_store) = (address.clone(), StoreId::default());
    let node = NodeConfig { cluster_address: address, admin_address, home_store, zone: None, weight: Weight::ONE };
    config.nodes.entry(id).or_insert(node);
    Ok(())
}

pub fn add_store(
    config: &mut Config,
    id: StoreId,
    name: &str,
    location: &StoreLocation,
    passwords: Passwords,
) -> anyhow::Result<()> {
    let password_secret = location.password_secret.clone().filter(|_| passwords == Passwords::Needed);
    let location = StoreLocation { password_secret, ..location.clone() };
    config.stores.insert(id, locate_store(name, &location, &config.cluster.secrets_dir)?);
    Ok(())
}

async fn members(config: &Config) -> anyhow::Result<Members> {
    let (mut seeds, mut silence, mut has_answered) = (ask_seeds(config).await?, None, false);
    while let Some(Seed { members, .. }) = seeds.next().await {
        match members {
            Ok(members) if members.slots.is_some() => return Ok(members),
            Ok(_) => has_answered = true,
            Err(error) => silence = Some(error.context("no node is responding")),
        }
    }
    Err(silence.filter(|_| !has_answered).unwrap_or_else(|| anyhow::anyhow!(NO_CLUSTER)))
}

fn add_all(config: &mut Config, map: &ShardMap, passwords: Passwords) -> anyhow::Result<()> {
    config.cluster.slots = map.slot_count();
    config.stores.retain(|id, _| !map.was_store_removed(*id));
    config.nodes.retain(|id, _| !map.was_node_removed(*id));
    map.nodes().try_for_each(|(id, node)| add_node(config, id, &node.address))?;
    for (id, store) in map.stores() {
        match map.topology().locations.get(&id) {
            Some(location) => add_store(config, id, &store.name, location, passwords)?,
            None if passwords == Passwords::Needed && !config.stores.contains_key(&id) => {
                bail!("neither the shard map nor the configuration has the DSN of store {id}")
            }
            None => {}
        }
    }
    Ok(())
}
