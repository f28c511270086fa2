//! Starts the lanes of each store, and finds the one that commits a slot.

use std::time::Duration;

use tertulia_runtime::{config::Config, tasks::TaskSpec};
use tertulia_shard_map::{Slot, StoreId};

use super::append::{self, LaneHandle, LaneOutputs, LaneSettings};
use crate::{
    cluster::peers::Peers,
    store::{LaneConnection, LaneId, PerStore, Stores},
};

/// The append lanes of every store. Cheap to clone.
#[derive(Clone)]
pub struct Lanes {
    by_store: PerStore<Vec<LaneHandle>>,
}

impl Lanes {
    pub fn start(config: &Config, stores: &Stores, outputs: LaneOutputs, peers: Peers) -> Self {
        let (tuning, conversations) = (config.node.clone(), config.conversation_rules());
        let by_store = stores.each(move |store, tasks| {
            let start = |index: usize| {
                let (handle, inputs) = LaneHandle::new(tuning.append_queue_bytes);
                let settings = LaneSettings {
                    batch_max: tuning.append_batch_max,
                    mark_interval: Duration::from_millis(tuning.mark_interval_ms),
                    journal_delay: Duration::from_millis(tuning.write_behind_ms),
                    fanout_limit: tuning.fanout_limit,
                    conversations,
                };
                let lane = LaneConnection::new(store.clone(), LaneId::append(index as u8));
                let task = append::run(lane, settings, inputs, outputs.clone(), peers.clone(), tasks.token());
                tasks.spawn(TaskSpec::fatal(format!("append lane {index} of store {}", store.id())), task);
                handle
            };
            (0..tuning.append_lanes_per_store).map(start).collect()
        });
        Self { by_store }
    }

    /// A slot always goes to the same lane.
    pub fn of(&self, store: StoreId, slot: Slot) -> Option<LaneHandle> {
        let lanes = self.by_store.get(&store)?;
        lanes.get(slot.index() % lanes.len().max(1)).cloned()
    }

    /// The bytes that are queued or being committed in a store's lanes.
    pub fn queued_bytes(&self, store: StoreId) -> u64 {
        self.by_store.get(&store).map_or(0, |lanes| lanes.iter().map(|lane| lane.queued_bytes() as u64).sum())
    }
}
