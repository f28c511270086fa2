//! Keeps this node's entry in the shard map up to date: its incarnation, address and zone.

use std::time::Duration;

use tertulia_shard_map::{Change, ShardMap, TopologyChange};
use tertulia_wire::cluster::OLDEST;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::{cluster::raft::Raft, errors, store::Writer};

const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_millis(250);

pub struct Announcement {
    pub writer: Writer,
    pub address: String,
    pub zone: Option<String>,
}

impl Announcement {
    /// Proposes changes until the map matches. The node cannot serve its slots before the map has its incarnation.
    pub async fn run(self, raft: Raft, stop: CancellationToken) -> anyhow::Result<()> {
        let mut map = raft.map();
        loop {
            let missing = map.borrow_and_update().as_ref().and_then(|map| self.missing_in(map));
            if let Some(change) = missing.clone() {
                match raft.propose_anywhere(change, PROPOSE_TIMEOUT).await {
                    Ok(version) => tracing::info!(%version, "announced this incarnation"),
                    // An earlier attempt may have been applied after all. The next map will show that.
                    Err(error) => {
                        tracing::debug!(error = %errors::chain(&error), "could not announce this incarnation")
                    }
                }
            }
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                changed = map.changed() => changed?,
                () = sleep(RETRY_PAUSE), if missing.is_some() => {}
            }
        }
    }

    fn missing_in(&self, map: &ShardMap) -> Option<Change> {
        let Writer { node, incarnation } = self.writer;
        if map.node(node).is_none_or(|entry| entry.incarnation != incarnation) {
            return Some(Change::NodeStarted { node, incarnation, address: self.address.clone() });
        }
        let lacks_zone = map.level() >= OLDEST && map.topology().zones.get(&node) != self.zone.as_ref();
        lacks_zone.then(|| TopologyChange::SetZone { node, zone: self.zone.clone() }.into())
    }
}
