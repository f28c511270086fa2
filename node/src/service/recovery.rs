//! The node's part of `tertuliactl recover`: continuing without a majority that is lost for good.

use std::{collections::BTreeSet, sync::Arc};

use tertulia_runtime::clock::unix_time;
use tertulia_shard_map::{NodeId, RecoveryRefused, ShardMap, StoresEvidence, TopologyCopy};
use tertulia_wire::cluster::{LEVEL, RecoveredState, Refusal};

use super::Shared;
use crate::{cluster::losses, errors, store::StoreError};

impl Shared {
    /// Computes the shard map for the surviving nodes. It checks this node's map against all stores, because the lost
    /// nodes may have made changes that never reached this node.
    pub(super) async fn plan_recovery(&self, survivors: &BTreeSet<NodeId>) -> Result<ShardMap, Refusal> {
        let map = self.map_without_majority(|node| survivors.contains(&node)).await?;
        let (mut evidence, mut copies) = (StoresEvidence::default(), Vec::new());
        for (id, _) in map.stores() {
            let reading = async {
                let store = self.stores.get(&id).ok_or(StoreError::Unreadable("this node cannot open it"))?;
                let Some(record) = store.former().await? else { return Ok(None) };
                Ok::<_, StoreError>(Some((record, store.fences().await?)))
            };
            let read =
                reading.await.map_err(|error| Refusal::Invalid(format!("store {id}: {}", errors::chain(&error))))?;
            let Some((record, fences)) = read else { continue };
            if record.cluster != map.cluster() {
                return Err(Refusal::Invalid(format!("store {id} belongs to cluster {} now", record.cluster)));
            }
            evidence.level = evidence.level.max(record.level.unwrap_or_default());
            evidence.fences.extend(fences);
            copies.extend(record.topology);
        }
        if evidence.level > LEVEL {
            return Err(Refusal::Invalid(format!(
                "the stores are at level {}: upgrade the nodes first",
                evidence.level
            )));
        }
        evidence.copy = TopologyCopy::newest(&copies).cloned();
        map.after_lost_majority(survivors, &evidence, losses::new_revs(), unix_time().as_secs()).map_err(|refused| {
            Refusal::Invalid(match refused {
                RecoveryRefused::MissedMove(_) | RecoveryRefused::MissedStores => format!(
                    "{refused}: stop all processes, start the nodes with empty folders, and run tertuliactl init --adopt"
                ),
                other => other.to_string(),
            })
        })
    }

    pub(super) async fn recover(&self, state: RecoveredState) -> Result<(), Refusal> {
        let own = self.map.borrow().clone().ok_or(Refusal::NotInitialised)?;
        if own.cluster() != state.map.cluster() || state.map.node(self.node).is_none() {
            return Err(Refusal::Invalid("the recovered map is not for this node".to_owned()));
        }
        // The other survivors have already elected a leader, which has replicated the recovered map to this node.
        if own.version() >= state.map.version() {
            return Ok(());
        }
        self.map_without_majority(|node| state.map.node(node).is_some()).await?;
        tracing::warn!(nodes = ?Vec::from_iter(state.map.nodes().map(|(id, _)| id.get())), "continuing without the lost nodes");
        Ok(self.raft.recover(state).await?)
    }

    /// Returns this node's shard map, or refuses if Raft still has a working leader and so needs no recovery. A node
    /// without a Raft vote keeps reporting a dead leader, so it refuses only if that leader is among the survivors.
    async fn map_without_majority(&self, survives: impl Fn(NodeId) -> bool) -> Result<Arc<ShardMap>, Refusal> {
        if let Some(leader) = self.raft.status().leader
            && (survives(leader) || self.raft.votes())
            && self.raft.is_still_led().await
        {
            return Err(Refusal::Invalid(format!("node-{leader} has a majority behind it")));
        }
        self.map.borrow().clone().ok_or(Refusal::NotInitialised)
    }
}
