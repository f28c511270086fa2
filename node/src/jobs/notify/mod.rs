//! Push notifications: users' devices, their preferences, and pending notifications.
//!
//! - [`pending`] (pure) receives what mailboxes fold and decides what is due. Due items are offered to the queue. Before
//!   a worker pushes, it asks here whether the notification is still needed.
//! - [`shown`] (pure) decides which notifications to withdraw, and when to correct an icon's number.
//! - One [`writer`] per store writes devices and notices in its own fenced lane.
//! - [`load`] rebuilds pending notifications from the store after a take-over. The store is the only durable record, so
//!   Redis may lose everything and workers may die.
//!
//! Nothing here delays a message's acknowledgement or its delivery to sessions.

mod driver;
mod load;
mod pending;
mod shown;
mod writer;

use tertulia_connect::RedisClient;
use tertulia_queue::{Job, QueueName};
use tertulia_runtime::{
    clock,
    rpc::Responder,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot, SlotCount, StoreId, UserId};
use tertulia_wire::{
    DeviceJob, PushJob,
    cluster::{
        DeviceWork, News, PushAttempt, PushSubject, SetNotifications,
        call::{Request as _, notify::Bulletin},
    },
    encode_job,
};
use tokio::sync::{mpsc, oneshot};

use self::{
    driver::{NotifyInput, Offer, run},
    pending::Due,
    writer::{NoticeWriter, Write},
};
pub use self::{
    load::{FlushRequest, flush_channel},
    pending::{Fact, Item, NotificationNeed, PendingSettings, Urgency},
};
use crate::{
    cluster::{peers::Peers, slots::Serving},
    jobs::{
        batch_writer::{self, BatchWriterHandle},
        enqueue::{Enqueuer, Offered},
    },
    metrics as names,
    store::{Stores, WrittenNotice},
};

/// The most queued batches of facts. Further ones are read from the store later.
const QUEUED_BATCHES: usize = 1024;

const OFFERED: Offered<Offer> = Offered {
    name: "notifications",
    queue: QueueName::Push,
    interval_ms: 200,
    untaken_max: None,
    job,
    offered_total: names::NOTIFICATIONS_OFFERED_TOTAL,
    failures_total: names::NOTIFICATION_OFFER_FAILURES_TOTAL,
};

/// A personal notification waits behind at most these and one offer of them.
const BACKGROUND: Offered<Offer> = Offered { name: "background notifications", untaken_max: Some(100), ..OFFERED };

fn job(offer: &Offer) -> Job {
    let due = match offer {
        Offer::Notification(due) => due,
        Offer::Withdrawal(job) => {
            // The queue takes each id once, but the icon can need many corrections for one conversation.
            let id = if job.seq == Seq::ZERO { format!("{}:{}", job.id(), clock::unix_ms()) } else { job.id() };
            return Job { id, payload: encode_job(&DeviceJob::Withdraw(*job)) };
        }
    };
    let Due { item: Item { user, conversation, seq, .. }, event, trace, .. } = *due;
    tracing::debug!(trace_id = trace.map(tracing::field::display), %user, %event, "enqueueing notification");
    let job = PushJob { user, conversation, seq, event, trace };
    Job { id: job.id(), payload: encode_job(&job) }
}

/// The dependencies of the notification tasks.
pub struct NotifyParts {
    pub stores: Stores,
    pub peers: Peers,
    pub redis: RedisClient,
    /// `None` if notifications are off. Devices can still be registered.
    pub tracker: Option<PendingSettings>,
    pub flushes: mpsc::Sender<FlushRequest>,
}

/// The handle of the notification service. Cheap to clone. Reports are consumed at once.
#[derive(Clone)]
pub struct NotifyHandle {
    senders: Option<TrackerSenders>,
    writers: BatchWriterHandle<Write>,
}

#[derive(Clone)]
struct TrackerSenders {
    facts: mpsc::Sender<Vec<Fact>>,
    /// Needs no bound of its own: map changes, attachments and waiting requests limit its length.
    control: mpsc::UnboundedSender<NotifyInput>,
}

/// Starts the tasks.
pub fn start(parts: NotifyParts, supervisor: &Supervisor) -> NotifyHandle {
    let NotifyParts { stores, peers, redis, tracker, flushes } = parts;
    let token = supervisor.token();
    let (facts, received) = mpsc::channel(QUEUED_BATCHES);
    let (control, control_rx) = mpsc::unbounded_channel();
    let listener = tracker.map(|_| control.clone());
    let writers = batch_writer::start(&stores, move || NoticeWriter::new(listener.clone()));
    let senders = tracker.map(|settings| {
        let parts = driver::DriverParts {
            settings,
            facts: received,
            control_rx,
            personal: Enqueuer::start(OFFERED, redis.clone(), supervisor),
            background: Enqueuer::start(BACKGROUND, redis, supervisor),
            stores,
            peers,
            writers: writers.clone(),
            flushes,
        };
        supervisor.spawn(TaskSpec::fatal("notifications"), run(parts, token));
        TrackerSenders { facts, control }
    });
    NotifyHandle { senders, writers }
}

impl NotifyHandle {
    /// A handle that sends no notifications.
    #[cfg(test)]
    pub fn off() -> Self {
        Self { senders: None, writers: BatchWriterHandle::without_stores() }
    }

    pub fn is_on(&self) -> bool {
        self.senders.is_some()
    }

    pub fn open(&self, slot: Slot, epoch: Epoch, store: StoreId) {
        self.send_control(NotifyInput::Open { slot, epoch, store });
    }

    pub fn close(&self, slot: Slot) {
        self.send_control(NotifyInput::Close(slot));
    }

    /// The user has a session.
    pub fn attached(&self, slot: Slot, user: UserId) {
        self.send_control(NotifyInput::Attached { slot, user });
    }

    /// Reports that the user's last session has ended.
    pub fn left(&self, slot: Slot, user: UserId) {
        self.send_control(NotifyInput::Left { slot, user });
    }

    /// Reports new, received, read and deleted messages, in order. Their inbox rows may not be written yet.
    pub fn facts(&self, facts: Vec<Fact>) {
        let Some(senders) = &self.senders else { return };
        if facts.is_empty() {
            return;
        }
        if let Err(error) = senders.facts.try_send(facts) {
            self.send_control(NotifyInput::Missed(error.into_inner()));
        }
    }

    /// Takes another node's bulletin, and replies with the slots that have it.
    pub fn bulletin(&self, slots: Vec<Slot>, news: News, count: SlotCount, reply: Responder) {
        if !self.is_on() {
            return reply.send(Bulletin::answer(slots));
        }
        self.send_control(NotifyInput::Bulletin(Bulletin { slots, news }, count, reply));
    }

    /// Whether the notification is still needed; `None` if that is not known yet. It is never needed if notifications
    /// are off.
    pub async fn wants(&self, item: Item) -> Option<NotificationNeed> {
        if !self.is_on() {
            return Some(NotificationNeed::Unneeded);
        }
        let (reply, answer) = oneshot::channel();
        self.send_control(NotifyInput::Wants { item, reply });
        answer.await.ok().flatten()
    }

    /// The first message whose notification is still to be sent. The outer `None`: that is not known yet.
    pub async fn first_pending(&self, slot: Slot, user: UserId, conversation: ConversationId) -> Option<Option<Seq>> {
        if !self.is_on() {
            return Some(None);
        }
        let (reply, answer) = oneshot::channel();
        self.send_control(NotifyInput::FirstPending { slot, user, conversation, reply });
        answer.await.ok().flatten()
    }

    /// Changes a user's devices, and replies after the commit. The caller has checked the protocol's size limits.
    pub fn change_device(
        &self,
        (slot, epoch, store): (Slot, Epoch, StoreId),
        user: UserId,
        change: DeviceWork,
        reply: Responder,
    ) {
        self.writers.write(slot, Serving { epoch, store }, Write::Device(user, change), reply);
    }

    /// Changes notification preferences, and replies after the commit.
    pub fn set(&self, (slot, epoch, store): (Slot, Epoch, StoreId), change: SetNotifications, reply: Responder) {
        self.writers.write(slot, Serving { epoch, store }, Write::Settings(change), reply);
    }

    /// Erases the push tokens of the user's signed-out devices, which are already not notified. Dropped under load: the
    /// next change of the user's devices does the same.
    pub fn erase_signed_out(&self, (slot, epoch, store): (Slot, Epoch, StoreId), user: UserId) {
        self.writers.offer(slot, Serving { epoch, store }, Write::Erase(user));
    }

    /// Records that a notification is sent to a device that supports withdrawing it.
    pub fn shown(&self, (epoch, store): (Epoch, StoreId), item: Item) {
        self.send_control(NotifyInput::Shown(item));
        let notice = WrittenNotice::shown(item.user, item.conversation, item.seq);
        self.offer_unless_busy((item.slot, epoch, store), Write::Notice(notice));
    }

    /// Records that a number for the user's icon counts these conversations, each from its item's seq on.
    pub fn counted(&self, items: Vec<Item>) {
        self.send_control(NotifyInput::Counted(items));
    }

    pub fn record(&self, place: (Slot, Epoch, StoreId), user: UserId, attempts: Vec<PushAttempt>) {
        if let Some(&PushAttempt { subject: PushSubject::Message(conversation, seq), .. }) = attempts.first() {
            self.send_control(NotifyInput::Attempted(Item { slot: place.0, user, conversation, seq }));
        }
        self.offer_unless_busy(place, Write::Attempts(user, attempts));
    }

    fn offer_unless_busy(&self, (slot, epoch, store): (Slot, Epoch, StoreId), write: Write) {
        if !self.writers.is_busy(store) {
            self.writers.offer(slot, Serving { epoch, store }, write);
        }
    }

    fn send_control(&self, input: NotifyInput) {
        if let Some(senders) = &self.senders {
            // The receiver is gone only during shutdown.
            let _ = senders.control.send(input);
        }
    }
}
