//! Feeds the [`ledger`](super::ledger) and performs the work that is due.

use std::time::Duration;

use tertulia_queue::JobStatus;
use tertulia_runtime::clock;
use tertulia_shard_map::{Epoch, EventId, Slot, StoreId};
use tokio::{sync::mpsc, task::JoinSet, time::sleep};
use tokio_util::sync::CancellationToken;

use super::{
    ledger::{CommittedBatch, Cursor, Due, Ledger, LedgerSettings, Reading},
    log_reader::{LogReader, Subscription},
};
use crate::{
    errors,
    jobs::enqueue::{AT_ONCE, Ended, Enqueuer, OfferOutcome},
    log::lanes::Lanes,
    metrics as names,
    store::{StoreError, Stores, WebhookPage},
};

const BATCHES_AT_ONCE: usize = 64;
/// The most concurrent log reads. Kept low, because lanes and fan-out use the same connection pool.
const READS_AT_ONCE: usize = 1;
/// The most events per log read.
const PAGE_EVENTS: u32 = 500;
/// Pages for `message.unread` are smaller, because each event is compared with all members' watermarks.
const UNREAD_PAGE_EVENTS: u32 = 100;
/// The retry delay after a failed read.
const PAUSE_MS: i64 = 1_000;
const TICK: Duration = Duration::from_millis(200);

pub(super) enum WebhookInput {
    Open { slot: Slot, epoch: Epoch, store: StoreId, from: EventId, last: EventId },
    Close(Slot),
    Missed { slot: Slot, epoch: Epoch },
}

pub(super) struct LedgerParts {
    pub settings: LedgerSettings,
    pub batches: mpsc::Receiver<CommittedBatch>,
    pub control_rx: mpsc::UnboundedReceiver<WebhookInput>,
    pub log_reader: LogReader,
    pub enqueuer: Enqueuer<Due>,
    pub outcomes: mpsc::Receiver<OfferOutcome<Due>>,
    pub stores: Stores,
    pub lanes: Lanes,
}

struct Driver {
    log_reader: LogReader,
    ledger: Ledger,
    /// This follower's share of the gauge of pending webhooks.
    counted: usize,
    enqueuer: Enqueuer<Due>,
    stores: Stores,
    lanes: Lanes,
    reads: JoinSet<(Reading, Result<WebhookPage, StoreError>)>,
}

/// Runs until `stop`.
pub(super) async fn run(parts: LedgerParts, stop: CancellationToken) -> anyhow::Result<()> {
    let LedgerParts { settings, mut batches, mut control_rx, log_reader, enqueuer, mut outcomes, stores, lanes } =
        parts;
    let mut driver = Driver {
        log_reader,
        ledger: Ledger::new(settings),
        counted: 0,
        enqueuer,
        stores,
        lanes,
        reads: JoinSet::new(),
    };
    let mut received = Vec::new();
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => return Ok(()),
            Some(input) = control_rx.recv() => driver.on_input(input),
            Some(outcome) = outcomes.recv() => driver.outcome(outcome),
            Some(read) = driver.reads.join_next() => driver.read(read?),
            Some(batch) = batches.recv() => {
                received.push(batch);
                while received.len() < BATCHES_AT_ONCE && let Ok(batch) = batches.try_recv() {
                    received.push(batch);
                }
                // Handle control messages first: a slot's `Open` is always sent before its first batch.
                while let Ok(input) = control_rx.try_recv() {
                    driver.on_input(input);
                }
                let now_ms = clock::unix_ms();
                for batch in received.drain(..) {
                    driver.ledger.committed(batch, now_ms);
                }
            }
            () = sleep(TICK) => {}
        }
        driver.proceed();
    }
}

impl Driver {
    fn on_input(&mut self, input: WebhookInput) {
        match input {
            WebhookInput::Open { slot, epoch, store, from, last } => self.ledger.open(slot, epoch, store, from, last),
            WebhookInput::Close(slot) => self.ledger.close(slot),
            WebhookInput::Missed { slot, epoch } => self.ledger.missed(slot, epoch),
        }
    }

    fn outcome(&mut self, outcome: OfferOutcome<Due>) {
        match self.enqueuer.ended(outcome, clock::unix_ms()) {
            Ended::Queued(statuses) => {
                for (due, status) in statuses {
                    if status == JobStatus::Final {
                        self.ledger.is_final(due.slot, due.item);
                    }
                }
            }
            Ended::NotTaken { offered, again_ms } => self.ledger.not_taken(&offered, again_ms),
        }
    }

    fn read(&mut self, (reading, page): (Reading, Result<WebhookPage, StoreError>)) {
        let Reading { slot, epoch, store, .. } = reading;
        match page {
            Ok(page) => self.ledger.page(slot, epoch, page, clock::unix_ms()),
            Err(error) => {
                tracing::debug!(%slot, %store, error = %errors::chain(&error), "failed to read pending webhook events; will retry");
                self.ledger.not_read(slot, epoch, clock::unix_ms() + PAUSE_MS);
            }
        }
    }

    /// Offers due jobs to the queue, and starts pending log reads.
    fn proceed(&mut self) {
        let now_ms = clock::unix_ms();
        self.enqueuer.offer(now_ms, || self.ledger.due(now_ms, AT_ONCE));
        for Cursor { slot, epoch, store, event } in self.ledger.take_cursors() {
            if let Some(lane) = self.lanes.of(store, slot) {
                lane.advance_cursor(slot, epoch, self.log_reader.consumer, event);
            }
        }
        for reading in self.ledger.readings(now_ms, READS_AT_ONCE.saturating_sub(self.reads.len())) {
            let Reading { slot, epoch, store, after } = reading;
            let Some(store) = self.stores.get(&store) else { continue };
            let wanted = self.log_reader.wanted.clone();
            self.reads.spawn(async move {
                let page = match wanted {
                    Subscription::Topics(topics) => store.topic_page((slot, epoch), after, PAGE_EVENTS, &topics).await,
                    Subscription::Unread { after_ms } => {
                        store.unread_page((slot, epoch), after, UNREAD_PAGE_EVENTS, now_ms - after_ms).await
                    }
                };
                (reading, page)
            });
        }
        metrics::gauge!(names::WEBHOOKS_WAITING).increment(self.ledger.len() as f64 - self.counted as f64);
        self.counted = self.ledger.len();
    }
}
