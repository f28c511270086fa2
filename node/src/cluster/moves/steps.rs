//! The work in the stores for each step of a move.
//!
//! Any of it may be cancelled at any point and repeated by another driver, because it inspects the current state first.

use std::time::Duration;

use tertulia_shard_map::{AbortReason, Epoch, ShardMap, Slot};
use tertulia_wire::cluster::MoveStage;
use tokio::time::{Instant, sleep};

use super::{
    comparison::{Compared, Comparison},
    driver::Driver,
};
use crate::store::{Copied, Drained, Filling, MoveEnd, MoveTable, Stamp, Store, StoreError};

const COPY_POLL: Duration = Duration::from_millis(50);
/// How often to check whether a table's copy is permanently stuck.
const STRANDED_POLL: Duration = Duration::from_secs(1);
/// The replication lag, in bytes, below which the seal will be short.
const LAG_MAX: u64 = 1024 * 1024;
const LAG_POLL: Duration = Duration::from_millis(100);
const DRAIN_POLL: Duration = Duration::from_millis(2);
/// Differing and changed rows are compared again until a round is this fast and leaves this few differences. That
/// bounds the last round, which runs while writes are stopped.
const ROUND_MAX: Duration = Duration::from_millis(150);
const DIFFERING_MAX: usize = 256;
/// The time limit for repeating the comparison.
const ROUNDS_TIMEOUT: Duration = Duration::from_secs(20);
const ROUND_PAUSE: Duration = Duration::from_millis(20);

/// A move, with the map that says which step it is at.
pub struct Stage<'a> {
    pub driver: &'a Driver,
    pub map: &'a ShardMap,
    pub source: &'a Store,
    pub target: &'a Store,
    pub slots: Vec<Slot>,
}

/// The copy step.
impl Stage<'_> {
    /// Copies until the target lacks only the most recent writes.
    pub async fn copy(&self) -> Result<Result<Compared, AbortReason>, StoreError> {
        self.report_stage(MoveStage::Preparing);
        // The target may be a store that no node has used yet.
        let stamp = Stamp { cluster: self.map.cluster(), slots: self.map.slot_count() };
        self.target.prepare(stamp).await?;
        let (source, target) = (self.end(self.source).await?, self.end(self.target).await?);
        target.check_same_schema(&source).await?;
        let filling = match self.begun(&source, &target).await? {
            Some(begun) => begun,
            None => self.begin(&source, &target).await?,
        };
        self.fill(&source, &target, filling).await?;
        self.catch_up(&source, &target, filling).await?;
        target.analyze().await?;

        self.report_stage(MoveStage::Comparing);
        let mut comparison = Comparison::full(&source, &target, self.slots.iter().copied(), |done| {
            self.driver.progresses.update(self.driver.id, |progress| progress.slots_compared = done as u32);
        })
        .await?;
        let began = Instant::now();
        loop {
            let round = Instant::now();
            comparison.again(&source, &target, &self.slots).await?;
            let is_short = round.elapsed() < ROUND_MAX && comparison.differing().len() <= DIFFERING_MAX;
            if is_short || began.elapsed() > ROUNDS_TIMEOUT {
                break;
            }
            sleep(ROUND_PAUSE).await;
        }
        self.catch_up(&source, &target, filling).await?;
        let same = self.same_timelines(&source, &target).await?;
        Ok(same.map(|()| Compared { filling, source, target, comparison }))
    }

    /// The copy attempt of an earlier driver, if it can be resumed.
    async fn begun(&self, source: &MoveEnd, target: &MoveEnd) -> Result<Option<Filling>, StoreError> {
        let Some(mark) = target.mark().await?.filter(|mark| !mark.is_closed) else { return Ok(None) };
        let same =
            mark.source_timeline == source.timeline().await? && mark.target_timeline == target.timeline().await?;
        if !same || !source.is_published(mark.filling).await? || !target.is_subscribed(mark.filling).await? {
            return Ok(None);
        }
        if target.is_stranded(mark.filling, source).await? {
            return Ok(None);
        }
        Ok(Some(mark.filling))
    }

    async fn begin(&self, source: &MoveEnd, target: &MoveEnd) -> Result<Filling, StoreError> {
        let filling = target.begin_fill(source.timeline().await?).await?;
        // Remove what earlier attempts have left.
        target.unsubscribe().await?;
        source.unpublish().await?;
        source.drop_sync_slots(Some(target)).await?;
        target.empty_partitions(filling).await?;
        source.publish(filling).await?;
        target.subscribe(filling, source).await?;
        Ok(filling)
    }

    /// Copies the tables in batches of one second's worth of the rate limit, and at least one table.
    async fn fill(&self, source: &MoveEnd, target: &MoveEnd, filling: Filling) -> Result<(), StoreError> {
        let tables = source.tables(filling).await?;
        let mut done = tables.iter().take_while(|table| table.is_published).count();
        // An earlier driver may have published these tables and stopped before they were copied.
        if done > 0 {
            self.report_copied(&tables, done);
            target.copy_published(filling).await?;
            self.wait_until_copied(source, target, filling).await?;
        }
        while done < tables.len() {
            self.report_copied(&tables, done);
            let (began, left, rate) = (Instant::now(), &tables[done..], self.driver.bytes_per_second);
            let count = (2..=left.len()).take_while(|count| Copied::of(&left[..*count]).bytes <= rate).last();
            let group = &left[..count.unwrap_or(1)];
            source.publish_tables(filling, group).await?;
            target.copy_published(filling).await?;
            self.wait_until_copied(source, target, filling).await?;
            done += group.len();
            self.report_copied(&tables, done);
            let allowed = Duration::from_secs_f64(Copied::of(group).bytes as f64 / rate as f64);
            sleep(allowed.saturating_sub(began.elapsed())).await;
        }
        Ok(())
    }

    fn report_copied(&self, tables: &[MoveTable], done: usize) {
        let (copied, total) = (Copied::of(&tables[..done]), Copied::of(tables));
        self.driver.progresses.update(self.driver.id, |progress| {
            progress.stage = MoveStage::Copying;
            progress.slots_copied = tables[..done].iter().filter(|table| table.is_log).count() as u32;
            (progress.bytes, progress.bytes_total) = (copied.bytes, total.bytes);
            (progress.rows, progress.rows_total) = (copied.rows, total.rows);
        });
    }

    async fn wait_until_copied(&self, source: &MoveEnd, target: &MoveEnd, filling: Filling) -> Result<(), StoreError> {
        let mut look = Instant::now() + STRANDED_POLL;
        while target.tables_to_copy(filling).await? > 0 {
            if Instant::now() >= look {
                if target.is_stranded(filling, source).await? {
                    return Err(StoreError::Unreadable(
                        "the copy stalled after the target store crashed; restarting it",
                    ));
                }
                look = Instant::now() + STRANDED_POLL;
            }
            sleep(COPY_POLL).await;
        }
        Ok(())
    }

    async fn catch_up(&self, source: &MoveEnd, target: &MoveEnd, filling: Filling) -> Result<(), StoreError> {
        loop {
            // Called only for its error, so that a failed subscription ends the wait.
            target.tables_to_copy(filling).await?;
            let lag = target.lag(filling, source).await?;
            self.driver.progresses.update(self.driver.id, |progress| {
                progress.stage = MoveStage::CatchingUp;
                progress.lag_bytes = lag;
            });
            if lag.is_some_and(|lag| lag < LAG_MAX) {
                return Ok(());
            }
            sleep(LAG_POLL).await;
        }
    }
}

/// The sealed step, during which the slots take no writes.
impl Stage<'_> {
    /// Seals the slots and waits until the target durably has all their data. Reuses the comparison in `compared`, and
    /// puts it back for a retry if its connections still work.
    pub async fn finish(&self, compared: &mut Option<Compared>) -> Result<Result<(), AbortReason>, StoreError> {
        self.report_stage(MoveStage::Sealed);
        let mut watch = Stopwatch::new();
        let (source, target, mut comparison) = match compared.take() {
            Some(Compared { filling, source, target, comparison }) => (source, target, Some((filling, comparison))),
            None => {
                let (source, target) = tokio::try_join!(self.end(self.source), self.end(self.target))?;
                (source, target, None)
            }
        };
        let finished = self.finish_between(&source, &target, &mut comparison, &mut watch).await;
        // Keep the comparison for a retry, unless its connections may be broken.
        if let (Ok(_) | Err(StoreError::Unreadable(_)), Some((filling, comparison))) = (&finished, comparison) {
            *compared = Some(Compared { filling, source, target, comparison });
        }
        finished
    }

    async fn finish_between(
        &self,
        source: &MoveEnd,
        target: &MoveEnd,
        compared: &mut Option<(Filling, Comparison)>,
        watch: &mut Stopwatch,
    ) -> Result<Result<(), AbortReason>, StoreError> {
        let epochs: Vec<(Slot, Epoch)> = self.slots.iter().map(|&slot| (slot, self.map.slot(slot).epoch)).collect();
        if source.seal(&epochs).await?.len() != epochs.len() {
            return Err(StoreError::Unreadable("some slots have newer epochs than this node's shard map"));
        }
        let sealed = watch.lap();
        let Some(mark) = target.mark().await? else { return Ok(Err(AbortReason::VerificationFailed)) };
        if !mark.is_closed {
            while target.is_drained(mark.filling).await? == Drained::NotYet {
                sleep(DRAIN_POLL).await;
            }
            target.close_fill(mark.filling).await?;
        }
        let drained = watch.lap();
        // This synchronous commit also makes the replicated rows durable; replication itself commits asynchronously.
        target.copy_cursors(source).await?;
        if let Err(reason) = self.same_timelines(source, target).await? {
            return Ok(Err(reason));
        }
        let closed = watch.lap();
        // Without a comparison of this copy attempt, compare everything now. For small slots that fits in the seal's
        // time limit.
        let comparison = match compared {
            Some((filling, comparison)) if *filling == mark.filling => comparison,
            _ => {
                let all = Comparison::full(source, target, self.slots.iter().copied(), |_| ()).await?;
                &mut compared.insert((mark.filling, all)).1
            }
        };
        let units = comparison.again(source, target, &self.slots).await?;
        let compared = watch.lap();
        tracing::info!(id = %self.driver.id, sealed, drained, closed, compared, units, "timings of the move's sealed step, in ms");
        if !comparison.is_same() {
            tracing::error!(id = %self.driver.id, differing = ?comparison.differing(), "move verification failed: the target's copy differs from the source");
            return Ok(Err(AbortReason::VerificationFailed));
        }
        Ok(Ok(()))
    }

    /// A standby that took over may lack what was copied to or from the old primary.
    async fn same_timelines(&self, source: &MoveEnd, target: &MoveEnd) -> Result<Result<(), AbortReason>, StoreError> {
        let now = (source.timeline().await?, target.timeline().await?);
        let mark = target.mark().await?;
        let same = mark.is_some_and(|mark| (mark.source_timeline, mark.target_timeline) == now);
        Ok(if same { Ok(()) } else { Err(AbortReason::TimelineChanged) })
    }
}

/// The clean-up after a move has finished or was aborted.
impl Stage<'_> {
    /// Cleans up the source after the flip.
    pub async fn clean_up_source(&self) -> Result<(), StoreError> {
        self.report_stage(MoveStage::CleaningUp);
        let (source, target) = tokio::try_join!(self.end_to_clean(self.source), self.end_to_clean(self.target))?;
        target.unsubscribe().await?;
        source.unpublish().await?;
        target.forget_marker().await?;
        self.drop_slots(&source).await
    }

    /// Cleans up the target after an abort. If it is down, its leftovers are removed when it returns.
    pub async fn clean_up_target(&self) -> Result<(), StoreError> {
        self.report_stage(MoveStage::CleaningUp);
        let source = self.end_to_clean(self.source).await?;
        // Clean up the source first, even if the target is down: an unused replication slot makes WAL pile up.
        source.unpublish().await?;
        source.forget_marker().await?;
        let target = self.end_to_clean(self.target).await?;
        target.unsubscribe().await?;
        source.drop_sync_slots(Some(&target)).await?;
        self.drop_slots(&target).await
    }

    async fn end_to_clean(&self, store: &Store) -> Result<MoveEnd, StoreError> {
        self.end(store).await?.for_clean_up().await
    }

    async fn drop_slots(&self, end: &MoveEnd) -> Result<(), StoreError> {
        for slot in end.give_up().await? {
            // Drop the log first, so that a partly deleted slot cannot be mistaken for a complete one.
            end.drop_partition(slot).await?;
            end.delete_rows(slot).await?;
        }
        Ok(())
    }
}

/// Measures consecutive phases, in milliseconds.
struct Stopwatch(Instant);

impl Stopwatch {
    fn new() -> Self {
        Self(Instant::now())
    }

    fn lap(&mut self) -> u64 {
        let now = Instant::now();
        let before = std::mem::replace(&mut self.0, now);
        u64::try_from((now - before).as_millis()).unwrap_or(u64::MAX)
    }
}

impl Stage<'_> {
    async fn end(&self, store: &Store) -> Result<MoveEnd, StoreError> {
        store.move_end(self.map.cluster(), self.driver.id, self.slots.clone()).await
    }

    fn report_stage(&self, stage: MoveStage) {
        self.driver.progresses.update(self.driver.id, |progress| {
            progress.stage = stage;
            progress.slots = self.slots.len() as u32;
        });
    }
}
