//! Webhooks: tracks what still has to be sent to the app's back end.
//!
//! - [`ledger`] (pure) receives what lanes commit and decides what is due. Due items are offered to the workers' queue.
//! - The [`driver`] feeds it, reads the slots' logs on request, and has the lanes write each slot's cursor.
//!
//! Invariant: a slot's cursor passes a message only when its job is final. The slot's fenced lane writes the cursor, so
//! Redis may lose everything and the next owner continues from there. A slot without a cursor starts at the end of its
//! log, which is recorded with the next commit.
//!
//! Nothing here delays a message's acknowledgement. Not here: ordering, and message content, which a worker fetches
//! from the owner.

mod driver;
mod ledger;

use std::{collections::BTreeMap, sync::Arc};

use tertulia_connect::RedisClient;
use tertulia_queue::{Job, QueueName};
use tertulia_runtime::tasks::{Supervisor, TaskSpec};
use tertulia_shard_map::{EventId, Slot, StoreId, UserId};
use tertulia_wire::{EventKind, WebhookJob, cluster::DeliverEntry, encode_job};
use tokio::sync::mpsc;

pub use self::ledger::LedgerSettings;
use self::{
    driver::{LedgerParts, WebhookInput, run},
    ledger::{Due, Lot},
};
use crate::{
    jobs::enqueue::{Enqueuer, Offered},
    log::{append::Committed, lanes::Lanes},
    metrics as names,
    store::{LoggedMessage, Store, TakenSlot, entry::LogEntry},
};

/// The most queued batches. Further ones are read from the store later.
const LOTS: usize = 1024;
/// The most queued user webhooks. Further ones are dropped.
const USERS: usize = 1024;

const OFFERED: Offered<Due> = Offered {
    name: "webhooks",
    queue: QueueName::Webhook,
    job,
    offered_total: names::WEBHOOKS_OFFERED_TOTAL,
    failures_total: names::WEBHOOK_OFFER_FAILURES_TOTAL,
};

fn job(due: &Due) -> Job {
    let job = match *due {
        Due::Message(_, LoggedMessage { event, conversation, seq, trace }) => {
            tracing::debug!(trace_id = trace.map(tracing::field::display), %event, "enqueueing webhook");
            WebhookJob::MessageCreated { conversation, seq, event, trace }
        }
        Due::User(user) => WebhookJob::UserFirstSeen { user },
    };
    Job { id: job.id(), payload: encode_job(&job) }
}

/// What webhooks work with.
pub struct WebhookParts {
    pub stores: Arc<BTreeMap<StoreId, Store>>,
    pub lanes: Lanes,
    pub redis: RedisClient,
    pub settings: LedgerSettings,
    /// The events for which webhooks are sent.
    pub wanted: Wanted,
}

/// Which of the nodes' webhook events are enabled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Wanted {
    pub messages: bool,
    pub users: bool,
}

/// The handle of the webhook service. Cheap to clone. Reports are consumed at once. The default sends nothing.
#[derive(Clone, Default)]
pub struct WebhooksHandle {
    messages: Option<Tell>,
    users: Option<mpsc::Sender<UserId>>,
}

#[derive(Clone)]
struct Tell {
    lots: mpsc::Sender<Lot>,
    /// Bounded by the changes of the map, and by one for each lot that found no room.
    control: mpsc::UnboundedSender<WebhookInput>,
}

/// Starts the tasks, if any event is enabled.
pub fn start(parts: WebhookParts, supervisor: &Supervisor) -> WebhooksHandle {
    let WebhookParts { stores, lanes, redis, settings, wanted } = parts;
    if !wanted.messages && !wanted.users {
        return WebhooksHandle::default();
    }
    let (lots, received) = mpsc::channel(LOTS);
    let (control, told) = mpsc::unbounded_channel();
    let (users, seen) = mpsc::channel(USERS);
    let (enqueuer, outcomes) = Enqueuer::start(OFFERED, redis, supervisor);
    let parts = LedgerParts { settings, lots: received, told, users: seen, enqueuer, outcomes, stores, lanes };
    supervisor.spawn(TaskSpec::fatal("webhooks"), run(parts, supervisor.token()));
    WebhooksHandle { messages: wanted.messages.then_some(Tell { lots, control }), users: wanted.users.then_some(users) }
}

impl WebhooksHandle {
    /// Call it before the slot's lane is opened. If the slot has no webhook cursor yet, returns the position that the
    /// lane must record.
    pub fn open(&self, taken: &TakenSlot, store: StoreId) -> Option<EventId> {
        let tell = self.messages.as_ref()?;
        let from = taken.webhook_cursor.unwrap_or(taken.last_entry);
        tell.control(WebhookInput::Open { slot: taken.slot, epoch: taken.epoch, store, from, last: taken.last_entry });
        taken.webhook_cursor.is_none().then_some(from)
    }

    pub fn close(&self, slot: Slot) {
        if let Some(tell) = &self.messages {
            tell.control(WebhookInput::Close(slot));
        }
    }

    /// Reports committed batches. Each slot's must be complete and in order.
    pub fn committed(&self, groups: &[Committed]) {
        let Some(tell) = &self.messages else { return };
        for group in groups {
            if let Err(error) = tell.lots.try_send(lot(group)) {
                let lot = error.into_inner();
                tell.control(WebhookInput::Missed { slot: lot.slot, epoch: lot.epoch });
            }
        }
    }

    /// Committed: this user is new. Forgotten where too many wait, or where this process ends before the queue has it.
    pub fn first_seen(&self, user: UserId) {
        if let Some(users) = &self.users
            && users.try_send(user).is_err()
        {
            metrics::counter!(names::WEBHOOK_USERS_FORGOTTEN_TOTAL).increment(1);
        }
    }
}

impl Tell {
    fn control(&self, told: WebhookInput) {
        // At the stop of the process nobody is left to be told.
        let _ = self.control.send(told);
    }
}

fn lot(group: &Committed) -> Lot {
    let message = |entry: &LogEntry| match &entry.entry {
        DeliverEntry::Event(event) if event.record.kind == EventKind::Message && !event.record.is_imported() => {
            Some(LoggedMessage {
                event: event.record.id,
                conversation: event.record.conversation,
                seq: event.record.seq,
                trace: event.trace,
            })
        }
        _ => None,
    };
    Lot {
        slot: group.slot,
        epoch: group.epoch,
        previous: group.previous,
        last: group.entries.last().map_or(group.previous, LogEntry::id),
        messages: group.entries.iter().filter_map(message).collect(),
    }
}
