//! Feeds the [`ledger`](super::ledger) and performs the work that is due.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use tertulia_queue::JobStatus;
use tertulia_shard_map::{Epoch, EventId, Slot, StoreId, UserId};
use tokio::{sync::mpsc, task::JoinSet, time::sleep};
use tokio_util::sync::CancellationToken;

use super::ledger::{Cursor, Due, Ledger, LedgerSettings, Lot, Reading};
use crate::{
    clock,
    jobs::enqueue::{AT_ONCE, Ended, Enqueuer, OfferOutcome},
    log::lanes::Lanes,
    metrics as names,
    store::{Consumer, MessagePage, Store, StoreError},
};

const LOTS_AT_ONCE: usize = 64;
const USERS_AT_ONCE: usize = 64;
/// Parts of logs that are read at the same time: few, for lanes and fan-out read by the same connections.
const READS_AT_ONCE: usize = 1;
/// Events of one part.
const PAGE_EVENTS: u32 = 500;
/// After a read that failed.
const PAUSE_MS: i64 = 1_000;
const TICK: Duration = Duration::from_millis(200);

pub(super) enum WebhookInput {
    Open { slot: Slot, epoch: Epoch, store: StoreId, from: EventId, last: EventId },
    Close(Slot),
    Missed { slot: Slot, epoch: Epoch },
}

pub(super) struct LedgerParts {
    pub settings: LedgerSettings,
    pub lots: mpsc::Receiver<Lot>,
    pub told: mpsc::UnboundedReceiver<WebhookInput>,
    pub users: mpsc::Receiver<UserId>,
    pub enqueuer: Enqueuer<Due>,
    pub outcomes: mpsc::Receiver<OfferOutcome<Due>>,
    pub stores: Arc<BTreeMap<StoreId, Store>>,
    pub lanes: Lanes,
}

struct Driver {
    ledger: Ledger,
    enqueuer: Enqueuer<Due>,
    stores: Arc<BTreeMap<StoreId, Store>>,
    lanes: Lanes,
    reads: JoinSet<(Reading, Result<MessagePage, StoreError>)>,
}

/// Runs until `stop`.
pub(super) async fn run(parts: LedgerParts, stop: CancellationToken) -> anyhow::Result<()> {
    let LedgerParts { settings, mut lots, mut told, mut users, enqueuer, mut outcomes, stores, lanes } = parts;
    let mut driver = Driver { ledger: Ledger::new(settings), enqueuer, stores, lanes, reads: JoinSet::new() };
    let (mut received, mut seen) = (Vec::new(), Vec::new());
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => return Ok(()),
            Some(told) = told.recv() => driver.told(told),
            Some(outcome) = outcomes.recv() => driver.outcome(outcome),
            Some(read) = driver.reads.join_next() => driver.read(read?),
            Some(lot) = lots.recv() => {
                received.push(lot);
                while received.len() < LOTS_AT_ONCE && let Ok(lot) = lots.try_recv() {
                    received.push(lot);
                }
                // A slot was opened before it had a commit: its opening is here by now.
                while let Ok(told) = told.try_recv() {
                    driver.told(told);
                }
                let now_ms = clock::unix_ms();
                for lot in received.drain(..) {
                    driver.ledger.committed(lot, now_ms);
                }
            }
            Some(user) = users.recv() => {
                seen.push(user);
                while seen.len() < USERS_AT_ONCE && let Ok(user) = users.try_recv() {
                    seen.push(user);
                }
                for user in seen.drain(..) {
                    if !driver.ledger.first_seen(user) {
                        metrics::counter!(names::WEBHOOK_USERS_FORGOTTEN_TOTAL).increment(1);
                    }
                }
            }
            () = sleep(TICK) => {}
        }
        driver.proceed();
    }
}

impl Driver {
    fn told(&mut self, told: WebhookInput) {
        match told {
            WebhookInput::Open { slot, epoch, store, from, last } => self.ledger.open(slot, epoch, store, from, last),
            WebhookInput::Close(slot) => self.ledger.close(slot),
            WebhookInput::Missed { slot, epoch } => self.ledger.missed(slot, epoch),
        }
    }

    fn outcome(&mut self, outcome: OfferOutcome<Due>) {
        match self.enqueuer.ended(outcome, clock::unix_ms()) {
            Ended::Queued(statuses) => {
                for (due, status) in statuses {
                    if let (Due::Message(slot, message), JobStatus::Final) = (due, status) {
                        self.ledger.is_final(slot, message.event);
                    }
                }
            }
            Ended::NotTaken { offered, again_ms } => self.ledger.not_taken(&offered, again_ms),
        }
    }

    fn read(&mut self, (reading, page): (Reading, Result<MessagePage, StoreError>)) {
        let Reading { slot, epoch, store, .. } = reading;
        match page {
            Ok(page) => self.ledger.page(slot, epoch, page, clock::unix_ms()),
            Err(error) => {
                tracing::debug!(%slot, %store, error = %clock::chain(&error), "failed to read pending webhook events; will retry");
                self.ledger.not_read(slot, epoch, clock::unix_ms() + PAUSE_MS);
            }
        }
    }

    /// Whatever may be done now.
    fn proceed(&mut self) {
        let now_ms = clock::unix_ms();
        self.enqueuer.offer(now_ms, || self.ledger.due(now_ms, AT_ONCE));
        for Cursor { slot, epoch, store, event } in self.ledger.take_cursors() {
            if let Some(lane) = self.lanes.of(store, slot) {
                lane.advance_cursor(slot, epoch, Consumer::Webhook, event);
            }
        }
        for reading in self.ledger.readings(now_ms, READS_AT_ONCE.saturating_sub(self.reads.len())) {
            let Reading { slot, epoch, store, after } = reading;
            let Some(store) = self.stores.get(&store).cloned() else { continue };
            self.reads.spawn(async move { (reading, store.message_page(slot, epoch, after, PAGE_EVENTS).await) });
        }
        metrics::gauge!(names::WEBHOOKS_WAITING).set((self.ledger.len() + self.ledger.users()) as f64);
    }
}
