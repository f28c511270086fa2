//! Drives one move, step by step.

use std::{sync::Arc, time::Duration};

use tertulia_shard_map::{AbortReason, Change, MoveEntry, MoveId, MoveStep, ShardMap};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};

use super::{comparison::Compared, progress::Progresses, steps::Stage};
use crate::{
    cluster::raft::Raft,
    errors, metrics as names,
    store::{StoreError, Stores},
};

/// How long a copy may keep failing without progress before it is aborted.
pub const GIVE_UP_AFTER: Duration = Duration::from_secs(60);
const BLOCKER_POLL: Duration = Duration::from_secs(5);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// The pause between retries while slots are sealed.
const RETRY_PAUSE_SEALED: Duration = Duration::from_millis(10);
/// The pause after a proposal that was not applied.
const PROPOSE_PAUSE: Duration = Duration::from_millis(50);
/// An aborted move stays in the map for this long, so that `tertuliactl` sees the reason when it polls.
const ABORT_SHOWN: Duration = Duration::from_secs(3);

pub struct Driver {
    pub id: MoveId,
    pub raft: Raft,
    pub stores: Stores,
    pub bytes_per_second: u64,
    pub sealed_max: Duration,
    pub progresses: Progresses,
}

/// When a copy began to fail, and its progress at that time.
struct Failing {
    since: Instant,
    done: u32,
}

impl Failing {
    fn since_now(done: u32) -> Self {
        Self { since: Instant::now(), done }
    }
}

impl Driver {
    /// Drives the move until it ends.
    pub async fn run(self) {
        let mut map = self.raft.map();
        let mut compared = None;
        let mut failing: Option<Failing> = None;
        let mut entered: Option<(MoveStep, Instant)> = None;
        loop {
            let current = map.borrow_and_update().clone();
            let Some(current) = current else { return };
            let Some(entry) = current.move_entry(self.id) else { return };
            let since = match entered {
                Some((step, since)) if step == entry.step => since,
                _ => {
                    tracing::info!(id = %self.id, step = %entry.step, source = %entry.source, target = %entry.target, slots = entry.slots.len(), "running a slot move");
                    let now = Instant::now();
                    (entered, failing) = (Some((entry.step, now)), None);
                    now
                }
            };
            let done = tokio::select! {
                biased;
                () = leaves(map.clone(), self.id, entry.step) => continue,
                done = self.carry_out(&current, entry, since, &mut compared) => done,
                () = self.report_blockers(entry), if entry.step == MoveStep::Copying => continue,
            };
            let change = match done {
                Ok(change) => change,
                Err(error) => {
                    let done = self.progresses.slots_done(self.id);
                    let failing = failing.get_or_insert_with(|| Failing::since_now(done));
                    if done > failing.done {
                        *failing = Failing::since_now(done);
                    }
                    let error_text = errors::chain(&error).to_string();
                    tracing::warn!(id = %self.id, step = %entry.step, error = %error_text, "a move step failed");
                    self.progresses.update(self.id, |progress| progress.error = Some(error_text));
                    match entry.step {
                        MoveStep::Copying if failing.since.elapsed() > GIVE_UP_AFTER => {
                            Change::AbortMove { id: self.id, reason: AbortReason::StoreUnavailable }
                        }
                        step => {
                            let pause = if step == MoveStep::Sealed { RETRY_PAUSE_SEALED } else { RETRY_PAUSE };
                            // Retry early if the map changes, because new epochs may fix the error.
                            let _newer_or_not = timeout(pause, map.changed()).await;
                            continue;
                        }
                    }
                }
            };
            self.propose(change, entry, since).await;
        }
    }

    /// A replication slot waits for every older transaction, without an error. Never returns.
    async fn report_blockers(&self, entry: &MoveEntry) {
        loop {
            sleep(BLOCKER_POLL).await;
            if let Some(source) = self.stores.get(&entry.source)
                && let Ok(Some(session)) = source.move_blocker().await
            {
                let error = format!("waiting for the transaction of {session} in store {}", entry.source);
                self.progresses.update(self.id, |progress| progress.error = Some(error));
            }
        }
    }

    async fn propose(&self, change: Change, entry: &MoveEntry, since: Instant) {
        match self.raft.propose(change.clone()).await {
            Ok(_) => {
                let took = since.elapsed();
                tracing::info!(id = %self.id, was = %entry.step, ?took, ?change, "a move step finished");
                match change {
                    Change::FlipMove { .. } | Change::AbortMove { .. } if entry.step == MoveStep::Sealed => {
                        metrics::histogram!(names::MOVE_SEALED_SECONDS).record(took.as_secs_f64());
                    }
                    _ => {}
                }
                match change {
                    Change::FlipMove { .. } => {
                        metrics::counter!(names::SLOTS_MOVED_TOTAL).increment(entry.slots.len() as u64);
                    }
                    Change::AbortMove { reason, .. } => {
                        metrics::counter!(names::MOVES_ABORTED_TOTAL, "reason" => names::abort_reason(reason))
                            .increment(1);
                    }
                    _ => {}
                }
            }
            // Another change won, or the outcome is unknown. The next iteration reads the map again.
            Err(error) => {
                tracing::info!(id = %self.id, error = %errors::chain(&error), ?change, "failed to update a move in the shard map");
                sleep(PROPOSE_PAUSE).await;
            }
        }
    }

    /// Performs the move's current step, and returns the map change that leads to the next one.
    async fn carry_out(
        &self,
        map: &ShardMap,
        entry: &MoveEntry,
        since: Instant,
        compared: &mut Option<Compared>,
    ) -> Result<Change, StoreError> {
        let id = self.id;
        let (Some(source), Some(target)) = (self.stores.get(&entry.source), self.stores.get(&entry.target)) else {
            return Err(StoreError::Unreadable("this node cannot open a store of the move: see tertuliactl doctor"));
        };
        let slots = entry.slots.iter().copied().collect();
        let stage = Stage { driver: self, map, source: &source, target: &target, slots };
        match entry.step {
            MoveStep::Copying => {
                *compared = None;
                let outcome = stage.copy().await?;
                Ok(match outcome {
                    Ok(copy) => {
                        *compared = Some(copy);
                        Change::SealMove { id }
                    }
                    Err(reason) => Change::AbortMove { id, reason },
                })
            }
            MoveStep::Sealed => {
                let stalled = self.sealed_max.saturating_sub(since.elapsed());
                let sealed = match timeout(stalled, stage.finish(compared)).await {
                    Ok(Err(error)) if since.elapsed() < self.sealed_max => return Err(error),
                    Ok(Ok(outcome)) => outcome,
                    Ok(Err(_)) | Err(_) => Err(AbortReason::Stalled),
                };
                Ok(match sealed {
                    Ok(()) => Change::FlipMove { id },
                    Err(reason) => Change::AbortMove { id, reason },
                })
            }
            MoveStep::Flipped => stage.clean_up_source().await.map(|()| Change::EndMove { id }),
            MoveStep::Aborted(_) => {
                stage.clean_up_target().await?;
                sleep(ABORT_SHOWN.saturating_sub(since.elapsed())).await;
                Ok(Change::EndMove { id })
            }
        }
    }
}

/// Waits until the move is at another step, or ended.
async fn leaves(mut map: watch::Receiver<Option<Arc<ShardMap>>>, id: MoveId, step: MoveStep) {
    let is_there = |map: &Option<Arc<ShardMap>>| {
        map.as_ref().and_then(|map| map.move_entry(id)).is_some_and(|entry| entry.step == step)
    };
    // An error means that Raft has stopped, which also ends the wait.
    let _map_or_end = map.wait_for(|map| !is_there(map)).await;
}
