//! The moderators' queue: reports, held messages, and removals of a user's messages (ADR 31).
//!
//! Each is a row in the slot of the user who caused it. [`evidence`] gathers what a new row holds, and each store's
//! [scheduler](crate::jobs::scheduler) writes the rows. A row that has work is *due*: a [`processor`] sends its
//! released message, continues its [`removal`] and offers its webhooks. All of that work is harmless to repeat.
//!
//! No state exists only in memory. Not here: who may moderate (the routers' scopes), and the rules that hold a message
//! for review.

mod due_work;
pub mod evidence;
mod processor;
mod removal;

use std::time::Duration;

use tertulia_runtime::tasks::{Supervisor, TaskSpec};
use tertulia_shard_map::{Slot, StoreId};
use tertulia_wire::cluster::{Refusal, Resolve};
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout,
};

use self::{due_work::Reports, processor::ReportProcessor};
use crate::{
    cluster::{
        peers::Peers,
        slots::{Serving, SlotTable},
    },
    jobs::{
        scheduler::{Owned, Scheduler, Work},
        webhooks::RowWebhooks,
    },
    store::{Filing, PerStore, Store, Stores},
};

/// The most queued writes per store, of up to about 256 KiB each. Further ones are refused as `Overloaded`.
const CHANNEL: usize = 128;
const RETRY_AFTER_MS: u64 = 250;
/// How long a call waits for its commit. The router then retries it.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub enum ReportWrite {
    File(Box<Filing>),
    Resolve {
        resolve: Resolve,
        evidence_until_ms: i64,
    },
    /// Writes nothing, but makes the scheduler check for rows that another lane has made due.
    Wake,
}

/// Queues writes for each store's reports scheduler. Cheap to clone.
#[derive(Clone)]
pub struct ReportsHandle {
    schedulers: PerStore<mpsc::Sender<Work<Reports>>>,
}

/// Starts the tasks.
pub fn start(stores: &Stores, table: &SlotTable, peers: &Peers, webhooks: &RowWebhooks) -> ReportsHandle {
    let (table, peers, webhooks) = (table.clone(), peers.clone(), webhooks.clone());
    let start = move |store: &Store, tasks: &Supervisor| {
        let (sender, inputs) = mpsc::channel(CHANNEL);
        let processor = ReportProcessor { store: store.clone(), peers: peers.clone(), webhooks: webhooks.clone() };
        let scheduler = Scheduler::new(Reports(processor), store.clone(), table.clone(), inputs);
        tasks.spawn(TaskSpec::fatal(format!("reports of store {}", store.id())).abort_last(), scheduler.run());
        sender
    };
    ReportsHandle { schedulers: stores.each(start) }
}

impl ReportsHandle {
    /// Returns once the write is committed.
    pub async fn write(&self, slot: Slot, serving: Serving, write: ReportWrite) -> Result<(), Refusal> {
        self.queue(serving.store, (slot, serving.epoch), write).await
    }

    /// Makes the scheduler check the slot for due rows.
    pub async fn wake(&self, store: StoreId, owned: Owned) -> Result<(), Refusal> {
        self.queue(store, owned, ReportWrite::Wake).await
    }

    async fn queue(&self, store: StoreId, owned: Owned, write: ReportWrite) -> Result<(), Refusal> {
        let scheduler = self.schedulers.get(&store).ok_or(Refusal::Internal)?;
        let (reply, outcome) = oneshot::channel();
        let queued = scheduler.try_send(Work { owned, write, reply });
        queued.map_err(|_| Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS })?;
        timeout(COMMIT_TIMEOUT, outcome).await.ok().and_then(Result::ok).unwrap_or(Err(Refusal::StoreUnavailable))
    }
}
