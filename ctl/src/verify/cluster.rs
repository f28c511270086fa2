//! The reachable part of the cluster: the newest map, and the stores that answer.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context as _, bail};
use tertulia_shard_map::{ShardMap, Slot, StoreId};
use tokio::time::Instant;

use super::{
    fence::{FenceStatus, compare},
    store::{Snapshot, Store, StoreAccess},
};
use crate::nodes::Nodes;

/// How long an unreachable store is skipped, so that not every slot waits for it.
const AWAY: Duration = Duration::from_secs(30);

pub struct Cluster<'a> {
    pub map: Box<ShardMap>,
    nodes: &'a Nodes,
    accesses: &'a BTreeMap<StoreId, StoreAccess>,
    stores: BTreeMap<StoreId, Store>,
    /// The unreachable stores, with the time and the error.
    away: BTreeMap<StoreId, (Instant, String)>,
}

impl<'a> Cluster<'a> {
    pub fn new(map: Box<ShardMap>, nodes: &'a Nodes, accesses: &'a BTreeMap<StoreId, StoreAccess>) -> Self {
        Self { map, nodes, accesses, stores: BTreeMap::new(), away: BTreeMap::new() }
    }

    /// Fetches the map again. If no node answers, the old one is kept.
    pub async fn refresh(&mut self) {
        if let Ok(map) = self.nodes.newest_map().await
            && map.version() > self.map.version()
        {
            self.map = map;
        }
    }

    /// Connects to the store unless it is connected.
    pub async fn connect(&mut self, id: StoreId) -> anyhow::Result<()> {
        if self.stores.get(&id).is_some_and(|store| !store.is_closed()) {
            return Ok(());
        }
        self.stores.remove(&id);
        if let Some((_, why)) = self.away.get(&id).filter(|(since, _)| since.elapsed() < AWAY) {
            bail!("{why}");
        }
        let access = self.accesses.get(&id).with_context(|| format!("the configuration has no [stores.{id}]"))?;
        match Store::connect(access, id, &self.map).await {
            Ok(store) => {
                self.stores.insert(id, store);
                Ok(())
            }
            Err(error) => {
                self.away.insert(id, (Instant::now(), format!("{error:#}")));
                Err(error)
            }
        }
    }

    /// Connects to all stores in the map. Failures are reported when a store is used.
    pub async fn connect_all(&mut self) {
        let ids: Vec<StoreId> = self.map.stores().map(|(id, _)| id).collect();
        for id in ids {
            drop(self.connect(id).await);
        }
    }

    pub fn connected(&self) -> impl Iterator<Item = &Store> {
        self.stores.values()
    }

    pub fn store(&self, id: StoreId) -> anyhow::Result<&Store> {
        self.stores.get(&id).context("not connected to the store")
    }

    /// The store that holds a slot.
    pub fn store_of(&self, slot: Slot) -> anyhow::Result<&Store> {
        self.store(self.map.slot(slot).store)
    }

    /// Opens a snapshot for single rows of a slot. Returns `None` if the slot has moved or its store does not answer.
    pub async fn lookup_snapshot(&self, slot: Slot) -> Option<Snapshot<'_>> {
        let snapshot = self.store_of(slot).ok()?.lookup_snapshot(slot).await.ok()??;
        if compare(&snapshot.fence, &self.map, slot) == FenceStatus::Fits {
            return Some(snapshot);
        }
        drop(snapshot.end().await);
        None
    }
}
