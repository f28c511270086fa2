//! Commits a batch, and handles every way in which the store can fail.

use std::{
    collections::{BTreeSet, HashSet},
    time::Duration,
};

use tertulia_shard_map::{Epoch, Slot, UserId};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{InboxWriter, InboxWriterInputs};
use crate::store::{FoldBatch, Recovery};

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
        self.cache.profiles_changing(&batch);
        let mut failed = HashSet::new();
        let mut waiting = vec![batch];
        while let Some(mut batch) = waiting.pop() {
            if batch.slots.is_empty() {
                continue;
            }
            match self.commit_once(&batch, inputs, stop).await? {
                Committed::Yes => {
                    self.cache.profiles_changed(&batch);
                    self.memory.committed(batch);
                }
                Committed::Fenced(slots) => {
                    tracing::info!(?slots, "lost ownership of slots: they have another owner or epoch");
                    for slot in slots {
                        self.cache.profiles_in_doubt(&take_slot(&mut batch, slot));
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
                    self.cache.profiles_in_doubt(&batch);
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
                Recovery::Repeat => {
                    if let Some((slot, epoch)) = self.find_loss(batch).await {
                        self.losses.found(slot, epoch);
                        return Ok(Committed::Fenced(batch.slots.iter().map(|(slot, _)| *slot).collect()));
                    }
                }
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

    /// Finds a slot whose committed rows are missing, as after a fail-over to a lagging standby. The batch builds on
    /// those rows, and must not be written then.
    async fn find_loss(&mut self, batch: &FoldBatch) -> Option<(Slot, Epoch)> {
        let mailboxes: BTreeSet<(Slot, UserId)> = batch.rows.iter().map(|(slot, user, _)| (*slot, *user)).collect();
        let mailboxes = Vec::from_iter(mailboxes);
        // The error can be ignored: if this query fails, so will the commit.
        let heads = self.lane.store().load_mailboxes(&mailboxes).await.ok()?;
        let lost = mailboxes
            .into_iter()
            .zip(heads)
            .find(|((_, user), head)| self.memory.head(*user).is_some_and(|known| known.rev > head.rev));
        batch.slots.iter().find(|(slot, _)| lost.as_ref().is_some_and(|((of, _), _)| of == slot)).copied()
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
