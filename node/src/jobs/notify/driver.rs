//! Feeds the [pending notifications](super::pending) and performs the work that is due.

use std::{collections::HashMap, time::Duration};

use futures_util::TryFutureExt;
use tertulia_queue::JobStatus;
use tertulia_runtime::{clock, rpc::Responder};
use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot, SlotCount, StoreId, UserId};
use tertulia_wire::{
    WithdrawalJob,
    cluster::{
        News,
        call::{Request as _, notify::Bulletin},
    },
};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::sleep,
};
use tokio_util::sync::CancellationToken;

use super::{
    load::{FlushRequest, Loaded, flush, load},
    pending::{Due, Fact, Handled, Item, NotificationNeed, PendingNotifications, PendingSettings, Urgency},
    shown::ShownNotifications,
    writer::Write,
};
use crate::{
    cluster::{peers::Peers, slots::Serving},
    errors,
    jobs::{
        batch_writer::BatchWriterHandle,
        enqueue::{AT_ONCE, Ended, Enqueuer, OfferOutcome},
    },
    metrics as names,
    store::{Stores, WrittenNotice},
};

/// The most batches of facts that are received in one iteration.
const BATCHES_AT_ONCE: usize = 64;
/// Slots that are loaded at the same time.
pub(super) const LOADS_AT_ONCE: usize = 2;
/// The retry delay after a failed load.
const PAUSE_MS: i64 = 1_000;
/// The most handled positions that are written in one tick, and the tick's length.
const MARKS_AT_ONCE: usize = 512;
const TICK: Duration = Duration::from_millis(200);

pub(super) enum Offer {
    Notification(Due),
    Withdrawal(WithdrawalJob),
}

pub(super) enum NotifyInput {
    Open {
        slot: Slot,
        epoch: Epoch,
        store: StoreId,
    },
    Close(Slot),
    Attached {
        slot: Slot,
        user: UserId,
    },
    Left {
        slot: Slot,
        user: UserId,
    },
    /// A device registration was committed.
    Registered {
        slot: Slot,
        user: UserId,
    },
    /// A worker is about to send the notification to a device that supports withdrawing it.
    Shown(Item),
    /// A worker is about to send a number that counts the messages after these items.
    Counted(Vec<Item>),
    /// A worker has tried to send the notification.
    Attempted(Item),
    /// These facts did not fit in their channel.
    Missed(Vec<Fact>),
    Bulletin(Bulletin, SlotCount, Responder),
    Wants {
        item: Item,
        reply: oneshot::Sender<Option<NotificationNeed>>,
    },
    FirstPending {
        slot: Slot,
        user: UserId,
        conversation: ConversationId,
        reply: oneshot::Sender<Option<Option<Seq>>>,
    },
}

pub(super) struct DriverParts {
    pub settings: PendingSettings,
    pub facts: mpsc::Receiver<Vec<Fact>>,
    pub control_rx: mpsc::UnboundedReceiver<NotifyInput>,
    pub personal: (Enqueuer<Offer>, mpsc::Receiver<OfferOutcome<Offer>>),
    pub background: (Enqueuer<Offer>, mpsc::Receiver<OfferOutcome<Offer>>),
    pub stores: Stores,
    pub peers: Peers,
    pub writers: BatchWriterHandle<Write>,
    pub flushes: mpsc::Sender<FlushRequest>,
}

struct Driver {
    tracker: PendingNotifications,
    shown: ShownNotifications,
    settings: PendingSettings,
    personal: Enqueuer<Offer>,
    /// For crowds' notifications and for withdrawals.
    background: Enqueuer<Offer>,
    stores: Stores,
    peers: Peers,
    writers: BatchWriterHandle<Write>,
    flushes: mpsc::Sender<FlushRequest>,
    loads: JoinSet<(Slot, Epoch, Option<Loaded>)>,
    /// The earliest time for the next load of each slot that is loading or has failed to load.
    loading: HashMap<Slot, (Epoch, i64)>,
}

/// Runs until `stop`.
pub(super) async fn run(parts: DriverParts, stop: CancellationToken) -> anyhow::Result<()> {
    let DriverParts { settings, mut facts, mut control_rx, personal, background, stores, peers, writers, flushes } =
        parts;
    let ((personal, mut outcomes), (background, mut background_outcomes)) = (personal, background);
    let mut driver = Driver {
        tracker: PendingNotifications::new(settings),
        shown: ShownNotifications::new(settings.items_max),
        settings,
        personal,
        background,
        stores,
        peers,
        writers,
        flushes,
        loads: JoinSet::new(),
        loading: HashMap::new(),
    };
    let mut batches = Vec::new();
    loop {
        let waits = [&driver.personal, &driver.background].map(|it| it.wait(clock::unix_ms()));
        tokio::select! {
            biased;
            () = stop.cancelled() => return Ok(()),
            Some(input) = control_rx.recv() => {
                // Apply the queued facts first, so that the answer reflects all earlier deliveries.
                if matches!(input, NotifyInput::FirstPending { .. } | NotifyInput::Wants { .. }) {
                    driver.learn((0..facts.len()).map_while(|_| facts.try_recv().ok()));
                }
                driver.on_input(input);
            }
            Some(outcome) = outcomes.recv() => {
                let ended = driver.personal.ended(outcome, clock::unix_ms());
                driver.offered(ended);
            }
            Some(outcome) = background_outcomes.recv() => {
                let ended = driver.background.ended(outcome, clock::unix_ms());
                driver.offered(ended);
            }
            Some(loaded) = driver.loads.join_next() => driver.loaded(loaded?),
            _ = facts.recv_many(&mut batches, BATCHES_AT_ONCE) => driver.learn(batches.drain(..)),
            () = sleep(waits.into_iter().flatten().fold(TICK, Duration::min)) => {}
        }
        driver.proceed();
    }
}

impl Driver {
    fn learn(&mut self, batches: impl Iterator<Item = Vec<Fact>>) {
        let now_ms = clock::unix_ms();
        for fact in batches.flatten() {
            self.tracker.fact(fact, now_ms);
            self.shown.fact(fact, now_ms);
            if self.tracker.is_loaded(fact.item().slot) == Some(false) {
                self.shown.early(fact);
            }
        }
    }

    /// Returns the slots that have taken the bulletin. Its sender repeats it for the others.
    fn bulletin(&mut self, Bulletin { mut slots, news }: Bulletin, count: SlotCount, now_ms: i64) -> Vec<Slot> {
        slots.retain(|slot| self.tracker.is_loaded(*slot) == Some(true));
        slots.sort_unstable();
        match news {
            _ if slots.is_empty() => {}
            News::Gone(gone) => self.shown.gone(gone),
            News::Message { .. } if !self.tracker.has_room() => slots.clear(),
            News::Message { conversation, message, created_at_ms, users } => {
                let items = users.into_iter().map(|user| Item {
                    slot: count.of_user(user),
                    user,
                    conversation,
                    seq: message.seq,
                });
                for item in items.filter(|item| slots.binary_search(&item.slot).is_ok()) {
                    let (event, urgency) = (message.id, Urgency::Paced);
                    self.tracker.fact(Fact::Message { item, event, created_at_ms, trace: None, urgency }, now_ms);
                }
            }
        }
        slots
    }

    fn on_input(&mut self, input: NotifyInput) {
        let now_ms = clock::unix_ms();
        match input {
            NotifyInput::Open { slot, epoch, store } => {
                self.loading.remove(&slot);
                self.tracker.open(slot, epoch, store, now_ms);
            }
            NotifyInput::Close(slot) => {
                self.tracker.close(slot);
                self.shown.close(slot);
            }
            NotifyInput::Shown(item) => self.shown.add(item, Seq::new(item.seq.get().saturating_sub(1))),
            NotifyInput::Counted(items) => items.into_iter().for_each(|item| self.shown.count(item)),
            NotifyInput::Attempted(item) => self.tracker.attempted(&item, now_ms),
            NotifyInput::Attached { slot, user } => self.tracker.attached(slot, user),
            NotifyInput::Left { slot, user } => self.tracker.left(slot, user),
            NotifyInput::Registered { slot, user } => self.tracker.registered(slot, user),
            NotifyInput::Missed(facts) => {
                self.tracker.missed(&facts);
                facts.into_iter().for_each(|fact| self.shown.fact(fact, now_ms));
            }
            NotifyInput::Bulletin(bulletin, slots, reply) => {
                reply.send(Bulletin::answer(self.bulletin(bulletin, slots, now_ms)));
            }
            NotifyInput::Wants { item, reply } => {
                // The caller may have stopped waiting.
                let _ = reply.send(self.tracker.wants(&item));
            }
            NotifyInput::FirstPending { slot, user, conversation, reply } => {
                let _gone = reply.send(self.tracker.first_pending(slot, user, conversation));
            }
        }
    }

    fn offered(&mut self, ended: Ended<Offer>) {
        match ended {
            Ended::Queued(statuses) => {
                for status in statuses {
                    if let (Offer::Notification(due), JobStatus::Final) = status {
                        self.tracker.is_final(&due.item);
                    }
                }
            }
            Ended::NotTaken { offered, again_ms } => {
                for offer in offered {
                    match offer {
                        Offer::Notification(due) => self.tracker.not_taken(&[due], again_ms),
                        Offer::Withdrawal(job) => self.shown.withdraw(job, again_ms),
                    }
                }
            }
        }
    }

    fn loaded(&mut self, (slot, epoch, loaded): (Slot, Epoch, Option<Loaded>)) {
        let now_ms = clock::unix_ms();
        match loaded {
            Some(Loaded { users, unnotified, shown, is_whole }) => {
                if self.tracker.is_open(slot, epoch) && self.tracker.is_loaded(slot) == Some(false) {
                    self.shown.loaded(slot, shown, now_ms);
                }
                self.loading.remove(&slot);
                if !is_whole {
                    self.tracker.not_loaded(slot, epoch);
                }
                self.tracker.loaded(slot, epoch, users, unnotified, now_ms);
            }
            None => {
                self.loading.insert(slot, (epoch, now_ms + PAUSE_MS));
                self.tracker.not_loaded(slot, epoch);
            }
        }
    }

    /// Offers due jobs to the queue, and starts pending loads.
    fn proceed(&mut self) {
        let now_ms = clock::unix_ms();
        self.personal
            .offer(now_ms, || self.tracker.due(false, now_ms, AT_ONCE).into_iter().map(Offer::Notification).collect());
        self.background.offer(now_ms, || {
            let due = self.tracker.due(true, now_ms, AT_ONCE);
            let withdrawals = self.shown.due(now_ms, AT_ONCE - due.len()).into_iter().map(Offer::Withdrawal);
            due.into_iter().map(Offer::Notification).chain(withdrawals).collect()
        });
        for handled in self.tracker.take_handled(MARKS_AT_ONCE) {
            let Handled { slot, epoch, store, user, conversation, seq } = handled;
            let notice = WrittenNotice::handled(user, conversation, seq);
            if !self.writers.offer(slot, Serving { epoch, store }, Write::Notice(notice)) {
                self.tracker.not_noted(handled);
            }
        }
        self.loading.retain(|_, (_, from_ms)| *from_ms > now_ms);
        for (slot, epoch, store) in self.tracker.to_load() {
            if self.loads.len() >= LOADS_AT_ONCE {
                break;
            }
            if self.loading.contains_key(&slot) {
                continue;
            }
            let Some(store) = self.stores.get(&store) else { continue };
            self.loading.insert(slot, (epoch, i64::MAX));
            self.tracker.loads(slot);
            let PendingSettings { expires_ms, items_max, .. } = self.settings;
            let (peers, flushes, since_ms) = (self.peers.clone(), self.flushes.clone(), now_ms - expires_ms);
            self.loads.spawn(async move {
                let flushed = flush(&flushes, store.id(), slot);
                let loaded = flushed.and_then(|()| load(&store, &peers, slot, since_ms, items_max)).await;
                if let Err(error) = &loaded {
                    tracing::debug!(%slot, error = %errors::chain(&**error), "failed to load pending notifications; will retry");
                }
                (slot, epoch, loaded.ok())
            });
        }
        metrics::gauge!(names::NOTIFICATIONS_WAITING).set(self.tracker.len() as f64);
    }
}
