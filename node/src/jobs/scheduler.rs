//! Rows that come due at a time. One task per store writes them and has their work done. It makes no queries while nothing is due.
//!
//! The task *claims* a slot's due rows, has them worked on, and *settles* them. A claimed row that is not settled becomes due again, for
//! whichever node owns the slot by then. A [`DueWork`] says what the rows and the work are. This module has the times, the fence and the
//! recovery from a failed write.

use std::{collections::HashMap, time::Duration};

use tertulia_runtime::clock;
use tertulia_shard_map::{Epoch, Slot};
use tertulia_wire::cluster::Refusal;
use tokio::{
    sync::mpsc,
    task::JoinSet,
    time::{Instant, sleep_until},
};

use crate::{
    cluster::slots::SlotTable,
    errors,
    store::{LaneConnection, LaneId, Recovery, Store, StoreError, Superseded},
};

/// The scheduler's resolution: work can start this much late.
pub const TICK: Duration = Duration::from_millis(250);
/// The longest sleep, because due times are on the wall clock, which can jump.
const SLEEP_MAX: Duration = Duration::from_secs(10);
/// The retry delay after an attempt with an unknown outcome.
const AGAIN_AFTER_MS: i64 = 3_000;
const SLOTS_READ_AT_ONCE: usize = 128;

pub type Owned = (Slot, Epoch);

/// When to wake for work due at these Unix times. Waits at least a [`TICK`], so that work is batched.
pub fn wake_at(due_ms: impl IntoIterator<Item = i64>) -> Instant {
    let wait_ms = due_ms.into_iter().min().unwrap_or(i64::MAX).saturating_sub(clock::unix_ms());
    Instant::now() + Duration::from_millis(wait_ms.try_into().unwrap_or(0)).clamp(TICK, SLEEP_MAX)
}

/// One kind of rows that come due, written on a lane of its own.
pub trait DueWork: Clone + Send + Sync + 'static {
    type Write: Send + Sync;
    type Reply: Send;
    type Claimed: Send;
    type Settled: Send + Sync;
    const LANE: LaneId;
    /// For logs.
    const WHAT: &str;
    const SLOTS_WORKING_MAX: usize;

    /// The earliest time at which this write can make a row due.
    fn due_ms(write: &Self::Write) -> Option<i64>;

    /// Performs a write. Must be idempotent, because it is repeated after an unknown outcome.
    fn write(
        lane: &mut LaneConnection,
        owned: Owned,
        write: &Self::Write,
    ) -> impl Future<Output = Result<Result<(), Refusal>, StoreError>> + Send;

    fn answer(reply: Self::Reply, outcome: Result<(), Refusal>);

    /// For each slot, when its first row is due.
    fn next_due(store: &Store, slots: &[Owned]) -> impl Future<Output = Result<Vec<Option<i64>>, StoreError>> + Send;

    fn claim(
        lane: &mut LaneConnection,
        claim: Claim,
    ) -> impl Future<Output = Result<Vec<Self::Claimed>, StoreError>> + Send;

    /// Processes claimed rows, concurrently with writes. Must be idempotent.
    fn work(&self, owned: Owned, claimed: Vec<Self::Claimed>) -> impl Future<Output = Vec<Self::Settled>> + Send;

    fn settle(
        lane: &mut LaneConnection,
        claim: Claim,
        settled: &[Self::Settled],
    ) -> impl Future<Output = Result<(), StoreError>> + Send;
}

/// The rows of a slot that are due at `now_ms`. Unless they are settled, they are due again at `again_ms`.
#[derive(Debug, Clone, Copy)]
pub struct Claim {
    pub owned: Owned,
    pub now_ms: i64,
    pub again_ms: i64,
}

pub struct Work<D: DueWork> {
    pub owned: Owned,
    pub write: D::Write,
    pub reply: D::Reply,
}

/// When a slot needs attention next.
#[derive(Debug, Clone, Copy)]
enum Next {
    /// At this Unix time, which is never later than the slot's first due row.
    At(i64),
    /// When its running work finishes. The next due time is then read from the store.
    Working,
}

pub struct Scheduler<D: DueWork> {
    due_work: D,
    lane: LaneConnection,
    table: SlotTable,
    inputs: mpsc::Receiver<Work<D>>,
    /// A slot that is served and missing here is read from the store.
    next: HashMap<Owned, Next>,
    working: JoinSet<(Claim, Vec<D::Settled>)>,
}

impl<D: DueWork> Scheduler<D> {
    pub fn new(due_work: D, store: Store, table: SlotTable, inputs: mpsc::Receiver<Work<D>>) -> Self {
        Self {
            due_work,
            lane: LaneConnection::new(store, D::LANE),
            table,
            inputs,
            next: HashMap::new(),
            working: JoinSet::new(),
        }
    }

    /// Runs the scheduler. Safe to cancel at any point.
    pub async fn run(mut self) -> anyhow::Result<()> {
        let (mut wake, mut slot_changes) = (Instant::now(), self.table.changes());
        loop {
            tokio::select! {
                Some(work) = self.inputs.recv() => {
                    D::answer(work.reply, self.write(work.owned, &work.write).await?);
                    wake = match D::due_ms(&work.write) {
                        Some(ms) if ms <= clock::unix_ms() => Instant::now(),
                        Some(_) => wake.min(Instant::now() + TICK),
                        None => wake,
                    };
                }
                Some(back) = self.working.join_next() => {
                    let (claim, settled) = back?;
                    self.settle(claim, &settled).await?;
                    wake = Instant::now();
                }
                Ok(()) = slot_changes.changed() => wake = wake.min(Instant::now() + TICK),
                () = sleep_until(wake) => {
                    self.follow_slots().await;
                    self.start_what_is_due().await?;
                    wake = wake_at(self.table.of_store(self.lane.store_id()).iter().map(|owned| self.due_ms(owned)));
                }
            }
        }
    }

    fn due_ms(&self, owned: &Owned) -> i64 {
        match self.next.get(owned) {
            Some(Next::At(ms)) => *ms,
            Some(Next::Working) => i64::MAX,
            None => 0,
        }
    }

    async fn write(&mut self, owned: Owned, write: &D::Write) -> Result<Result<(), Refusal>, Superseded> {
        // Record the due time first, because the write may commit even if it returns an error.
        if let Some(due_ms) = D::due_ms(write)
            && let Next::At(ms) = self.next.entry(owned).or_insert(Next::At(0))
        {
            *ms = (*ms).min(due_ms);
        }
        loop {
            let failure = match D::write(&mut self.lane, owned, write).await {
                Ok(written) => return Ok(written),
                Err(failure) => failure,
            };
            if let Some(refusal) = self.recover(failure).await? {
                return Ok(Err(refusal));
            }
        }
    }

    async fn follow_slots(&mut self) {
        let served = self.table.of_store(self.lane.store_id());
        self.next.retain(|owned, _| served.contains(owned));
        let unread: Vec<Owned> =
            served.into_iter().filter(|it| !self.next.contains_key(it)).take(SLOTS_READ_AT_ONCE).collect();
        if unread.is_empty() {
            return;
        }
        match D::next_due(self.lane.store(), &unread).await {
            Ok(times) => {
                self.next.extend(unread.into_iter().zip(times.into_iter().map(|ms| Next::At(ms.unwrap_or(i64::MAX)))));
            }
            Err(error) => tracing::debug!(error = %errors::chain(&error), "failed to read {}; will retry", D::WHAT),
        }
    }

    async fn start_what_is_due(&mut self) -> Result<(), Superseded> {
        let now_ms = clock::unix_ms();
        let again_ms = now_ms + AGAIN_AFTER_MS;
        let is_due = |(owned, next): (&Owned, &Next)| match *next {
            Next::At(ms) if ms <= now_ms => Some((ms, *owned)),
            _ => None,
        };
        let mut due: Vec<_> = self.next.iter().filter_map(is_due).collect();
        due.sort_unstable();
        for (_, owned) in due.into_iter().take(D::SLOTS_WORKING_MAX - self.working.len()) {
            let claim = Claim { owned, now_ms, again_ms };
            match D::claim(&mut self.lane, claim).await {
                Ok(claimed) => {
                    let due_work = self.due_work.clone();
                    self.next.insert(owned, Next::Working);
                    self.working.spawn(async move { (claim, due_work.work(owned, claimed).await) });
                }
                Err(failure) => {
                    if self.recover(failure).await?.is_some() {
                        self.next.insert(owned, Next::At(again_ms));
                        break;
                    }
                }
            }
        }
        Ok(())
    }

    /// Stores the results of finished work. Due times are reloaded only after a successful write, which proves that no
    /// earlier write can still commit.
    async fn settle(&mut self, claim: Claim, settled: &[D::Settled]) -> Result<(), Superseded> {
        self.next.remove(&claim.owned);
        if let Err(failure) = D::settle(&mut self.lane, claim, settled).await {
            self.next.insert(claim.owned, Next::At(0));
            self.recover(failure).await?;
        }
        Ok(())
    }

    /// Recovers from a failed write. Returns the refusal for the caller, or `None` if the write can be retried now.
    async fn recover(&mut self, failure: StoreError) -> Result<Option<Refusal>, Superseded> {
        Ok(match self.lane.recover(failure).await? {
            Recovery::Repeat => None,
            Recovery::Deposed(_) => Some(Refusal::NotServing),
            Recovery::Unreachable => {
                while let Ok(work) = self.inputs.try_recv() {
                    D::answer(work.reply, Err(Refusal::StoreUnavailable));
                }
                Some(Refusal::StoreUnavailable)
            }
            Recovery::Refused(error) => {
                let store = self.lane.store_id();
                tracing::warn!(%store, error = %errors::chain(&error), "failed to write {}", D::WHAT);
                Some(Refusal::StoreUnavailable)
            }
        })
    }
}
