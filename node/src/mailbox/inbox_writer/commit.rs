//! Commits a batch, and handles every way in which the store can fail.

use std::{collections::HashSet, time::Duration};

use tertulia_shard_map::Slot;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{InboxWriter, InboxWriterInputs};
use crate::store::{FoldBatch, Recovery, StoreError};

/// If a commit is still reconnecting after this time, new jobs are refused instead of queuing behind it.
const REFUSE_AFTER: Duration = Duration::from_millis(500);

enum Committed {
    Yes,
    Fenced(Vec<Slot>),
    Refused,
}

impl InboxWriter {
    /// Commits the batch and updates the cache. Returns the slots that failed; the others are fully committed.
    pub(super) async fn commit(
        &mut self,
        batch: FoldBatch,
        inputs: &mut InboxWriterInputs,
        stop: &CancellationToken,
    ) -> anyhow::Result<HashSet<Slot>> {
        let mut failed = HashSet::new();
        let mut waiting = vec![batch];
        while let Some(mut batch) = waiting.pop() {
            if batch.slots.is_empty() {
                continue;
            }
            match self.commit_once(&batch, inputs, stop).await? {
                Committed::Yes => {
                    let open = batch.rows.iter().filter(|(slot, ..)| self.slots.contains_key(slot));
                    self.last_written.extend(open.map(|(slot, user, stored)| (*slot, (*user, stored.rev))));
                    self.memory.committed(batch);
                }
                Committed::Fenced(slots) => {
                    tracing::info!(?slots, "lost ownership of slots: they have another owner or epoch");
                    for slot in slots {
                        take_slot(&mut batch, slot);
                        self.forget_slot(slot);
                        failed.insert(slot);
                    }
                    waiting.push(batch);
                }
                // Retry each slot separately, to isolate the rejected data.
                Committed::Refused if batch.slots.len() > 1 => {
                    while let Some(&(slot, _)) = batch.slots.first() {
                        waiting.push(take_slot(&mut batch, slot));
                    }
                }
                Committed::Refused => {
                    for (slot, _) in batch.slots {
                        self.memory.forget_slot(slot);
                        failed.insert(slot);
                    }
                }
            }
        }
        Ok(failed)
    }

    async fn commit_once(
        &mut self,
        batch: &FoldBatch,
        inputs: &mut InboxWriterInputs,
        stop: &CancellationToken,
    ) -> anyhow::Result<Committed> {
        let started = Instant::now();
        let refuse_after = started + REFUSE_AFTER;
        while let Err(failure) = self.lane.fold(batch).await {
            match inputs.give_back_during(self.lane.recover(failure), refuse_after, &mut self.broken).await? {
                Recovery::Repeat => match self.has_lost().await {
                    Ok(true) => return Ok(Committed::Fenced(batch.slots.iter().map(|(slot, _)| *slot).collect())),
                    Ok(false) | Err(StoreError::Rejected(_)) => {}
                    // The batch builds on earlier rows, so write nothing until it is known that the store has them.
                    Err(_) => {
                        self.lane.close();
                        inputs.give_back_during(self.lane.pause(), refuse_after, &mut self.broken).await;
                    }
                },
                Recovery::Unreachable => {
                    let pause = inputs.give_back_during(self.lane.pause(), refuse_after, &mut self.broken);
                    if stop.run_until_cancelled(pause).await.is_none() {
                        return Ok(Committed::Refused);
                    }
                }
                Recovery::Deposed(slots) => return Ok(Committed::Fenced(slots)),
                Recovery::Refused(error) => {
                    self.lane.store().warn("the store rejected an inbox update", &error);
                    return Ok(Committed::Refused);
                }
            }
        }
        self.lane.store().meter().folded(batch.rows.len(), started.elapsed());
        Ok(Committed::Yes)
    }

    /// Reconnects while there is nothing to commit, so that a quiet writer notices a loss too.
    pub(super) async fn check_connection(&mut self) {
        if self.last_written.is_empty() || !self.lane.is_closed() || self.lane.reopen().await.is_err() {
            return;
        }
        if self.has_lost().await.is_err() {
            self.lane.close();
        }
    }

    /// Whether committed rows are missing, as after a fail-over to a lagging standby. A store loses its newest commits, so
    /// the last row that was written in each slot tells. If so, it reports and closes those slots.
    async fn has_lost(&mut self) -> Result<bool, StoreError> {
        let mailboxes = Vec::from_iter(self.last_written.iter().map(|(slot, (user, _))| (*slot, *user)));
        let heads = self.lane.store().load_mailboxes(&mailboxes).await?;
        let lost = mailboxes.iter().zip(heads).filter(|((slot, _), head)| self.last_written[slot].1 > head.rev);
        let lost = Vec::from_iter(lost.map(|(&(slot, _), _)| slot));
        let Some(slot) = lost.first() else { return Ok(false) };
        tracing::error!(store = %self.lane.store_id(), %slot, "the store has lost changes of conversation lists; check whether a lagging standby was promoted or a backup restored");
        // A report counts only while its slot has that epoch, so each slot is reported.
        for slot in lost {
            self.losses.found(slot, self.slots[&slot]);
            self.forget_slot(slot);
        }
        Ok(true)
    }
}

/// Takes a slot's part out of a batch.
fn take_slot(batch: &mut FoldBatch, slot: Slot) -> FoldBatch {
    FoldBatch {
        slots: batch.slots.extract_if(.., |(of, _)| *of == slot).collect(),
        rows: batch.rows.extract_if(.., |(of, ..)| *of == slot).collect(),
        blocks: batch.blocks.extract_if(.., |(key, _)| key.slot == slot).collect(),
        profiles: batch.profiles.extract_if(.., |(of, _)| *of == slot).collect(),
        rows_only_advance: batch.rows_only_advance,
    }
}
