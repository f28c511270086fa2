//! Durable webhooks (ADR 45). Each has a record in a slot, and the slot's owner keeps enqueuing its job until the job
//! is final: delivered or given up.
//!
//! - For an event, the record is the log. Each [`log_reader`] has a [`ledger`] (pure), which decides what is due, and a
//!   [`driver`], which feeds it, reads the logs, and has the lanes write its cursors.
//! - For anything else it is a row: see [`rows`].
//!
//! Invariant: a cursor passes an event only when its jobs are final. The slot's fenced lane writes the cursor, so Redis
//! may lose everything and the next owner continues from there. A slot without a cursor starts at the end of its log.
//!
//! Nothing here delays a message's acknowledgement. Not here: ordering, and content, which a worker fetches from the owner.

mod driver;
mod ledger;
mod log_reader;
mod rows;

use std::sync::Arc;

use tertulia_connect::RedisClient;
use tertulia_queue::BestEffort;
use tertulia_runtime::{
    config::Config,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::{Slot, StoreId, UserId};
use tertulia_wire::WebhookJob;
use tokio::sync::mpsc;

use self::{
    driver::{LedgerParts, WebhookInput, run},
    ledger::{CommittedBatch, LedgerSettings},
    log_reader::{LogReader, Subscription, log_readers},
};
pub use self::{log_reader::event_consumers, rows::RowWebhooks};
use crate::{
    jobs::enqueue::{Enqueuer, Offered},
    log::{append::Committed, lanes::Lanes},
    metrics as names,
    store::{Consumer, Store, StoreError, StoredCursors, Stores, TakenSlot},
};

/// The most committed batches that may wait for one receiver's task. Further ones are read from the store later.
const QUEUED_BATCHES: usize = 1024;
/// The most pending webhooks of one receiver, per slot and per node. Further ones wait in the logs.
const SLOT_MAX: usize = 1_000;
const ITEMS_MAX: usize = 50_000;
/// The delay before a job's status is first checked. Most jobs have finished by then.
const ASK_AFTER_MS: i64 = 1_000;

/// The dependencies of the webhook tasks.
pub struct WebhookParts {
    pub stores: Stores,
    pub lanes: Lanes,
    pub redis: RedisClient,
    pub best_effort: BestEffort,
}

/// The handle of the webhook service. Cheap to clone; the default sends nothing.
#[derive(Clone, Default)]
pub struct WebhooksHandle {
    log_readers: Arc<[FollowerHandle]>,
    best_effort: BestEffort,
}

struct FollowerHandle {
    log_reader: LogReader,
    batches: mpsc::Sender<CommittedBatch>,
    /// Holds only slot changes, and one message for each batch that did not fit in `batches`.
    control: mpsc::UnboundedSender<WebhookInput>,
}

/// Starts the background tasks that follow the slots' logs and enqueue jobs for the configured webhook receivers.
pub fn start(config: &Config, parts: WebhookParts, supervisor: &Supervisor) -> WebhooksHandle {
    let start = |log_reader: LogReader| {
        let (batches, received) = mpsc::channel(QUEUED_BATCHES);
        let (control, control_rx) = mpsc::unbounded_channel();
        let offered = Offered {
            name: "webhooks",
            queue: log_reader.queue,
            interval_ms: 0,
            untaken_max: None,
            job: log_reader::job,
            offered_total: names::WEBHOOKS_OFFERED_TOTAL,
            failures_total: names::WEBHOOK_OFFER_FAILURES_TOTAL,
        };
        let (enqueuer, outcomes) = Enqueuer::start(offered, parts.redis.clone(), supervisor);
        let settings = LedgerSettings {
            ask_after_ms: ASK_AFTER_MS,
            offer_every_ms: i64::try_from(config.queue.resweep_ms).unwrap_or(i64::MAX),
            slot_max: SLOT_MAX,
            items_max: ITEMS_MAX,
            delay_ms: match log_reader.wanted {
                Subscription::Topics(_) => 0,
                Subscription::Unread { after_ms } => after_ms,
            },
        };
        let parts = LedgerParts {
            log_reader: log_reader.clone(),
            settings,
            batches: received,
            control_rx,
            enqueuer,
            outcomes,
            stores: parts.stores.clone(),
            lanes: parts.lanes.clone(),
        };
        supervisor.spawn(TaskSpec::fatal(log_reader.consumer.as_str()), run(parts, supervisor.token()));
        FollowerHandle { log_reader, batches, control }
    };
    WebhooksHandle { log_readers: log_readers(config).into_iter().map(start).collect(), best_effort: parts.best_effort }
}

impl WebhooksHandle {
    /// Reads the cursors of slots that were just taken over.
    pub async fn cursors(&self, store: &Store, taken: &[TakenSlot]) -> Result<StoredCursors, StoreError> {
        if self.log_readers.is_empty() { Ok(StoredCursors::default()) } else { store.cursors(taken).await }
    }

    /// Starts following a slot's log. Must be called before the lane accepts writes for the slot. Returns the consumers
    /// without a cursor, for which the lane must record the log's end.
    pub fn open(&self, taken: &TakenSlot, store: StoreId, cursors: &StoredCursors) -> Vec<Consumer> {
        let TakenSlot { slot, epoch, last_entry: last, .. } = *taken;
        let mut new = Vec::new();
        for handle in self.log_readers.iter() {
            let cursor = cursors.get(slot, handle.log_reader.consumer);
            handle.control(WebhookInput::Open { slot, epoch, store, from: cursor.unwrap_or(last), last });
            new.extend(cursor.is_none().then_some(handle.log_reader.consumer));
        }
        new
    }

    pub fn close(&self, slot: Slot) {
        for handle in self.log_readers.iter() {
            handle.control(WebhookInput::Close(slot));
        }
    }

    /// Reports committed batches. A slot's batches must be reported in order, without gaps.
    pub fn committed(&self, groups: &[Committed]) {
        for handle in self.log_readers.iter() {
            for group in groups {
                if handle.batches.try_send(handle.log_reader.batch(group)).is_err() {
                    handle.control(WebhookInput::Missed { slot: group.slot, epoch: group.epoch });
                }
            }
        }
    }

    /// Reports a new user. Best effort.
    pub fn first_seen(&self, user: UserId) {
        self.send_of_user(WebhookJob::UserFirstSeen { user });
    }

    /// Reports a change of what others see of a profile. Best effort.
    pub fn updated(&self, user: UserId) {
        self.send_of_user(WebhookJob::UserUpdated { user, change: rand::random() });
    }

    fn send_of_user(&self, job: WebhookJob) {
        if !self.best_effort.send(job) {
            metrics::counter!(names::WEBHOOK_USERS_FORGOTTEN_TOTAL).increment(1);
        }
    }
}

impl FollowerHandle {
    fn control(&self, input: WebhookInput) {
        // The receiver is gone only during shutdown.
        let _ = self.control.send(input);
    }
}
