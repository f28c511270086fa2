//! Drives moves between stores: performs each step in the two stores, then proposes the next step.
//!
//! It runs on every node, but only the Raft leader's instance works. All state of a move is in the map and the stores,
//! so a new leader can continue it. A deposed leader may briefly drive too; the marks in the target stop the late one
//! (`migrations/functions/moves.sql`). The map decides which changes are allowed, and until when a move can be aborted
//! ([`tertulia_shard_map::MoveStep`]).
//!
//! Before the seal, failures are retried for [`driver::GIVE_UP_AFTER`], and then the move is aborted. The sealed step
//! must finish within [`Mover::sealed_max`]; otherwise an abort is proposed, and Raft decides. After a flip or an
//! abort, clean-up is retried until it succeeds.

mod comparison;
mod driver;
mod progress;
mod steps;

use std::{collections::BTreeMap, time::Duration};

use tertulia_shard_map::MoveId;
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::{sync::CancellationToken, task::AbortOnDropHandle};

use self::driver::Driver;
pub use self::progress::Progresses;
use crate::{
    cluster::raft::{Leadership, Raft},
    errors,
    store::{StoreError, Stores},
};

/// How often to check for drivers that have exited.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// How often the leader removes objects that a stale driver created after its move had ended. An unused replication
/// slot retains WAL until the disk is full.
const SWEEP_INTERVAL: Duration = Duration::from_secs(60);

pub struct Mover {
    pub raft: Raft,
    pub stores: Stores,
    /// The copy rate limit of each move.
    pub bytes_per_second: u64,
    /// How long a driver leaves slots sealed before it proposes to abort.
    pub sealed_max: Duration,
    pub progresses: Progresses,
}

impl Mover {
    /// Drives moves until `stop`.
    pub async fn run(self, stop: CancellationToken) -> anyhow::Result<()> {
        let (mut map, mut leadership) = (self.raft.map(), self.raft.leadership());
        let mut looks = interval(LOOK_INTERVAL);
        looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut sweeps = interval(SWEEP_INTERVAL);
        sweeps.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut _sweeping;
        let mut drivers: BTreeMap<MoveId, AbortOnDropHandle<()>> = BTreeMap::new();
        loop {
            let leads = matches!(*leadership.borrow_and_update(), Leadership::Leading { .. });
            let current = map.borrow_and_update().clone().filter(|_| leads);
            let is_under_way = |id: &MoveId| current.as_ref().is_some_and(|map| map.move_entry(*id).is_some());
            drivers.retain(|id, driver| is_under_way(id) && !driver.is_finished());
            self.progresses.retain(is_under_way);
            for (id, _) in current.iter().flat_map(|map| map.moves()) {
                drivers.entry(id).or_insert_with(|| {
                    let driver = Driver {
                        id,
                        raft: self.raft.clone(),
                        stores: self.stores.clone(),
                        bytes_per_second: self.bytes_per_second,
                        sealed_max: self.sealed_max,
                        progresses: self.progresses.clone(),
                    };
                    AbortOnDropHandle::new(tokio::spawn(driver.run()))
                });
            }
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                changed = map.changed() => changed?,
                changed = leadership.changed() => changed?,
                _ = looks.tick(), if !drivers.is_empty() => {}
                _ = sweeps.tick(), if leads => {
                    // Replacing the handle aborts the previous sweep, if it hangs.
                    _sweeping = AbortOnDropHandle::new(tokio::spawn(sweep(self.raft.clone(), self.stores.clone())));
                }
            }
        }
    }
}

async fn sweep(raft: Raft, stores: Stores) {
    let Some(cluster) = raft.map().borrow().as_ref().map(|map| map.cluster()) else { return };
    for (id, store) in stores.all().iter() {
        let swept = async {
            let found = store.moves_with_objects(cluster).await?;
            // Read the map after listing the objects. A move enters the map before it creates any, so none in use looks
            // stray.
            let Ok(Some(map)) = raft.read_linearizable().await else { return Ok(()) };
            for stray in found.into_iter().filter(|id| map.move_entry(*id).is_none()) {
                tracing::warn!(store = %id, %stray, "removing leftovers of an earlier move");
                let end = store.move_end(cluster, stray, Vec::new()).await?;
                end.unsubscribe().await?;
                end.unpublish().await?;
            }
            Ok::<_, StoreError>(())
        };
        // The next sweep retries.
        if let Err(error) = swept.await {
            tracing::debug!(store = %id, error = %errors::chain(&error), "failed to clean up leftovers of earlier moves");
        }
    }
}
