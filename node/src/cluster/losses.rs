//! Detects a store that lost its newest commits, because a lagging standby was promoted or a backup was restored under
//! running nodes.
//!
//! The node that detects the loss records it in the map, once. Each slot then gets a new epoch: its owner drops its
//! caches and reloads, and clients are told to do the same.

use std::time::Duration;

use tertulia_runtime::{clock, reload::Live};
use tertulia_shard_map::{Change, Epoch, EventId, Rev, Slot};
use tertulia_wire::cluster::Check;
use tokio::{
    sync::mpsc,
    time::{Instant, sleep},
};
use tokio_util::sync::CancellationToken;

use crate::{cluster::raft::Raft, errors};

/// The capacity of the channel. It can be small, because any one report resets all slots.
const WAITING: usize = 8;
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(250);
const REPORTED_FOR: Duration = Duration::from_secs(3_600);
/// How far a store is assumed to go back at most. Only `tertuliactl verify` finds inbox rows that are ahead by more.
const DEEPEST_LOSS: Duration = Duration::from_hours(35 * 24);
const CLOCK_SKEW: Duration = Duration::from_secs(10);

/// Reports lost commits. Cheap to clone.
#[derive(Clone)]
pub struct Losses {
    reports: mpsc::Sender<(Slot, Epoch)>,
    last_at: Live<Option<Instant>>,
}

/// Receives reports of losses.
pub struct Found(mpsc::Receiver<(Slot, Epoch)>);

impl Losses {
    pub fn new() -> (Self, Found) {
        let (sender, receiver) = mpsc::channel(WAITING);
        (Self { reports: sender, last_at: Live::default() }, Found(receiver))
    }

    /// Reports a loss that the slot's owner found at this epoch.
    pub fn found(&self, slot: Slot, epoch: Epoch) {
        // If the channel is full, a queued report has the same effect. It is closed only during shutdown.
        let _ = self.reports.try_send((slot, epoch));
        self.last_at.set(Some(Instant::now()));
    }

    /// Only a warning, because the chat goes on.
    pub fn check(&self) -> Option<Check> {
        let text = "within the last hour, a store has gone back in time, and may have lost acknowledged messages";
        let fix = "see whether a lagging standby was promoted or a backup restored, and follow \"After data loss\" in the manual";
        (*self.last_at.get()).filter(|at| at.elapsed() < REPORTED_FOR).map(|_| Check::warning("data loss", text, fix))
    }
}

/// The new base of clients' revs. No mailbox changes a million times a second, so all earlier revs are below it.
pub fn new_revs() -> Rev {
    Rev::new(clock::unix_ms().unsigned_abs() * 1_000)
}

/// Whether the last loss, whose revs begin at `revs_from`, can have taken this event.
pub fn may_have_taken(revs_from: Rev, event: EventId) -> bool {
    let (lost_at_ms, event_ms) = (u128::from(revs_from.get() / 1_000), event.to_u128() >> 80);
    (lost_at_ms.saturating_sub(DEEPEST_LOSS.as_millis())..lost_at_ms + CLOCK_SKEW.as_millis()).contains(&event_ms)
}

/// Whether the last loss was within the past hour.
pub fn is_recent(revs_from: Rev, now_ms: i64) -> bool {
    Duration::from_millis(now_ms.unsigned_abs().saturating_sub(revs_from.get() / 1_000)) < REPORTED_FOR
}

/// Records losses in the map until `stop`.
pub async fn run(raft: Raft, mut found: Found, stop: CancellationToken) -> anyhow::Result<()> {
    loop {
        let (slot, epoch) = tokio::select! {
            () = stop.cancelled() => return Ok(()),
            Some(found) = found.0.recv() => found,
        };
        // Stop once the slot has a newer epoch: another node may have recorded the loss already.
        let unknown_to = || raft.map().borrow().clone().filter(|map| map.slot(slot).epoch <= epoch);
        while let Some(map) = unknown_to() {
            let change = Change::GoBack { known: map.revs_from(), revs_from: new_revs() };
            if let Err(error) = raft.propose_anywhere(change, PROPOSE_TIMEOUT).await {
                tracing::info!(error = %errors::chain(&error), "failed to record a store's data loss in the shard map; retrying");
            }
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                () = sleep(PAUSE) => {}
            }
        }
    }
}
